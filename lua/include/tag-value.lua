-- tag_value returns what a tag's key holds: an ID, and the records of its expiries if there are any.
-- It returns nil if the key is missing, or holds anything else.
local function tag_value(key)
  local value = redis.pcall('GET', key)
  if type(value) ~= 'string' then return nil end
  if #value == 24 or #value > 25 and (#value - 25) % 32 == 0 and string.find(value, '^\1%d+$', 25) then return value end
  return nil
end
