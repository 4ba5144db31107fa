-- swap: replace, delete or set the expiry of a value, if the key still holds the value that
-- the caller read. A value's revision is its expiry and write ID. Leases, tombstones, stale
-- copies, and negative and expired entries have the empty revision, like a missing key.
-- Publishes first, even on a conflict: if that fails the key stays as it was, and an early
-- message only evicts.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 channel     to publish on; empty: the caller does
--   3 frame       the invalidation message
--   4 revision    that the key must have
--   5 ttl         ms; -1: never expires; used if at is 0
--   6 at          server time of the expiry, ms; a time that has passed deletes the key
--   7 state       V behind the entry's format, as in 1V; empty: only the expiry changes
--   8 tail        the entry from its version field on
--   9 grace       how long the key stays in Redis after the expiry, ms
--   10 writer     store, or cache: then it fails if the key holds a store's value
-- Replies
--   late now                began after not-after; nothing was done
--   done now
--   conflict now revision   the key has this revision and was left alone
-- Keeps: I2 I4 I7 I8 I43 I49
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

-- include write-entry.lua
-- include store-value.lua
if ARGV[10] == 'cache' and is_store_value(KEYS[1]) then return {err = STORE_VALUE} end
if ARGV[2] ~= '' then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
local head = redis.pcall('GETRANGE', KEYS[1], 0, 166)
if type(head) == 'table' and not string.find(head.err, 'WRONGTYPE', 1, true) then return head end
local revision = ''
if type(head) == 'string' and #head == 167 and string.find(head, '^\255\204.V')
  and (tonumber(string.sub(head, 44, 58)) or 0) > now then
  revision = string.sub(head, 44, 58) .. string.sub(head, 144, 167)
end
if revision ~= ARGV[4] then return {'conflict', clock, revision} end

local NEVER = 999999999999999
local ends = tonumber(ARGV[6])
if ends == 0 then ends = ARGV[5] == '-1' and NEVER or now + tonumber(ARGV[5]) end
local left = string.format('%.0f', ends - now + tonumber(ARGV[9]))
local times = string.rep('\0', 24) .. string.format('%015.0f%015.0f', now, ends) -- no token
if ends <= now then
  redis.call('DEL', KEYS[1])
elseif ARGV[7] == '' then
  local life = redis.call('PTTL', KEYS[1]) -- for a write that changes nothing, after which a full Redis accepts the next
  if life < 0 then redis.call('PERSIST', KEYS[1]) else redis.call('PEXPIRE', KEYS[1], math.max(life, 1)) end
  redis.call('SETRANGE', KEYS[1], 4, times)
  if ends == NEVER then redis.call('PERSIST', KEYS[1]) else redis.call('PEXPIRE', KEYS[1], left) end
else
  local entry = '\255\204' .. ARGV[7] .. times .. string.rep('0', 65) .. ARGV[8]
  write_entry(KEYS[1], entry, ends ~= NEVER and left)
end
return {'done', clock}
