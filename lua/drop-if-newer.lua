-- drop-if-newer: remove what is older than a version, which then is the least that
-- may be stored; and tell every instance, even when nothing is older. It destroys any
-- token with it. Publishes first: if that fails the key stays as it was, and an early
-- message only evicts. With a stale-ttl a value stays behind as a stale copy, as for
-- invalidate.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after       latest server time at which to begin, ms
--   2 channel         to publish on; empty: the caller does
--   3 frame           the invalidation message
--   4 version         20 digits
--   5 tombstone-ttl   how long it counts, ms
--   6 stale-ttl       how long a value may be shown on, ms; 0: not at all
--   7 writer          cache: a store's value stays, and counts as no value; store: the tombstone is marked; or any
-- Replies
--   late now              began after not-after; nothing was done
--   dropped now existed   1 if there was a value, or something that is no entry; else 0
--   same now              the version counts already, and there is no value
--   older now version     the key was left alone; version: the one it is at
-- Keeps: I2 I4 I7 I8 I14 I15 I43
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

if ARGV[2] ~= '' then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
-- include store-value.lua
if ARGV[7] == 'cache' and is_store_value(KEYS[1]) then return {'same', clock} end
local function pad(n) return string.format('%015.0f', n) end
local version, least, value = ARGV[4], string.rep('0', 20), false
local stale_ttl, stale_until, since = tonumber(ARGV[6]), 0, ''
local head = redis.pcall('GETRANGE', KEYS[1], 0, 142)
if type(head) == 'table' and not string.find(head.err, 'WRONGTYPE', 1, true) then return head end
local ours = type(head) == 'string' and #head == 143 and string.find(head, '^\255\204[123]')
  and not string.find(string.sub(head, 29, 143), '%D')
if ours then
  local state, ends = string.sub(head, 4, 4), tonumber(string.sub(head, 44, 58))
  if tonumber(string.sub(head, 79, 93)) > now then least = string.sub(head, 59, 78) end
  if (state == 'V' or state == 'M') and ends > now then
    value = state == 'V'
    if string.sub(head, 124, 143) > least then least = string.sub(head, 124, 143) end
  end
  if value then
    stale_until, since = math.min(now + stale_ttl, ends), pad(now)
  elseif stale_ttl > 0 and (state == 'L' or state == 'S') then
    stale_until, since = tonumber(string.sub(head, 94, 108)), string.sub(head, 109, 123)
  end
end
if version < least or version == least and value then return {'older', clock, least} end
if version == least then return {'same', clock} end
local existed = value or not ours and redis.call('EXISTS', KEYS[1]) == 1

local rest = string.rep('\0', 24) .. string.rep('0', 30) .. version .. pad(now + tonumber(ARGV[5]))
if stale_until > now then
  redis.call('PEXPIRE', KEYS[1], string.format('%.0f', math.max(stale_until - now, tonumber(ARGV[5]))))
  redis.call('SETRANGE', KEYS[1], 3, 'S' .. rest .. pad(stale_until) .. since)
else
  if ours or existed then -- on a full Redis a tombstone may replace a key, but not add one
    local life = redis.call('PTTL', KEYS[1]) -- for a write that changes nothing
    if life < 0 then redis.call('PERSIST', KEYS[1]) else redis.call('PEXPIRE', KEYS[1], math.max(life, 1)) end
  end
  local tail = string.rep('\0', 24) .. (ARGV[7] == 'store' and '\255' or '\0') .. string.rep('\0', 6)
  redis.call('SET', KEYS[1], '\255\2041T' .. rest .. string.rep('0', 50) .. tail, 'PX', ARGV[5])
end
return {'dropped', clock, existed and '1' or '0'}
