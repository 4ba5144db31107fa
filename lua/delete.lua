-- delete: remove whatever is under the key and all that was remembered of it, tell
-- every instance, and say whether there was a value or a set. Publishes first: if
-- that fails the key stays as it was, and an early message only evicts.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 channel     to publish on; empty: the caller does
--   3 frame       the invalidation message
--   4 writer      store, or cache: then a store's value stays, and does not count
-- Replies
--   late now          began after not-after; nothing was done
--   done now existed  1 or 0
-- Keeps: I2 I7 I8 I43
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

if ARGV[2] ~= '' then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
-- include store-value.lua
if ARGV[4] == 'cache' and is_store_value(KEYS[1]) then return {'done', clock, '0'} end
local head = redis.pcall('GETRANGE', KEYS[1], 0, 57)
local nothing = type(head) == 'string' and #head == 58 and string.find(head, '^\255\204[123]')
  and (string.sub(head, 4, 4) ~= 'V' or (tonumber(string.sub(head, 44, 58)) or 0) <= now)
local existed = redis.call('DEL', KEYS[1]) == 1 and not nothing
return {'done', clock, existed and '1' or '0'}
