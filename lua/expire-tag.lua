-- expire-tag: record the time at which the entries that have a tag expire, and tell every
-- instance. A tag that is missing stays missing, so an invalidation always wins. The tag is
-- deleted if the time cannot be recorded, which makes this an invalidation.
--
-- KEYS
--   1 tag
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 channel     to publish on; empty: the caller does
--   3 frame       the invalidation message
-- Replies
--   late now      began after not-after; nothing was done
--   done now
-- Keeps: I7 I8 I48
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

if ARGV[2] ~= '' then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
-- include tag-value.lua
local value = tag_value(KEYS[1])
if not value then
  redis.call('DEL', KEYS[1])
  return {'done', clock}
end

-- A record is the time of an expiry and that of the previous one, in microseconds. The newest is first.
local previous = tonumber(string.sub(value, 26, 41)) or 0
local at = math.max(time[1] * 1000000 + time[2], previous + 1)
local records = string.format('%016.0f%016.0f', at, previous) .. string.sub(value, 26)
if #records > 8 * 32 then
  -- An entry whose record is gone counts from the previous expiry. Drop the record for which that matters least.
  local least, drop = math.huge, 0
  for i = 33, #records, 32 do
    local ends, begins = tonumber(string.sub(records, i, i + 15)), tonumber(string.sub(records, i + 16, i + 31))
    local loss = (ends - begins) / (at - ends)
    if loss < least then least, drop = loss, i end
  end
  records = string.sub(records, 1, drop - 1) .. string.sub(records, drop + 32)
end
if type(redis.pcall('SETRANGE', KEYS[1], 24, '\1' .. records)) ~= 'number' then redis.call('DEL', KEYS[1]) end
return {'done', clock}
