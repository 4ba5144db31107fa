-- retain: keep a witness in Redis for as long as a dependent value may be served. Its expiry
-- in the header does not change. Without this, a witness that has expired could not be told
-- from one that was invalidated. An entry records the time, so that it outlasts renewals.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 kind        tag or entry
--   3 keep        ms
-- Replies
--   late now   began after not-after; nothing was done
--   done now
--   miss now   the key holds nothing to retain
-- Keeps: I8 I26
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local keep, retained = tonumber(ARGV[3]), math.huge
if ARGV[2] == 'entry' then
  local head = redis.pcall('GETRANGE', KEYS[1], 0, 173)
  if type(head) == 'table' and not string.find(head.err, 'WRONGTYPE', 1, true) then return head end
  if type(head) == 'table' or #head < 174 or not string.find(head, '^\255\204[123][VML]')
    or string.sub(head, 94, 108) ~= '000000000000000' or string.byte(head, 170) ~= 0 then
    return {'miss', clock} -- also a lease with a stale copy, and a store value
  end
  retained = tonumber(string.sub(head, 109, 123)) or 0
  if string.sub(head, 4, 4) == 'L' and retained <= now then return {'miss', clock} end
end

local left = redis.call('PTTL', KEYS[1])
if left >= 0 and left < keep then redis.call('PEXPIRE', KEYS[1], ARGV[3]) end
if retained < now + keep then redis.call('SETRANGE', KEYS[1], 108, string.format('%015.0f', now + keep)) end
return {'done', clock}
