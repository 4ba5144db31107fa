#!/bin/sh
# Builds mask.wasm, which is committed so that the test needs no AssemblyScript compiler. It needs npm.
set -eu
cd "$(dirname "$0")"
tools=$(mktemp -d)
trap 'rm -rf "$tools"' EXIT
npm install --silent --prefix "$tools" assemblyscript@0.28.20
"$tools/node_modules/.bin/asc" mask.ts -o mask.wasm
sha256sum mask.ts wasi_snapshot_preview1.ts >sources.sha256
