-- This loop runs the rest of the script for each of several keys. Batch in lua/batch.go describes its arguments and reply.
local keys, values, varying = KEYS, ARGV, {string.byte(ARGV[#ARGV], 1, -1)}
local used = #values - 1 - (#keys - 1) * #varying
local KEYS, ARGV = {}, {unpack(values, 1, used)}
local function body()
-- The rest of the script.
end

local first, all -- all is nil until a reply differs from the first
local function add(reply)
  for j = 1, #reply do all[#all + 1] = reply[j] end
end
for i = 1, #keys do
  KEYS[1] = keys[i]
  if i > 1 then
    for j = 1, #varying do ARGV[varying[j]] = values[used + j] end
    used = used + #varying
  end
  local ok, reply = pcall(body)
  if not ok or reply.err then reply = {'failed', {err = reply.err or tostring(reply)}} end
  first = first or reply
  for j = 1, #reply do
    if not all and reply[j] ~= first[j] then
      all = {}
      for _ = 2, i do add(first) end
    end
  end
  if all then add(reply) end
end
return all or first
