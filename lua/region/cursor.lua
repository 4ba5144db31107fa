-- Reads and changes what a region keeps about one peer: the lease of its follower, and the
-- follower's progress, which is opaque here. The value is "OWNER UNTIL PROGRESS".
--
-- KEYS[1]  the record
-- ARGV[1]  the caller's ID
-- ARGV[2]  '' to leave the lease alone, '0' to release it, or the ms for which to take or renew it
-- ARGV[3]  optional: the progress that the caller expects
-- ARGV[4]  optional: the progress that replaces it
--
-- Returns {the server's time in ms, the lease's owner or '', the progress}.
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)

local stored = redis.call('GET', KEYS[1]) or ''
local owner, ends, progress = string.match(stored, '^(%w*) (%d+) (.*)$')
if not owner then owner, ends, progress = '', '0', '' end

local term = tonumber(ARGV[2])
-- A lease that ends too late was taken under a clock that has since been set back.
local expired = tonumber(ends) <= now or term and term > 0 and tonumber(ends) > now + 2 * term
if term and (owner == ARGV[1] or expired) then
  owner, ends, expired = ARGV[1], string.format('%.0f', now + term), term == 0
end
if ARGV[3] == progress then progress = ARGV[4] end

local value = expired and progress == '' and '' or owner .. ' ' .. ends .. ' ' .. progress
if value ~= stored then
  redis.call('PERSIST', KEYS[1]) -- a write command, so that a full Redis accepts SET
  if value == '' then redis.call('DEL', KEYS[1]) else redis.call('SET', KEYS[1], value) end
end
return {string.format('%.0f', now), expired and '' or owner, progress}
