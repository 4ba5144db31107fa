-- invalidate: remove up to 512 entries in whatever state, which destroys their
-- tokens, and tell every instance in one message. Publishes first: if that
-- fails the keys stay as they were, and an early message only evicts. With a
-- stale-ttl a value stays behind as a stale copy; one that is there already keeps
-- its old end. With a tombstone-ttl the version of what was there stays as floor.
--
-- KEYS
--   * entry
-- ARGV
--   1 not-after       latest server time at which to begin, ms
--   2 channel         to publish on; empty: the caller does
--   3 frame           the invalidation message
--   4 stale-ttl       how long a value may be shown on, ms; 0: not at all
--   5 tombstone-ttl   how long its version counts, ms; 0: not at all
--   6 writer          cache: a store's values stay; else store or any
-- Replies
--   late now      began after not-after; nothing was done
--   done now
-- Keeps: I2 I4 I7 I8 I14 I15 I43
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

if ARGV[2] ~= '' then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
-- include store-value.lua
local keys = {}
for _, key in ipairs(KEYS) do
  if ARGV[6] ~= 'cache' or not is_store_value(key) then keys[#keys + 1] = key end
end
if #keys == 0 then return {'done', clock} end
local stale_ttl, tombstone_ttl = tonumber(ARGV[4]), tonumber(ARGV[5])
if stale_ttl == 0 and tombstone_ttl == 0 then
  redis.call('DEL', unpack(keys))
  return {'done', clock}
end

local NONE, ANY = string.rep('\0', 24) .. string.rep('0', 30), string.rep('0', 20)
local function pad(n) return string.format('%015.0f', n) end

-- what_stays: the end of the stale copy that the entry leaves behind and when it was
-- invalidated, 0 for none; and the version that it leaves.
local function what_stays(head)
  if type(head) ~= 'string' or #head < 143 or not string.find(head, '^\255\204[123]')
    or string.find(string.sub(head, 29, 143), '%D') then
    return 0, '', ANY
  end
  local state, ends = string.sub(head, 4, 4), tonumber(string.sub(head, 44, 58))
  local floor = tonumber(string.sub(head, 79, 93)) > now and string.sub(head, 59, 78) or ANY
  if (state == 'V' or state == 'M') and ends > now and string.sub(head, 124, 143) > floor then
    floor = string.sub(head, 124, 143)
  end
  if stale_ttl > 0 and state == 'V' then return math.min(now + stale_ttl, ends), pad(now), floor end
  if stale_ttl > 0 and (state == 'L' or state == 'S') then
    return tonumber(string.sub(head, 94, 108)), string.sub(head, 109, 123), floor
  end
  return 0, '', floor
end

for _, key in ipairs(keys) do
  local ends, since, floor = what_stays(redis.pcall('GETRANGE', key, 0, 142))
  local counts = tombstone_ttl > 0 and floor ~= ANY
  floor = counts and floor .. pad(now + tombstone_ttl) or string.rep('0', 35)
  local kept = false
  if ends > now then
    kept = redis.pcall('SETRANGE', key, 3, 'S' .. NONE .. floor .. pad(ends) .. since)
    if type(kept) == 'number' then
      redis.call('PEXPIRE', key, string.format('%.0f', math.max(ends - now, counts and tombstone_ttl or 0)))
    end
  end
  if type(kept) ~= 'number' then
    if not counts then
      redis.call('DEL', key)
    else
      local life = redis.call('PTTL', key) -- for a write that changes nothing, after which a full Redis accepts the next
      if life < 0 then redis.call('PERSIST', key) else redis.call('PEXPIRE', key, math.max(life, 1)) end
      redis.call('SET', key, '\255\2041T' .. NONE .. floor .. string.rep('0', 50) .. string.rep('\0', 31), 'PX', ARGV[5])
    end
  end
end
return {'done', clock}
