-- Renews or ends the membership of one instance, and decides which others have vanished.
--
-- KEYS[1] has a line "v1 ID SEEN DUE OWED" per instance. SEEN is the time of its last renewal, in seconds.
-- It has vanished unless it renews by DUE. OWED is a vanished instance for which it has yet to sweep. 0 means none.
--
-- ARGV ends with the IDs of the instances that the caller replaces. Returns the time, and the caller's OWED.
local id, action, swept = ARGV[1], ARGV[2], ARGV[3]
local outage = tonumber(ARGV[4]) -- nil, or the time of the caller's last renewal before an outage, or 0 if it had none
local grace, retention = tonumber(ARGV[5]), tonumber(ARGV[6])
local now = tonumber(redis.call('TIME')[1])

local isOwn = {[id] = true}
for i = 7, #ARGV do isOwn[ARGV[i]] = true end

local own = {id = id, seen = now, due = 0, owed = '0'}
local others, newest = {}, 0
for name, seen, due, owed in string.gmatch(redis.call('GET', KEYS[1]) or '', 'v1 (%w+) (%d+) (%d+) (%w+)') do
  if not isOwn[name] then
    others[#others + 1] = {id = name, seen = tonumber(seen), due = tonumber(due), owed = owed}
    newest = math.max(newest, tonumber(seen))
  elseif owed ~= '0' and owed ~= swept then
    own.owed = owed
  end
end
if outage == 0 then outage = newest end

local members, vanished = {}, nil
for _, m in ipairs(others) do
  if outage and m.due == 0 and m.seen >= outage - grace then m.due = now + grace end
  if m.due ~= 0 and m.due <= now then
    vanished = m.id
  elseif m.due ~= 0 or m.seen > now - retention then
    members[#members + 1] = m
  end
end

if action ~= 'renew' then own.due = now + grace end
if action ~= 'leave' or own.owed ~= '0' or vanished then members[#members + 1] = own end

local lines = {}
for i, m in ipairs(members) do
  m.owed = vanished or m.owed
  lines[i] = string.format('v1 %s %.0f %.0f %s', m.id, m.seen, m.due, m.owed)
end
if #lines == 0 then
  redis.call('DEL', KEYS[1])
else
  local ttl = string.format('%.0f', retention * 1000)
  redis.call('PEXPIRE', KEYS[1], ttl) -- lets the script write even if Redis is out of memory
  redis.call('SET', KEYS[1], table.concat(lines, '\n'), 'PX', ttl)
end
return {string.format('%.0f', now), own.owed}
