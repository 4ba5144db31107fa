-- reclaim: turn content that nobody can read into a lease, if it is still the
-- content that was read. A version that can be read stays as floor.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after       latest server time at which to begin, ms
--   2 sha1            of the content that was read, 40 hex digits
--   3 token           24 bytes to lease with
--   4 lease-ttl       ms
--   5 tombstone-ttl   how long the version counts, ms; 0: not at all
-- Replies
--   late now      began after not-after; nothing was done
--   lease now     the token now holds the lease
--   changed now   the content is another by now, or a store's value; nothing was done
-- Keeps: I2 I4 I6 I8 I15 I43
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

-- include store-value.lua
local content = redis.pcall('GET', KEYS[1])
if type(content) == 'table' then
  if string.find(content.err, 'WRONGTYPE', 1, true) then return {'changed', clock} end
  return content
end
if not content or redis.sha1hex(content) ~= ARGV[2] then return {'changed', clock} end
if is_store_value(KEYS[1], content) then return {'changed', clock} end

local function pad(n) return string.format('%015.0f', n) end
local floor, lasts = string.rep('0', 35), tonumber(ARGV[4])
if ARGV[5] ~= '0' and #content >= 143 and string.find(content, '^\255\204[123]')
  and not string.find(string.sub(content, 29, 143), '%D') then
  local least = string.sub(content, 124, 143)
  if tonumber(string.sub(content, 79, 93)) > now and string.sub(content, 59, 78) > least then
    least = string.sub(content, 59, 78)
  end
  floor, lasts = least .. pad(now + tonumber(ARGV[5])), math.max(lasts, tonumber(ARGV[5]))
end
redis.call('SET', KEYS[1], '\255\2041L' .. ARGV[3] .. pad(now) .. pad(now + tonumber(ARGV[4]))
  .. floor .. string.rep('0', 50) .. string.rep('\0', 31), 'PX', string.format('%.0f', lasts))
return {'lease', clock}
