-- release: give a token back unused, if the key still holds exactly this one. A
-- stale copy beside a lease stays until its own end, and so does a floor. A refresh
-- token may be replaced by an older pause marker instead, which keeps others from taking
-- one until it has run out, and tells them that no load is running. A lease over a retained
-- entry leaves an expired negative entry with its write ID.
--
-- KEYS
--   1 entry
-- ARGV
--   1 token   24 bytes, of the lease or refresh
--   2 age     of the refresh token from now on, ms; -1: it is gone
-- Replies
--   released now
--   refused now   the key holds something else; nothing was done
-- Keeps: I4 I5 I14 I15 I26
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)

local head = redis.pcall('GETRANGE', KEYS[1], 0, 122)
if type(head) == 'table' then
  if string.find(head.err, 'WRONGTYPE', 1, true) then return {'refused', clock} end
  return head
end
if not string.find(head, '^\255\204[123]') or string.sub(head, 5, 28) ~= ARGV[1] then return {'refused', clock} end

local none = string.rep('\0', 24) .. string.rep('0', 15)
if string.sub(head, 4, 4) ~= 'L' then
  local age = tonumber(ARGV[2])
  redis.call('SETRANGE', KEYS[1], 4, age < 0 and none or string.rep('\255', 24) .. string.format('%015.0f', now - age))
  return {'released', clock}
end
local stale_left = (tonumber(string.sub(head, 94, 108)) or 0) - now
local floor_left = (tonumber(string.sub(head, 79, 93)) or 0) - now
local retained_left = stale_left == -now and (tonumber(string.sub(head, 109, 123)) or 0) - now or 0 -- only without a stale copy
if stale_left > 0 then
  redis.call('SETRANGE', KEYS[1], 3, 'S' .. none .. string.rep('0', 15))
  redis.call('PEXPIRE', KEYS[1], string.format('%.0f', math.max(stale_left, floor_left)))
elseif retained_left > 0 then
  redis.call('PEXPIRE', KEYS[1], string.format('%.0f', math.max(retained_left, floor_left)))
  redis.call('SETRANGE', KEYS[1], 3, 'M' .. none .. string.rep('0', 15))
elseif floor_left > 0 then
  redis.call('SET', KEYS[1], '\255\2041T' .. none .. string.rep('0', 15) .. string.sub(head, 59, 93)
    .. string.rep('0', 50) .. string.rep('\0', 31), 'PX', string.format('%.0f', floor_left))
else
  redis.call('DEL', KEYS[1])
end
return {'released', clock}
