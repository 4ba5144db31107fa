-- classify: say what a key holds without transferring it, for listings. Changes nothing.
--
-- KEYS
--   1 entry
-- ARGV
--   1 not-after   latest server time at which to begin, ms
-- Replies
--   late now                 began after not-after
--   value now format codec   a value that has not expired; one byte each
--   foreign-type now         not a string, such as a set
--   miss now                 nothing, or an entry that is not a live value
-- Keeps: I8
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local head = redis.pcall('GETRANGE', KEYS[1], 0, 167)
if type(head) == 'table' then
  if string.find(head.err, 'WRONGTYPE', 1, true) then return {'foreign-type', clock} end
  return head
end
if #head == 168 and string.find(head, '^\255\204.V') and (tonumber(string.sub(head, 44, 58)) or 0) > now then
  return {'value', clock, string.sub(head, 3, 3), string.sub(head, 168, 168)}
end
return {'miss', clock}
