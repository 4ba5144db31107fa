#!/bin/sh
# Builds loader.wasm with Go. TinyGo produces a smaller module:
#   tinygo build -target=wasip1 -buildmode=c-shared -o loader.wasm .
set -eu
cd "$(dirname "$0")"
GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -ldflags='-s -w' -o loader.wasm .
