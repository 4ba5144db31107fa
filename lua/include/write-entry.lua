-- write_entry replaces a key with an entry. keep is the key's expiry in ms, or false for none.
-- Staged in lua/staged.go replaces this text, which must precede the script's first write and its PUBLISH.
local IS_STAGED = false
local function write_entry(key, entry, keep)
  if keep then redis.call('SET', key, entry, 'PX', keep) else redis.call('SET', key, entry) end
end
