-- KEYS[2] must hold the entry, of which the script has only the first bytes (I49). Redis may have refused
-- or evicted that key, and SETRANGE would then create an entry without its value.
-- Renaming a key to itself changes nothing, and shows whether the server allows the command.
local IS_STAGED = true
local renamed = redis.pcall('RENAME', KEYS[2], KEYS[2])
if redis.call('EXISTS', KEYS[2]) == 0 then return {err = 'UNSTAGED the temporary key is missing'} end
if type(renamed) == 'table' and renamed.err then return {err = 'UNSTAGED RENAME failed: ' .. renamed.err} end
local function write_entry(key, start, keep)
  redis.call('SETRANGE', KEYS[2], '0', start)
  redis.call('RENAME', KEYS[2], key)
  if keep then redis.call('PEXPIRE', key, keep) else redis.call('PERSIST', key) end
end
