# shellcheck shell=bash
# Collects the failures of a suite, and lists them at its end. tests/run sources this file, and provides the
# directory scratch and the name of the suite.

: "${scratch:?}" "${suite:?}"
runner=${COCACHE_TEST_RUNNER:-./tests/run}
failed=0

# fail WHAT records a failure that is not a test's, with the last lines of its standard input.
fail() {
  failed=1
  {
    printf '\n%.200s\n' "$1"
    tail -n 30 | sed 's/^/    /'
    echo "  Repeat: $runner $suite"
  } >>"$scratch/failures"
}

# check COMMAND... runs a command that is not a test.
check() { "$@" 2>&1 | tee "$scratch/last" || fail "$* failed" <"$scratch/last"; }

# recorded_test COMMAND... runs go test, or another command that prints the same and takes the same flags.
recorded_test() {
  "$@" 2>&1 | tee -a "$scratch/output" "$scratch/last-test" || list_failed_tests "$@"
  rm "$scratch/last-test"
}

list_failed_tests() {
  failed=1
  go run ./tests/support/failures "$runner" "$@" <"$scratch/last-test" >>"$scratch/failures" ||
    fail "$* failed" <"$scratch/last-test"
}

# .ci/run finds this list by its first line.
print_failures() { [ ! -s "$scratch/failures" ] || printf '\nFailures of %s:\n%s\n\n' "$suite" "$(cat "$scratch/failures")"; }
