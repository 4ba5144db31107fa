-- set-add: add members to a set, set its expiry anew, and tell every instance.
-- Publishes first: if that fails the set stays as it was, and an early message only
-- evicts. What is under the key and no set gives way.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 channel     to publish on; empty: the caller does
--   3 frame       the invalidation message
--   4 ttl         ms; -1: never expires; a "p" before it: the members are packed
--   5 most        members that the set may have
--   * member      or, packed, one argument with length:member for each
-- Replies
--   late now           began after not-after; nothing was done
--   changed now count  how many were not there before
--   full now           there would be too many; nothing was done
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
local size, most = redis.pcall('SCARD', KEYS[1]), tonumber(ARGV[5])
local foreign = type(size) == 'table'
if foreign then
  if not string.find(size.err, 'WRONGTYPE', 1, true) then return size end
  size = 0
end
if size + #ARGV - 5 > most then
  local new, seen = 0, {}
  for i = 6, #ARGV do
    if not seen[ARGV[i]] and (foreign or redis.call('SISMEMBER', KEYS[1], ARGV[i]) == 0) then new = new + 1 end
    seen[ARGV[i]] = true
  end
  if size + new > most then return {'full', clock} end
end

if foreign then
  redis.call('SET', KEYS[1], '', 'XX') -- a full Redis rejects this, but nothing after a DEL
  redis.call('DEL', KEYS[1])
end
local added = 0
for first = 6, #ARGV, 1000 do -- more do not fit Lua's stack
  added = added + redis.call('SADD', KEYS[1], unpack(ARGV, first, math.min(first + 999, #ARGV)))
end
if ARGV[4] == '-1' then redis.call('PERSIST', KEYS[1]) else redis.call('PEXPIRE', KEYS[1], ARGV[4]) end
return {'changed', clock, string.format('%.0f', added)}
