-- Renews or ends the membership of one instance, and decides which others have vanished.
--
-- KEYS[1] has a line "v1 ID CONFIG PRIMARIES SEEN DUE OWED" per instance. CONFIG and PRIMARIES are the digests of its
-- configuration and of Redis's primaries, and SEEN is the time of its last renewal, in seconds. It has vanished unless
-- it renews by DUE. OWED is a vanished instance for which it has yet to confirm a sweep. 0 means none.
--
-- ARGV ends with the ID and PRIMARIES of each instance that the caller replaces. Returns the time, and the caller's OWED.
local id, config, primaries, action, swept = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]
local noticed = tonumber(ARGV[6]) -- nil, or the time of the caller's last renewal before an outage, or 0 if it had none
local grace, retention = tonumber(ARGV[7]), tonumber(ARGV[8])
local now = tonumber(redis.call('TIME')[1])

local outage -- nil, or the earliest time at which one may have begun
local function noteOutage(time) outage = math.min(outage or now, time) end

local isOwn, vanished = {[id] = true}, nil
for i = 9, #ARGV, 2 do
  isOwn[ARGV[i]] = true
  local theirs = ARGV[i + 1]
  if theirs == 'unknown' or theirs ~= '0' and theirs ~= primaries then vanished = string.match(ARGV[i], '%w+') end
end

local own = {id = id, config = config, primaries = primaries, seen = now, due = 0, owed = '0'}
local others, newest = {}, {seen = 0}
local isNew = true
local stored = redis.call('GET', KEYS[1]) or ''
for name, digest, servers, seen, due, owed in string.gmatch(stored, 'v1 (%w+) (%w*) (%w+) (%d+) (%d+) (%w+)') do
  local m = {id = name, config = digest, primaries = servers, seen = tonumber(seen), due = tonumber(due), owed = owed}
  if isOwn[name] then
    isNew = false
    if owed ~= '0' and owed ~= swept then own.owed = owed end
    if name ~= id then noteOutage(m.seen) end -- it ended in an outage
    -- A replica that lacks the caller's last renewal also lacks what others wrote before they ended.
    -- Half the grace is more than one interval between renewals, and less than two.
    if servers ~= primaries or m.seen < now - grace / 2 then noteOutage(m.seen) end
  else
    others[#others + 1] = m
    if m.seen > newest.seen then newest = m end
  end
end
if isNew and primaries ~= '0' and newest.primaries ~= primaries then noteOutage(newest.seen) end
if noticed then noteOutage(noticed == 0 and newest.seen or noticed) end

local members = {}
for _, m in ipairs(others) do
  if outage and m.due == 0 and m.seen >= outage - grace then m.due = now + grace end
  if m.due ~= 0 and m.due <= now then
    vanished = m.id
  elseif m.due ~= 0 or m.seen > now - retention then
    members[#members + 1] = m
  end
end

-- The caller sweeps for all that have its namespaces. If it does not confirm that, it vanishes in its turn.
own.owed = vanished or own.owed
if action ~= 'renew' or own.owed ~= '0' then own.due = now + grace end
if action ~= 'leave' or own.owed ~= '0' then members[#members + 1] = own end

local lines = {}
for i, m in ipairs(members) do
  if vanished and m.config ~= config then m.owed = vanished end
  lines[i] = string.format('v1 %s %s %s %.0f %.0f %s', m.id, m.config, m.primaries, m.seen, m.due, m.owed)
end
if #lines == 0 then
  redis.call('DEL', KEYS[1])
else
  local ttl = string.format('%.0f', retention * 1000)
  redis.call('PEXPIRE', KEYS[1], ttl) -- lets the script write even if Redis is out of memory
  redis.call('SET', KEYS[1], table.concat(lines, '\n'), 'PX', ttl)
end
return {string.format('%.0f', now), own.owed}
