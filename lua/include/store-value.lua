-- is_store_value reports whether a key holds the only copy of something: a set, a value with a digest, or a
-- store's tombstone, which has a digest or the codec 255 (I43).
-- head is at least the key's first 170 bytes, or the error of reading them. Without it, they are read now.
local function is_store_value(key, head)
  head = head or redis.pcall('GETRANGE', key, '0', '169')
  if type(head) == 'table' then
    local size = redis.pcall('SCARD', key)
    return type(size) == 'number' or not string.find(size.err, 'WRONGTYPE', 1, true)
  end
  if string.byte(head, 170) == 32 then return string.find(head, '^\255\204.[VT]') ~= nil end
  return string.byte(head, 168) == 255 and string.find(head, '^\255\204.T') ~= nil
end
local STORE_VALUE = 'STOREVALUE the key holds the value of a store'
