#!/bin/sh
# Builds loader.wasm with clang and wasm-ld (Debian: clang, lld). With
# -g -O0 instead of -O2, traps report their function and source line.
set -eu
cd "$(dirname "$0")"
if ! clang --print-targets | grep wasm32 >/dev/null; then
  echo 'build.sh: found no clang with the wasm32 target. On Debian, run: apt install clang lld' >&2
  echo "On macOS, run: brew install llvm lld, and put the bin directory of that LLVM first in PATH" >&2
  exit 1
fi
clang --target=wasm32 -nostdlib -ffreestanding -O2 -mbulk-memory -ffile-prefix-map="$PWD"=. -Wall -Wl,--no-entry -o loader.wasm loader.c
