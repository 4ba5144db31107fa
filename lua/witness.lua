-- witness: identify what a key holds, so that the caller can compare it with a dependency.
-- An entry is identified by its digest or else its write ID.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
-- Replies
--   late now             began after not-after
--   value now id         a live value or negative entry
--   expired now id       one that has expired but was not invalidated, or the lease that renews it
--   miss now             nothing that a read would return
-- Keeps: I8 I20 I26
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local head = redis.pcall('GETRANGE', KEYS[1], '0', '205')
if type(head) == 'table' then
  if string.find(head.err, 'WRONGTYPE', 1, true) then return {'miss', clock} end
  return head
end
if string.find(head, '^\255\2041L') and string.sub(head, 94, 108) == '000000000000000' -- no stale copy
  and (tonumber(string.sub(head, 109, 123)) or 0) > now then
  return {'expired', clock, string.sub(head, 144, 167)}
end
-- A stale copy keeps the write ID of the value that was invalidated, so the state matters.
if #head < 174 or not string.find(head, '^\255\204[123][VM]') then return {'miss', clock} end
local id = string.byte(head, 170) == 32 and string.sub(head, 175, 206) or string.sub(head, 144, 167)
if (tonumber(string.sub(head, 44, 58)) or 0) <= now then return {'expired', clock, id} end
return {'value', clock, id}
