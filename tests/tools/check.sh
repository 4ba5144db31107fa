# shellcheck shell=bash
# The check suite: the tests that an ordinary edit most often outdates, and that are far from the edited code.
# tests/run sources this file with the suite's arguments. CI runs all these tests in other suites.

flags=("$@")

# test_named PATTERN COMMAND... fails unless each package has a test that matches, so that a renamed test is not lost.
test_named() {
  "${@:2}" -run "$1" "${flags[@]}"
  ! grep -q '\[no tests to run\]$' "${scratch:?}/last-test" || fail "a package has no test that matches $1" </dev/null
}

go_test ./tests/{arch,manual} ./sdk/abi/kits "$@"

# Generated pages and files, typings, links, and the index of guarantees.
test_named '^Test(Page|Reference$|Document$|Typings|RelativeLinks|IndexListsEveryPage|ManualStaysShort|ReadmeStarts|EveryPromise|EveryScenario)' \
  go_test ./cmd/cocache-run ./host/{admin/metrics,config,httpapi} ./loaders/js ./tests/{conformance,newcomer}

# Exported names. The test cache does not track the source that this test compiles.
test_named '^TestExportedNames$' go_test -count=1 ./tests/release/compat

# Counts of allocations and Redis commands.
test_named 'Allocat' go_test ./host/internal/serving/request
! need_linux || test_named '^Test(Commands|Allocations|GetAllIsOneTrip)' bench_test .
