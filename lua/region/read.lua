-- Reads the records of the region log that follow a cursor. Each value starts with 8 random bytes,
-- its nonce, because stream IDs can repeat after a failover.
--
-- KEYS[1]  the stream
-- ARGV[1]  the cursor's stream ID, or '' without a cursor
-- ARGV[2]  the cursor's nonce
-- ARGV[3]  the nonce of the first record, if the log has to be created
-- ARGV[4]  the number of records after which to stop
-- ARGV[5]  the number of bytes after which to stop
-- ARGV[6]  the size of the largest record; a larger one is returned empty, which is corrupt
--
-- Returns {status, ID, nonce}. Unless there is a gap, the server's time in ms follows, and then the ID
-- and the value of each record. The ID and the nonce are the next cursor:
--   gap   the cursor's record is not in the log; the next cursor is the log's end
--   more  the log has further records
--   end   the records reach the end of the log
local PAGE = 64
local function nonce(entry) return string.sub(entry[2][2], 1, 8) end

local last = ARGV[1] ~= '' and redis.call('XRANGE', KEYS[1], ARGV[1], ARGV[1])[1]
if not last or nonce(last) ~= ARGV[2] then
  last = redis.call('XREVRANGE', KEYS[1], '+', '-', 'COUNT', 1)[1]
  if last then return {'gap', last[1], nonce(last)} end
  redis.call('XTRIM', KEYS[1], 'MAXLEN', 1) -- a write command, so that a full Redis accepts XADD
  return {'gap', redis.call('XADD', KEYS[1], '*', 'r', ARGV[3]), ARGV[3]}
end

local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local reply, records, bytes = {'end', '', '', string.format('%.0f', now)}, 0, 0
local max_records, max_bytes, max_record = tonumber(ARGV[4]), tonumber(ARGV[5]), tonumber(ARGV[6])
repeat
  local page = redis.call('XRANGE', KEYS[1], '(' .. last[1], '+', 'COUNT', PAGE)
  for _, entry in ipairs(page) do
    if records == max_records or bytes >= max_bytes then
      reply[1] = 'more'
      break
    end
    local value = entry[2][2]
    if #value > 8 + max_record then value = nonce(entry) end
    last, records, bytes = entry, records + 1, bytes + #value - 8
    reply[3 + 2 * records], reply[4 + 2 * records] = entry[1], value
  end
until #page < PAGE or reply[1] == 'more'
reply[2], reply[3] = last[1], nonce(last)
return reply
