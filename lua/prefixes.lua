-- prefixes: replace a namespace's record of pending prefix invalidations, if it is still the
-- one that was read, and tell every instance. It works on a full Redis.
--
-- KEYS
--   1 record
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 channel     to publish on; empty: the caller does
--   3 frame       the invalidation message
--   4 revision    the first 17 bytes of the record that was read; empty: there was none
--   5 record      to store
-- Replies
--   late now              began after not-after; nothing was done
--   done now
--   conflict now record   the key holds this record instead
-- Keeps: I7 I8 I34
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

if ARGV[2] ~= '' then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
local record = redis.pcall('GET', KEYS[1]) or ''
if type(record) == 'table' then
  if not string.find(record.err, 'WRONGTYPE', 1, true) then return record end
  record = ''
end
if string.sub(record, 1, 17) ~= ARGV[4] then return {'conflict', clock, record} end

redis.call('PERSIST', KEYS[1]) -- after this write, a full Redis accepts the next
redis.call('SET', KEYS[1], ARGV[5])
return {'done', clock}
