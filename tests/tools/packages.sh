# shellcheck shell=bash
# Decides which packages a suite tests. tests/run sources this file, and provides module and need_linux.
# tests/arch checks that CI runs every test.

: "${module:?}"

# in_suite SUITE DIRECTORY succeeds if the suite tests the package. Each package has one home suite.
# A package below tests/ whose home is not short or unit names it in its TestMain; see prereq.Suite.
in_suite() {
  local home=unit
  case $2 in
  runtime/regionlog) ;;
  runtime/* | internal/units | lua | tests/protocol/conformance | tests/e2e/smoke) home=short ;;
  tests/release/compat | tests/release/compat/*) home=compat ;;
  tests/release/guest | tests/release/install | tests/ecosystem/libraries) home=${2##*/} ;;
  tests/protocol/sim | tests/protocol/mutation | tests/protocol/cluster | tests/e2e/changes) home=slow ;;
  tests/isolation/sandbox | tests/isolation/limits | tests/isolation/growth | tests/isolation/memory) home=slow ;;
  tests/arch | tests/docs/manual | tests/protocol/sim/checker) ;;
  tests/support/decoy | tests/support/prereq | tests/support/redistest | tests/support/wire) ;;
  tests/* | host/internal/server/respapi/clients) home=system ;;
  host/internal/server/admin/web | host/internal/cdc | loaders/internal/postgres) home=system ;;     # need a browser or PostgreSQL
  loaders/wasm | loaders/wasm/extism | loaders/process | host/internal/region/mirror) home=system ;; # compile guests, or simulate regions
  esac
  case $1 in
  unit) [[ $home = unit || $home = short && -z ${COCACHE_TEST_ONCE:-} ]] ;;
  all) [[ $home = short || $home = unit || $home = system ]] ;;
  race | race-all) is_raced "$@" ;;
  *) [ "$home" = "$1" ] ;;
  esac
}

# The race detector leaves out suites that check time and memory limits, suites that only drive other
# programs, and the Wasm rewriter and configuration parser, which have no goroutines.
is_raced() {
  case $2 in
  tests/ecosystem/frameworks | tests/protocol/sim | tests/protocol/sim/*) [ "$1" = race-all ] ;;
  tests/e2e/peers | tests/e2e/routes | tests/e2e/soak) ;;
  tests/isolation/access | tests/isolation/fuzz | tests/isolation/publicorigins) ;;
  tests/arch | tests/docs/* | tests/e2e/* | tests/ecosystem/* | tests/isolation/* | tests/release/* | tests/script) false ;;
  tests/protocol/bounds | tests/protocol/cluster | tests/protocol/mutation | tests/support/failures) false ;;
  host/internal/server/admin/web | host/config | host/config/document | loaders/wasm/gate) false ;;
  esac
}

# missed_by_race DIRECTORY prints the tests that need a run without the race detector, or "all" among them.
# The suite race passes -short, and omits files with the constraint !race, such as the system calls of rawsocket.
missed_by_race() {
  is_raced race "$1" || echo all
  awk '
    /^func Test/ && !/^func TestMain\(/ { test = $2; sub(/\(.*/, "", test) }
    /testing\.Short\(\)/ { print test ? test : "all" }
    /^(func .*)?}$/ { test = "" }
    /^\/\/go:build .*race|\/rawsocket"/ { print "all" }
  ' "$1"/*.go
}

# packages_of SUITE prints its import paths, in reverse order within each top-level folder. The packages that
# mostly wait or use one core then start early, and leave no core idle at the end.
packages_of() {
  local path
  go list -find ./... | sort -t / -k 4,4 -k 5r | while read -r path; do
    in_suite "$1" "${path#"$module"/}" || continue
    [[ $path != */loaders/process ]] || need_linux || continue
    echo "$path"
  done
}
