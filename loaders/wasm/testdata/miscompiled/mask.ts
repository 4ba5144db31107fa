import { fd_write } from "./wasi_snapshot_preview1"

// Compares zero with an and, which only a build without optimization keeps in this form.
export function run(flags: i32): i32 {
  if (0 < (flags & 2)) return 1
  return 0
}

// As a command, it answers "1" if run(2) is 1.
export function _start(): void {
  const buffer = memory.data(16, 4)
  store<u32>(buffer, buffer + 8)
  store<u32>(buffer + 4, 1)
  store<u8>(buffer + 8, 48 + run(2))
  fd_write(1, buffer, 1, buffer + 12)
}
