-- publish sends the frame before the first write (I7). The calls of a batch share one, which names all their keys.
local published = ARGV[2] == ''
local function publish()
  if not published then redis.call('PUBLISH', ARGV[2], ARGV[3]) end
  published = true
end
