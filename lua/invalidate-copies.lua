-- invalidate-copies: like invalidate, for a namespace whose type the caller does not know.
-- It removes only what a cache can hold: a lease, a negative entry, a stale copy, or a value
-- without a digest. Store values, sets and tombstones stay. It leaves no stale copy.
--
-- KEYS
--   * entry
-- ARGV
--   1 not-after       latest server time at which to begin, ms
--   2 channel         to publish on; empty: the caller does
--   3 frame           the invalidation message
--   4 tombstone-ttl   how long a removed version stays as the floor, ms; 0: not at all
--   5 mark            an entry whose witnesses start with these bytes stays; empty: none does
-- Replies
--   late now      began after not-after; nothing was done
--   done now
-- Keeps: I2 I7 I8 I15 I35
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

if ARGV[2] ~= '' then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
local NO_VERSION = string.rep('0', 20)
local function marked(key, head)
  if ARGV[5] == '' or string.sub(head, 3, 3) ~= '3' then return false end
  local from = 174 + string.byte(head, 169) + 13
  return redis.call('GETRANGE', key, from, from + #ARGV[5] - 1) == ARGV[5]
end
for _, key in ipairs(KEYS) do
  local head = redis.pcall('GETRANGE', key, 0, 173)
  if type(head) == 'table' then
    if not string.find(head.err, 'WRONGTYPE', 1, true) then return head end
  elseif #head == 174 and string.find(head, '^\255\204[123][LVMS]') and string.byte(head, 170) == 0 and not marked(key, head) then
    local floor = (tonumber(string.sub(head, 79, 93)) or 0) > now and string.sub(head, 59, 78) or NO_VERSION
    if (tonumber(string.sub(head, 44, 58)) or 0) > now and string.sub(head, 124, 143) > floor then
      floor = string.sub(head, 124, 143)
    end
    if floor == NO_VERSION or ARGV[4] == '0' then
      redis.call('DEL', key)
    else
      local life = redis.call('PTTL', key) -- for a write that changes nothing, after which a full Redis accepts the next
      if life < 0 then redis.call('PERSIST', key) else redis.call('PEXPIRE', key, math.max(life, 1)) end
      local floor_until = string.format('%015.0f', now + tonumber(ARGV[4]))
      redis.call('SET', key, '\255\2041T' .. string.rep('\0', 24) .. string.rep('0', 30) .. floor .. floor_until
        .. string.rep('0', 50) .. string.rep('\0', 31), 'PX', ARGV[4])
    end
  end
end
return {'done', clock}
