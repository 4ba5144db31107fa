-- put-if-match: store a value, or delete one, if the key holds what the caller saw;
-- and tell every instance, even when it does not. Publishes first: if that fails the
-- key stays as it was, and an early message only evicts. The digest of a write, which
-- covers its id, stays with what it stored, for a deletion in a tombstone: whoever
-- repeats the write is told that it was done.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 channel     to publish on; empty: the caller does
--   3 frame       the invalidation message
--   4 condition   digests of 32 bytes, one of which the value must have; or exists, absent or any
--   5 state       V behind the entry's format, as in 1V; or 1T to delete
--   6 ttl         ms; -1: never expires
--   7 tail        the entry from its version field on
-- Replies
--   late now               began after not-after; nothing was done
--   stored now
--   same now               this very write was done before
--   unmatched now digest   the key was left alone; digest: the value's, empty without one
-- Keeps: I2 I4 I7 I8 I16 I49
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
-- include pad.lua
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end
-- include write-entry.lua
-- include publish.lua

-- For each key:
publish()
local head = redis.pcall('GETRANGE', KEYS[1], '0', '205')
if type(head) == 'table' and not string.find(head.err, 'WRONGTYPE', 1, true) then return head end
local exists, digest = head ~= '' or redis.call('EXISTS', KEYS[1]) == 1, ''
if exists and type(head) == 'string' and string.find(head, '^\255\204[123]') then
  local lives = (tonumber(string.sub(head, 44, 58)) or 0) > now
  if lives and string.sub(head, 175, 206) == string.sub(ARGV[7], 52, 83) then return {'same', clock} end
  exists = lives and string.sub(head, 4, 4) == 'V'
  if exists and string.byte(head, 170) == 32 then digest = string.sub(head, 175, 206) end
end

local matches = ARGV[4] == 'any' or ARGV[4] == 'exists' and exists or ARGV[4] == 'absent' and not exists
if digest ~= '' and #ARGV[4] % 32 == 0 then
  for at = 1, #ARGV[4], 32 do matches = matches or string.sub(ARGV[4], at, at + 31) == digest end
end
if not matches then return {'unmatched', clock, digest} end

local ends = ARGV[6] == '-1' and 999999999999999 or now + tonumber(ARGV[6])
local entry = '\255\204' .. ARGV[5] .. string.rep('\0', 24) .. string.rep('0', 15)
  .. pad(ends) .. string.rep('0', 65) .. ARGV[7]
if ARGV[5] == '1T' and (exists or head ~= '') then -- on a full Redis a tombstone may replace a key, but not add one
  local life = redis.call('PTTL', KEYS[1]) -- for a write that changes nothing
  if life < 0 then redis.call('PERSIST', KEYS[1]) else redis.call('PEXPIRE', KEYS[1], math.max(life, 1)) end
end
write_entry(KEYS[1], entry, ARGV[6] ~= '-1' and ARGV[6])
return {'stored', clock}
