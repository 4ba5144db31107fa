-- Takes or renews the lease that lets one instance at a time scan Redis.
--
-- KEYS[1]  holds the ID of the scan
-- ARGV[1]  scan ID
-- ARGV[2]  duration of the lease in ms
-- Returns the ID of the holder.
local holder = redis.call('GET', KEYS[1])
if holder and holder ~= ARGV[1] then return {holder} end
redis.call('PEXPIRE', KEYS[1], ARGV[2]) -- a write command, so that a full Redis accepts SET
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return {ARGV[1]}
