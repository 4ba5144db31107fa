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
--   value now id
-- Keeps: I8 I20
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local id, left = redis.pcall('GET', KEYS[1]), 0
if type(id) == 'string' and #id == 24 then
  left = redis.call('PTTL', KEYS[1])
else
  id = ARGV[2]
end
if left ~= -1 and ARGV[3] == '-1' then
  redis.call('SET', KEYS[1], id)
elseif left ~= -1 and left < tonumber(ARGV[3]) then
  redis.call('SET', KEYS[1], id, 'PX', ARGV[3])
end
return {'value', clock, id}
