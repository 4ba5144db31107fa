-- outline: return an entry up to the first byte of its value, which is enough to decide
-- whether it is still valid, and whether to evict it.
-- Leases, tombstones and store values have no outline.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 most        length of the longest outline to answer with
-- Replies
--   late now            began after not-after
--   value now outline
--   long now length     the outline is longer than most
--   miss now            the key holds nothing that has an outline
-- Keeps: I8 I28
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local head = redis.pcall('GETRANGE', KEYS[1], 0, 313) -- the header, a content type and the prefix of format 3
if type(head) == 'table' then
  if string.find(head.err, 'WRONGTYPE', 1, true) then return {'miss', clock} end
  return head
end
if #head < 174 or not string.find(head, '^\255\204[123][VMS]') or string.byte(head, 170) ~= 0 then return {'miss', clock} end

local length = 174 + string.byte(head, 169)
if string.sub(head, 3, 3) == '3' and #head >= length + 13 then
  local b3, b2, b1, b0 = string.byte(head, length + 10, length + 13)
  length = length + 13 + ((b3 * 256 + b2) * 256 + b1) * 256 + b0
end
length = math.min(length + 1, redis.call('STRLEN', KEYS[1]))
if length > tonumber(ARGV[2]) then return {'long', clock, string.format('%.0f', length)} end
return {'value', clock, redis.call('GETRANGE', KEYS[1], 0, string.format('%.0f', length - 1))}
