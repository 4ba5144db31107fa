-- transfer: if the key holds exactly this unexpired lease or refresh token, replace
-- the token. Its expiry stays. Without a new token, only check it.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 token       24 bytes, of the lease or refresh
--   3 new-token   24 bytes; empty: change nothing
--   4 lease-ttl   life of a refresh token, ms
-- Replies
--   late now        began after not-after; nothing was done
--   held now left   the token lasts for left ms more
--   refused now     the key holds something else; nothing was done
-- Keeps: I1 I2 I8
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local head = redis.pcall('GETRANGE', KEYS[1], 0, 57)
if type(head) == 'table' then
  if string.find(head.err, 'WRONGTYPE', 1, true) then return {'refused', clock} end
  return head
end
if not string.find(head, '^\255\204[123][LV]') or string.sub(head, 5, 28) ~= ARGV[2] then return {'refused', clock} end

-- A value, a stale copy or a floor keeps the key, and so the token, beyond the token's expiry.
local left = (tonumber(string.sub(head, 44, 58)) or 0) - now
if string.sub(head, 4, 4) == 'V' then left = (tonumber(string.sub(head, 29, 43)) or 0) + tonumber(ARGV[4]) - now end
if left <= 0 then return {'refused', clock} end

if ARGV[3] ~= '' then redis.call('SETRANGE', KEYS[1], 4, ARGV[3]) end
return {'held', clock, string.format('%.0f', left)}
