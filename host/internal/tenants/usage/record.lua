-- Adds one instance's batch to a tenant's usage record, unless it was added before.
--
-- KEYS[1] holds these lines, where 1 is the record's version and times are in ms on the server:
--   1 SINCE UPDATED
--   i INSTANCE BATCH TIME   the latest batch of each instance that wrote in the last hour
--   n NAMESPACE COUNT...    the sums; a later release may append more counts
--   u TOKEN MINUTE          the last use of each token, in minutes since 1970
-- ARGV[1]  the instance
-- ARGV[2]  the batch's number, which grows
-- ARGV[3]  the batch, as lines "n NAMESPACE COUNT..." and "u TOKEN MINUTE"
local maxNamespaces, instanceTTL = 1000, 3600000
local maxTokens = 1000
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local function text(n) return string.format('%.0f', n) end

local stored = redis.call('GET', KEYS[1]) or ('1 ' .. text(now) .. ' 0')
local since = string.match(stored, '^1 (%d+) ')
if not since then return redis.error_reply('ERR the usage record has an unknown format') end

local lines = {'1 ' .. since .. ' ' .. text(now), 'i ' .. ARGV[1] .. ' ' .. ARGV[2] .. ' ' .. text(now)}
for instance, batch, at in string.gmatch(stored, '\ni (%w+) (%d+) (%d+)') do
  if instance == ARGV[1] then
    if tonumber(batch) >= tonumber(ARGV[2]) then return {} end
  elseif now - tonumber(at) < instanceTTL then
    lines[#lines + 1] = 'i ' .. instance .. ' ' .. batch .. ' ' .. at
  end
end

local names, sums = {}, {}
for name, counts in string.gmatch(stored .. '\n' .. ARGV[3], '\nn (%S+) ([%d ]+)') do
  if not sums[name] and #names >= maxNamespaces then name = '_other' end
  if not sums[name] then
    names[#names + 1] = name
    sums[name] = {}
  end
  local i = 0
  for count in string.gmatch(counts, '%d+') do
    i = i + 1
    sums[name][i] = text(tonumber(sums[name][i] or '0') + tonumber(count))
  end
end
for _, name in ipairs(names) do
  lines[#lines + 1] = 'n ' .. name .. ' ' .. table.concat(sums[name], ' ')
end

local tokens, used = {}, {}
for token, minute in string.gmatch(stored .. '\n' .. ARGV[3], '\nu (%w+) (%d+)') do
  if not used[token] then tokens[#tokens + 1] = token end
  used[token] = math.max(used[token] or 0, tonumber(minute))
end
if #tokens > maxTokens then table.sort(tokens, function(a, b) return used[a] > used[b] end) end
for i = 1, math.min(#tokens, maxTokens) do
  lines[#lines + 1] = 'u ' .. tokens[i] .. ' ' .. text(used[tokens[i]])
end
redis.call('SET', KEYS[1], table.concat(lines, '\n'))
return {}
