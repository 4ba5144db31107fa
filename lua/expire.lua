-- expire: make a value or negative entry expire now, if the key still has the revision that
-- was read. Unlike an invalidation, this starts its grace period. It removes a refresh token.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 revision    the entry's expiry and write ID
--   3 grace       how long the key stays in Redis, ms
-- Replies
--   late now      began after not-after; nothing was done
--   done now
--   changed now   the key holds something else; nothing was done
-- Keeps: I2 I4 I8 I26
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local head = redis.pcall('GETRANGE', KEYS[1], 0, 166)
if type(head) == 'table' and not string.find(head.err, 'WRONGTYPE', 1, true) then return head end
if type(head) == 'table' or not string.find(head, '^\255\204[123][VM]')
  or string.sub(head, 44, 58) .. string.sub(head, 144, 167) ~= ARGV[2] then
  return {'changed', clock}
end

local floor_left, retained_left = tonumber(string.sub(head, 79, 93)) - now, tonumber(string.sub(head, 109, 123)) - now
local ends = math.min(now, tonumber(string.sub(head, 44, 58)))
-- The expiry comes first, so that a full Redis accepts the SETRANGE, which adds no data.
redis.call('PEXPIRE', KEYS[1], string.format('%.0f', math.max(tonumber(ARGV[3]), floor_left, retained_left, 1)))
redis.call('SETRANGE', KEYS[1], 4, string.rep('\0', 24) .. string.rep('0', 15) .. string.format('%015.0f', ends))
return {'done', clock}
