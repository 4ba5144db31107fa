-- A wrk script that requests a new key every time and prints a summary for the benchmark.
local count = 0

function request()
  count = count + 1
  return wrk.format(nil, wrk.path .. count)
end

function done(summary)
  local e = summary.errors
  io.write(string.format("summary %d %d %d %d\n",
    summary.requests, e.status, e.connect + e.read + e.write + e.timeout, summary.duration))
end
