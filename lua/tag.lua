-- tag: return the ID of a tag, creating the tag if necessary, and make it last at least
-- as long as the entry that will name it.
--
-- KEYS
--   1 tag
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 id          24 bytes that were never used before, for a new tag
--   3 keep        ms; -1: never expires
-- Replies
--   late now      began after not-after; nothing was done
--   value now id  the ID, followed by the version and the time of the last expiry if there was one
-- Keeps: I8 I20 I48
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

-- include tag-value.lua
local value, left = tag_value(KEYS[1]), 0
if value then
  left = redis.call('PTTL', KEYS[1])
else
  value = ARGV[2]
end
if left ~= -1 and ARGV[3] == '-1' then
  redis.call('SET', KEYS[1], value)
elseif left ~= -1 and left < tonumber(ARGV[3]) then
  redis.call('SET', KEYS[1], value, 'PX', ARGV[3])
end
return {'value', clock, string.sub(value, 1, 41)}
