# shellcheck shell=bash
# Collects the failures of a suite, and lists them at its end. tests/run sources this file, and provides the
# directory scratch and the suite with its arguments.

: "${scratch:?}" "${suite:?}"
runner=${COCACHE_TEST_RUNNER:-./tests/run}
this_run="$runner $suite"
[ $# -eq 0 ] || this_run+=$(printf ' %q' "$@")
failed=0

# fail WHAT records a failure that is not a test's, with the first and last lines of its standard input.
fail() {
  failed=1
  {
    printf '\n%.200s\n' "$1"
    awk '{ line[NR] = $0 } END { for (i = 1; i <= NR; i++) print "    " (i <= 15 || i > NR - 15 ? line[i] : "…") }' | uniq
    echo "  Repeat: $this_run"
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
print_failures() {
  [ -s "$scratch/failures" ] || return 0
  printf '\nFailures of %s:\n%s\n\n' "$suite" "$(cat "$scratch/failures")"
  ! grep -q ' only .* -run ' "$scratch/failures" ||
    echo "If a test passes alone, it depends on other tests or on timing. Omit -run, or try: $runner repeat FILE"
}
