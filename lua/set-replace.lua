-- set-replace: make a set of exactly these members in place of whatever is under the
-- key, and tell every instance. Publishes first: if that fails the key stays as it
-- was, and an early message only evicts.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 channel     to publish on; empty: the caller does
--   3 frame       the invalidation message
--   4 ttl         ms; -1: never expires; a "p" before it: the members are packed
--   * member      or, packed, one argument with length:member for each
-- Replies
--   late now      began after not-after; nothing was done
--   stored now
-- Keeps: I2 I4 I7 I8
if string.sub(ARGV[4], 1, 1) == 'p' then
  local packed, at = table.remove(ARGV), 1
  ARGV[4] = string.sub(ARGV[4], 2)
  while at <= #packed do
    local colon = string.find(packed, ':', at, true)
    at = colon + 1 + tonumber(string.sub(packed, at, colon - 1))
    ARGV[#ARGV + 1] = string.sub(packed, colon + 1, at - 1)
  end
end

local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

if ARGV[2] ~= '' then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
local old = #ARGV > 4 and redis.pcall('SMEMBERS', KEYS[1]) or {}
if old.err and not string.find(old.err, 'WRONGTYPE', 1, true) then return old end
if old.err then redis.call('SET', KEYS[1], '', 'XX') end -- a full Redis rejects this, but nothing after a DEL
if old.err or #ARGV == 4 then redis.call('DEL', KEYS[1]) end

-- The old members go last, so that a refused SADD can be undone.
local function remove_all_but(members, from, kept, kept_from)
  local keep, gone = {}, {}
  for i = kept_from, #kept do keep[kept[i]] = true end
  for i = from, #members do
    if not keep[members[i]] then gone[#gone + 1] = members[i] end
  end
  for first = 1, #gone, 1000 do redis.call('SREM', KEYS[1], unpack(gone, first, math.min(first + 999, #gone))) end
end
for first = 5, #ARGV, 1000 do -- more do not fit Lua's stack
  local added = redis.pcall('SADD', KEYS[1], unpack(ARGV, first, math.min(first + 999, #ARGV)))
  if type(added) == 'table' then
    if first > 5 then remove_all_but(ARGV, 5, old, 1) end
    return added
  end
end
if #old > 0 then remove_all_but(old, 1, ARGV, 5) end
if ARGV[4] == '-1' then redis.call('PERSIST', KEYS[1]) else redis.call('PEXPIRE', KEYS[1], ARGV[4]) end
return {'stored', clock}
