-- put: overwrite whatever is under the key, which destroys any token, and tell
-- every instance. Publishes first: if that fails the key stays as it was, and
-- an early message only evicts. It fails if the key holds a store's value.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 channel     to publish on; empty: the caller does
--   3 frame       the invalidation message
--   4 state       V or M behind the entry's format, as in 1V
--   5 ttl         ms; -1: never expires
--   6 tail        the entry from its version field on
--   7 keep        the key's expiry in Redis, ms: ttl and the grace period
-- Replies
--   late now      began after not-after; nothing was done
--   stored now
-- Keeps: I2 I4 I7 I8 I43 I49
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
-- include pad.lua
local clock = pad(now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

-- include store-value.lua
-- include write-entry.lua
-- include publish.lua
local no_token, no_floor = string.rep('\0', 24), string.rep('0', 65)

-- For each key:
if is_store_value(KEYS[1]) then return {err = STORE_VALUE} end
publish()
local ends = ARGV[5] == '-1' and 999999999999999 or now + ARGV[5]
local entry = '\255\204' .. ARGV[4] .. no_token .. clock .. pad(ends) .. no_floor .. ARGV[6]
write_entry(KEYS[1], entry, ARGV[5] ~= '-1' and ARGV[7])
return {'stored', clock}
