-- journal: read or extend a namespace's record of recent tag invalidations. It is a count
-- of 15 digits and a ring of 16-byte records, each a random ID and the hash of a tag.
-- A bookmark is the count and the last record, so it cannot match a journal that was
-- evicted and recreated, or rolled back by a failover.
--
-- KEYS
--   1 journal
-- ARGV
--   1 not-after   latest server time at which to begin, ms
--   2 op          bookmark, append or since
--   3 data        the first record of a new journal, the records to append, or a bookmark
--   4 capacity    records in the ring
-- Replies
--   late now        began after not-after; nothing was done
--   value now data  the bookmark, or the records after the given one
--   miss now        the journal does not contain the bookmark
--   done now        appended
-- Keeps: I8 I21
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local clock = string.format('%.0f', now)
if now > tonumber(ARGV[1]) then return {'late', clock} end

local HEADER, RECORD, HOUR = 15, 16, 3600000 -- no lease lasts longer than an hour
local key, op, data, capacity = KEYS[1], ARGV[2], ARGV[3], tonumber(ARGV[4])
local function offset(n) return HEADER + n % capacity * RECORD end
local function range(from, bytes) return redis.call('GETRANGE', key, from, from + bytes - 1) end
local function bookmark(n) return string.format('%015.0f', n) .. range(offset(n - 1), RECORD) end

local header = redis.pcall('GETRANGE', key, 0, HEADER - 1)
if type(header) == 'table' and not string.find(header.err, 'WRONGTYPE', 1, true) then return header end
local count = type(header) == 'string' and #header == HEADER and not string.find(header, '%D') and tonumber(header)

if op == 'bookmark' then
  if not count then
    count = 1
    redis.call('SET', key, string.format('%015.0f', count) .. data, 'PX', 2 * HOUR)
  elseif redis.call('PTTL', key) < HOUR then
    redis.call('PEXPIRE', key, 2 * HOUR)
  end
  return {'value', clock, bookmark(count)}
end

if op == 'append' then
  if not count then return {'done', clock} end -- no bookmark can be valid
  for at = 1, #data, RECORD do
    if type(redis.pcall('SETRANGE', key, offset(count), string.sub(data, at, at + RECORD - 1))) == 'table' then
      redis.call('DEL', key) -- Redis is full: end every bookmark instead
      return {'done', clock}
    end
    count = count + 1
  end
  redis.call('SETRANGE', key, 0, string.format('%015.0f', count))
  return {'done', clock}
end

local marked = tonumber(string.sub(data, 1, HEADER))
if not count or not marked or marked > count or bookmark(marked) ~= data then return {'miss', clock} end
local records, first = '', math.min(count - marked, capacity - marked % capacity)
if first > 0 then records = range(offset(marked), first * RECORD) end
if first < count - marked then records = records .. range(HEADER, (count - marked - first) * RECORD) end
return {'value', clock, records}
