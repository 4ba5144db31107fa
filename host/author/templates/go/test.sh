#!/bin/sh
# Builds the loader, then loads one key that exists and one that does not.
set -eu
cd "$(dirname "$0")"
./build.sh
test "$(cocache-run loader call loader.wasm hello)" = '"world"'
cocache-run loader call loader.wasm nobody 2>&1 | grep absent
cocache-run validate --offline config.yaml
