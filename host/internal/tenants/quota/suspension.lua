-- Reads or extends the suspension of a versioned cache that has dropped a floor.
--
-- KEYS[1]  holds "1 first last": the record's version, and the server times in ms of the first and
--          the last dropped floor
-- ARGV[1]  optional: a floor is being dropped that would have lasted this many ms
-- Returns the ages of first and last in ms as one string, or nothing without a suspension.
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local first, last = string.match(redis.call('GET', KEYS[1]) or '', '^1 (%d+) (%d+)$')
if ARGV[1] then
  first, last = tonumber(first or now), now
  redis.call('PEXPIRE', KEYS[1], ARGV[1]) -- a write command, so that a full Redis accepts SET
  redis.call('SET', KEYS[1], string.format('1 %.0f %.0f', first, last), 'PX', ARGV[1])
end
if not first then return {} end
return {string.format('%.0f %.0f', math.max(now - tonumber(first), 0), math.max(now - tonumber(last), 0))}
