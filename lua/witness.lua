-- witness: identify what a key holds, so that the caller can compare it with a witness.
-- A tag is identified by its content, and an entry by its digest or else its write ID.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 kind        tag or entry
-- Replies
--   late now             began after not-after
--   value now id         a tag, or a live value or negative entry
--   expired now id       a value or negative entry that has expired but was not invalidated
--   miss now             nothing that a read would return
-- Keeps: I8 I20
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local head = redis.pcall('GETRANGE', KEYS[1], '0', '205')
if type(head) == 'table' then
  if string.find(head.err, 'WRONGTYPE', 1, true) then return {'miss', clock} end
  return head
end
if ARGV[2] == 'tag' and head ~= '' then return {'value', clock, head} end
-- A stale copy keeps the write ID of the value that was invalidated, so the state matters.
if #head < 174 or not string.find(head, '^\255\204[123][VM]') then return {'miss', clock} end
local id = string.byte(head, 170) == 32 and string.sub(head, 175, 206) or string.sub(head, 144, 167)
if (tonumber(string.sub(head, 44, 58)) or 0) <= now then return {'expired', clock, id} end
return {'value', clock, id}
