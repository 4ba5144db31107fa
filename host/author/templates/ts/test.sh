#!/bin/sh
# Loads one key that exists and one that does not.
set -eu
cd "$(dirname "$0")"
test "$(cocache-run loader call loader.ts hello)" = '"world"'
cocache-run loader call loader.ts nobody 2>&1 | grep absent
cocache-run validate --offline config.yaml
