-- Updates and returns the storage estimate of one namespace.
--
-- KEYS[1] holds "1 used unconfirmed measured-at scan", where 1 is the record's version.
--   unconfirmed   the part of used that was added since the last scan began
--   measured-at   server time in ms at which the last scan finished; 0 if none has
--   scan          ID of the scan that may replace used
-- ARGV[1]  add, begin or finish
-- ARGV[2]  bytes to add, or bytes that the scan found
-- ARGV[3]  the caller's last estimate, which replaces a lost record
-- ARGV[4]  scan ID
-- ARGV[5]  bytes that the scan has freed after it counted them
-- Returns used, unconfirmed, and the age of the last scan in ms or -1.
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local op, bytes = ARGV[1], tonumber(ARGV[2])
local used, unconfirmed, measured, scan = string.match(redis.call('GET', KEYS[1]) or '', '^1 (%d+) (%d+) (%d+) (%S+)$')
used, unconfirmed, measured, scan = tonumber(used or ARGV[3]), tonumber(unconfirmed or '0'), tonumber(measured or '0'), scan or '-'
-- The end of a scan must not create the record again, which a purge may have deleted meanwhile.
local changed = op == 'begin' or op == 'add' and bytes > 0

if op == 'add' then
  used, unconfirmed = used + bytes, unconfirmed + bytes
elseif op == 'begin' then
  unconfirmed, scan = 0, ARGV[4]
elseif scan == ARGV[4] then -- otherwise unconfirmed lacks writes that this scan may have missed
  -- The scan may or may not have seen the unconfirmed bytes. Counting them again must not raise the estimate.
  used, measured, scan = math.max(bytes, math.min(used, bytes + unconfirmed)), now, '-'
  used, changed = math.max(used - tonumber(ARGV[5]), 0), true
end
if changed then
  redis.call('SET', KEYS[1], string.format('1 %.0f %.0f %.0f %s', used, unconfirmed, measured, scan), 'PX', 86400000)
end
local age = measured > 0 and math.max(now - measured, 0) or -1
return {string.format('%.0f', used), string.format('%.0f', unconfirmed), string.format('%.0f', age)}
