-- fill: store what was loaded, if the key still holds exactly this token. Where
-- versions count, one below the floor, or below the value that a refresh replaces,
-- is refused and its lease given back; what has none takes the least that may be.
-- The entry keeps the time at which the token was issued, which is when its load began.
-- A renewal of an entry that was not invalidated keeps its retention, and its write ID
-- except for the count of renewals in bytes 17 and 18.
--
-- KEYS
--   1 entry
-- ARGV
--   1 token      24 bytes, of the lease or refresh
--   2 renews     1 if the load is routine, 0 if it overrides the previous entry, 2: as 1, but not counted
--   3 ttl        ms; -1: never expires; 0: already expired
--   4 draft      the entry, with zeros from its token to its version
--   5 versions   1 where they count, else 0
--   6 keep       the key's expiry in Redis, ms: ttl and the grace period
--   7 dated      1: the entry records the time of the fill instead; else 0
-- Replies
--   stored now version id   id: the write ID of a renewal, else empty
--   refused now    the key holds something else; nothing was done
--   outdated now   the version is too old; a lease is given back, a refresh token stays
-- Keeps: I1 I2 I4 I15 I26 I49
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
-- include pad.lua
local clock = pad(now)
-- include write-entry.lua

-- For each key:
local head = redis.pcall('GETRANGE', KEYS[1], '0', '166')
if type(head) == 'table' then
  if string.find(head.err, 'WRONGTYPE', 1, true) then return {'refused', clock} end
  return head
end
if not string.find(head, '^\255\204[123]') or string.sub(head, 5, 28) ~= ARGV[1] then return {'refused', clock} end

-- SETRANGE completes the draft, because Lua would copy and hash the whole value to join it to a header.
local ttl = ARGV[3] + 0
local times = (ARGV[7] == '1' and clock or string.sub(head, 29, 43)) .. pad(ttl == -1 and 999999999999999 or now + ttl)
if ttl > 0 and ARGV[5] == '0' and string.sub(head, 4, 4) == 'L' and string.sub(head, 109, 123) == '000000000000000' then -- the usual fill
  write_entry(KEYS[1], ARGV[4], ARGV[6])
  redis.call('SETRANGE', KEYS[1], '28', times)
  return {'stored', clock, string.sub(ARGV[4], 124, 143), ''}
end

local NONE = '\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\000000000000000000' -- no token (24 bytes) and no time (15)
local tail, floor, floor_left = string.sub(ARGV[4], 124, 167), '00000000000000000000000000000000000', 0
if ARGV[5] == '1' then
  local least, lease = string.rep('0', 20), string.sub(head, 4, 4) == 'L'
  floor_left = tonumber(string.sub(head, 79, 93)) - now
  if floor_left > 0 then floor, least = string.sub(head, 59, 93), string.sub(head, 59, 78) end
  if not lease and string.sub(head, 124, 143) > least then least = string.sub(head, 124, 143) end
  if string.sub(tail, 1, 20) == string.rep('0', 20) then
    tail = least .. string.sub(tail, 21)
  elseif string.sub(tail, 1, 20) < least then
    local stale_left = tonumber(string.sub(head, 94, 108)) - now
    if lease and stale_left > 0 then
      redis.call('PEXPIRE', KEYS[1], string.format('%.0f', math.max(stale_left, floor_left)))
      redis.call('SETRANGE', KEYS[1], 3, 'S' .. NONE .. string.rep('0', 15))
    elseif lease then
      redis.call('PEXPIRE', KEYS[1], string.format('%.0f', floor_left)) -- after this write, a full Redis accepts the next
      redis.call('SET', KEYS[1], '\255\2041T' .. NONE .. string.rep('0', 15) .. floor .. string.rep('0', 50)
        .. string.rep('\0', 31), 'PX', string.format('%.0f', floor_left))
    end
    return {'outdated', clock}
  end
end
if ARGV[3] == '0' then floor_left = math.max(floor_left, 1) end -- PX must be positive

local id, retained = '', string.sub(head, 94, 108) == '000000000000000' and tonumber(string.sub(head, 109, 123)) or 0
-- A new version is no renewal, because its invalidation may still arrive and would be ignored.
if ARGV[2] ~= '0' and (retained > now or string.sub(head, 4, 4) ~= 'L')
  and (ARGV[5] ~= '1' or string.sub(tail, 1, 20) == string.sub(head, 124, 143)) then
  local count = (string.byte(head, 160) * 256 + string.byte(head, 161) + (ARGV[2] == '1' and 1 or 0)) % 65536
  id = string.sub(head, 144, 159) .. string.char(math.floor(count / 256), count % 256) .. string.sub(head, 162, 167)
  tail = string.sub(tail, 1, 20) .. id .. string.sub(tail, 45)
end
local retention, left = '000000000000000', floor_left
if id ~= '' and retained > now then retention, left = pad(retained), math.max(left, retained - now) end

local entry, fields = ARGV[4], times .. floor .. '000000000000000' .. retention .. tail
-- A draft has no floor and no version that counts, so it must not replace either: SETRANGE may be refused.
local whole = ARGV[5] == '1' and (floor_left > 0 or string.sub(head, 4, 4) ~= 'L')
if whole then entry = string.sub(entry, 1, 28) .. fields .. string.sub(entry, 168) end
write_entry(KEYS[1], entry, ARGV[3] ~= '-1' and (left <= tonumber(ARGV[6]) and ARGV[6] or string.format('%.0f', left)))
if not whole then redis.call('SETRANGE', KEYS[1], '28', fields) end
return {'stored', clock, string.sub(tail, 1, 20), id}
