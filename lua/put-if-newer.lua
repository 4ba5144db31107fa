-- put-if-newer: store a value if its version is later than what the key holds or
-- remembers; and tell every instance, even when it is not. Publishes first: if that
-- fails the key stays as it was, and an early message only evicts. A value without a
-- digest is a cache's, and its write fails if the key holds a store's value.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 channel     to publish on; empty: the caller does
--   3 frame       the invalidation message
--   4 ttl         ms; -1: never expires
--   5 tail        the entry from its version field on
--   6 equal       1: where there is no value, the version that is remembered will do too; else 0
--   7 format      the entry's format
--   8 keep        the key's expiry in Redis, ms: ttl and the grace period
-- Replies
--   late now            began after not-after; nothing was done
--   stored now
--   same now            the key holds this version with these bytes already
--   alike now entry     the key holds this version, but the entry is staged or one of the two is not in format 1: the caller compares
--   older now version   the key was left alone; version: the one it is at
-- Keeps: I2 I4 I7 I8 I15 I43 I49
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

-- include write-entry.lua
-- include store-value.lua
if string.byte(ARGV[5], 47) == 0 and is_store_value(KEYS[1]) then return {err = STORE_VALUE} end
if ARGV[2] ~= '' then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
local tail, least, value = ARGV[5], string.rep('0', 20), false
local floor, floor_left = string.rep('0', 35), 0
local entry = redis.pcall('GETRANGE', KEYS[1], '0', '173')
if type(entry) == 'table' and not string.find(entry.err, 'WRONGTYPE', 1, true) then return entry end
if type(entry) == 'string' and #entry >= 174 and string.find(entry, '^\255\204[123]')
  and not string.find(string.sub(entry, 29, 143), '%D') then
  local state = string.sub(entry, 4, 4)
  floor_left = tonumber(string.sub(entry, 79, 93)) - now
  if floor_left > 0 then floor, least = string.sub(entry, 59, 93), string.sub(entry, 59, 78) end
  if (state == 'V' or state == 'M') and tonumber(string.sub(entry, 44, 58)) > now then
    value = state == 'V'
    if string.sub(entry, 124, 143) > least then least = string.sub(entry, 124, 143) end
  end
end

local version = string.sub(tail, 1, 20)
if version == least and value then entry = redis.call('GET', KEYS[1]) end
if version == least and value and (IS_STAGED or string.sub(entry, 3, 3) .. ARGV[7] ~= '11') then return {'alike', clock, entry} end
if version == least and value and string.sub(entry, 168, 169) == string.sub(tail, 45, 46)
  and string.sub(entry, 175 + string.byte(entry, 170)) == string.sub(tail, 52 + string.byte(tail, 47)) then
  return {'same', clock}
end
if version < least or version == least and (value or ARGV[6] ~= '1') then return {'older', clock, least} end

local ends = ARGV[4] == '-1' and 999999999999999 or now + tonumber(ARGV[4])
entry = '\255\204' .. ARGV[7] .. 'V' .. string.rep('\0', 24) .. string.format('%015.0f', now)
  .. string.format('%015.0f', ends) .. floor .. string.rep('0', 30) .. tail
write_entry(KEYS[1], entry, ARGV[4] ~= '-1' and string.format('%.0f', math.max(tonumber(ARGV[8]), floor_left)))
return {'stored', clock}
