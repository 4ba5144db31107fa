-- read: return a living value or negative entry; on a miss take the lease in
-- the same step; inside the refresh window take the refresh token. A value that
-- expired less than grace ago is returned too, and its refresh token replaces the lease.
-- The key lasts as long as its refresh token. A store's value gets no such token.
-- A lease over a retained entry keeps that entry's retention, version and write ID.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after        latest server time at which to begin, ms
--   2 token            24 bytes to lease with, or to refresh with; empty: take neither
--   3 lease-ttl        life of a lease or refresh token, ms
--   4 refresh-window   rest of life, ms, at which a refresh token may be taken; 0: the token is for a lease
--   5 most             length of the longest entry to answer with
--   6 grace            how long after its expiry a value is still returned, ms
-- Replies
--   late now                     began after not-after; nothing was done
--   value now entry refresh      refresh is granted, held or none
--   expired now entry refresh    the same for a value in its grace period
--   lease now copy floor         the token now holds the lease; copy: the entry with a living stale value, or empty
--   held now left copy floor     another token holds the lease for left ms more; copy as above
--   long now length              the entry is longer than most; nothing was done
--   miss now                     nothing here and no lease was asked for
--   unreadable now content       not an entry of ours
--   newer now                    an entry of a later format
--   foreign-type now             not a string; or a store's tombstone, if a token was asked for
-- Keeps: I2 I4 I8 I14 I15 I19 I26 I43
local NONE = '\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0' -- literals, because string.rep would take a tenth of the script's time
local NOTHING = '0000000000000000000000000000000000000000000000000000000000000000000000000000000000000\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0' -- a header from the floor on
local number, padded -- of the last call of pad, because the keys of a batch mostly expire together
local function pad(n)
  if n ~= number then number, padded = n, string.format('%06d%09d', (n - n % 1e9) / 1e9, n % 1e9) end -- %f is slow, and %d may have 32 bits
  return padded
end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = pad(now)
if now > tonumber(ARGV[1]) then return {'late', clock} end
-- include store-value.lua

-- For each key:
local entry = redis.pcall('GETRANGE', KEYS[1], '0', ARGV[5]) -- which costs nothing beyond most
if entry == '' and ARGV[2] ~= '' and ARGV[4] == '0' then -- the usual miss; NX tells it from an empty string
  local lease = '\255\2041L' .. ARGV[2] .. clock .. pad(now + ARGV[3]) .. NOTHING
  if redis.call('SET', KEYS[1], lease, 'PX', ARGV[3], 'NX') then return {'lease', clock, '', '0'} end
end
local stale_until, floor_until, floor = 0, 0, '00000000000000000000000000000000000'
if type(entry) == 'table' then
  if string.find(entry.err, 'WRONGTYPE', 1, true) then return {'foreign-type', clock} end
  return entry
end
if #entry > tonumber(ARGV[5]) then return {'long', clock, string.format('%.0f', redis.call('STRLEN', KEYS[1]))} end

if entry ~= '' or redis.call('EXISTS', KEYS[1]) == 1 then
  if string.sub(entry, 1, 2) ~= '\255\204' then return {'unreadable', clock, entry} end
  local format = string.sub(entry, 3, 3)
  if format > '3' then return {'newer', clock} end
  local state = string.sub(entry, 4, 4)
  if format < '1' or #entry < 174 or not string.find('LVMST', state, 1, true)
    or not string.find(string.sub(entry, 29, 143), '^%d*$') then
    return {'unreadable', clock, entry}
  end
  local b3, b2, b1, b0 = string.byte(entry, 171, 174)
  if #entry ~= 174 + string.byte(entry, 169) + string.byte(entry, 170) + ((b3 * 256 + b2) * 256 + b1) * 256 + b0 then
    return {'unreadable', clock, entry}
  end
  local issued = tonumber(string.sub(entry, 29, 43))
  local ends = tonumber(string.sub(entry, 44, 58))
  stale_until = tonumber(string.sub(entry, 94, 108))
  floor_until = tonumber(string.sub(entry, 79, 93))
  if floor_until > now then floor = string.sub(entry, 59, 93) end
  if state == 'L' then
    if ends > now and issued <= now then
      return {'held', clock, string.format('%.0f', ends - now), stale_until > now and entry or '', string.sub(floor, 1, 20)}
    end
  elseif state == 'S' or state == 'T' then
    -- nobody holds a lease: as absent, but for the copy and the floor
    if ARGV[2] ~= '' and is_store_value(KEYS[1], entry) then return {'foreign-type', clock} end
  elseif ends > now or state == 'V' and now - ends < tonumber(ARGV[6]) then
    local refresh = 'none'
    local window = tonumber(ARGV[4])
    if ARGV[2] ~= '' and (ends <= now or window > 0 and ends - now <= window) and not is_store_value(KEYS[1], entry) then
      local held = string.sub(entry, 5, 28) ~= NONE and issued <= now and now - issued < tonumber(ARGV[3])
      refresh = held and 'held' or 'granted'
      if not held then
        redis.call('SETRANGE', KEYS[1], 4, ARGV[2] .. pad(now))
        local life = redis.call('PTTL', KEYS[1])
        if life >= 0 and life < tonumber(ARGV[3]) then redis.call('PEXPIRE', KEYS[1], ARGV[3]) end
      end
    end
    if ends <= now then return {'expired', clock, entry, refresh} end
    return {'value', clock, entry, refresh}
  end
end

if ARGV[2] == '' or ARGV[4] ~= '0' then return {'miss', clock} end
local life = tonumber(ARGV[3])
local lasts = math.max(life, floor_until - now)
if stale_until > now then
  redis.call('SETRANGE', KEYS[1], 3, 'L' .. ARGV[2] .. pad(now) .. pad(now + life))
  redis.call('PEXPIRE', KEYS[1], string.format('%.0f', math.max(lasts, stale_until - now)))
  return {'lease', clock, entry, string.sub(floor, 1, 20)}
end
local previous = '00000000000000000000000000000000000' .. NONE
local retained = stale_until == 0 and entry ~= '' and tonumber(string.sub(entry, 109, 123)) or 0
if retained > now then previous, lasts = string.sub(entry, 109, 167), math.max(lasts, retained - now) end
redis.call('SET', KEYS[1], '\255\2041L' .. ARGV[2] .. clock .. pad(now + life)
  .. floor .. '000000000000000' .. previous .. '\0\0\0\0\0\0\0',
  'PX', lasts == life and ARGV[3] or string.format('%.0f', lasts))
return {'lease', clock, '', string.sub(floor, 1, 20)}
