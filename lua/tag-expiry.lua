-- tag-expiry: the steps that free an unused tag. mark shortens its lifetime to less than any use
-- gives it, restore undoes that, and free deletes the tag unless it was used after the mark.
--
-- KEYS
--   1 tag
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 op          mark, restore or free
--   3 ttl         ms: that of the mark, or the one to restore, where -1 never expires
-- Replies
--   late now         began after not-after; nothing was done
--   value now left   what PTTL returned before
-- Keeps: I8
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local op, ttl, left = ARGV[2], tonumber(ARGV[3]), redis.call('PTTL', KEYS[1])
local shorter = left >= 0 and left <= ttl
if op == 'restore' and ttl == -1 then
  redis.call('PERSIST', KEYS[1])
elseif op == 'restore' and shorter or op == 'mark' and not shorter then
  redis.call('PEXPIRE', KEYS[1], ARGV[3])
elseif op == 'free' and shorter then
  redis.call('DEL', KEYS[1])
end
return {'value', clock, string.format('%.0f', left)}
