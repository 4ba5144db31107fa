-- pad formats a time as the 15 digits of an entry's header.
local number, padded -- of the last call of pad, because the keys of a batch mostly expire together
local function pad(n)
  if n ~= number then number, padded = n, string.format('%06d%09d', (n - n % 1e9) / 1e9, n % 1e9) end -- %f is slow, and %d may have 32 bits
  return padded
end
