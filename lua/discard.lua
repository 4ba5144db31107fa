-- discard: evict an entry, if its header is still the one that was read. The header has
-- the write ID, the token and the floor, so a newer value, load or floor is never affected.
-- Nothing is published, because copies in memory are as valid as before.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 header      that was read, 174 bytes
--   3 remainder   an entry without a value to leave in its place
--   4 until       server time at which the remainder ends, ms; if that has passed, nothing is left
-- Replies
--   late now      began after not-after; nothing was done
--   done now
--   changed now   the key holds something else; nothing was done
-- Keeps: I4 I8 I15 I28
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local head = redis.pcall('GETRANGE', KEYS[1], 0, 173)
if type(head) == 'table' and not string.find(head.err, 'WRONGTYPE', 1, true) then return head end
if head ~= ARGV[2] then return {'changed', clock} end

local left = tonumber(ARGV[4]) - now
-- Without a remainder this deletes the key. With one, it makes a full Redis accept the SET.
redis.call('PEXPIRE', KEYS[1], string.format('%.0f', math.max(left, 0)))
if left > 0 then redis.call('SET', KEYS[1], ARGV[3], 'PX', string.format('%.0f', left)) end
return {'done', clock}
