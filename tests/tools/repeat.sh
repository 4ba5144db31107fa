# shellcheck shell=bash
# The repeat suite, which looks for flaky tests. tests/run sources this file with the suite's arguments.
# A test that fails once has failed: no later run changes that.

: "${scratch:?}" "${module:?}"
seconds=120 since='' race=''
while [[ ${1:-} == -* ]]; do
  case $1 in
  -for) seconds=${2:-} && shift ;;
  -since) since=${2:?needs a commit} && shift ;;
  -race) race=-race ;;
  *) seconds= ;;
  esac
  shift
done
if [[ ! $seconds =~ ^[0-9]+$ ]]; then
  echo "usage: ./tests/run repeat [-for SECONDS] [-since COMMIT] [-race] [FILE...]" >&2
  exit 2
fi

# changed_files lists the test files that differ from the upstream branch, committed or not.
changed_files() {
  local tests=('*_test.go' 'tests/script/testdata/*.txtar' ':!*/testdata/*_test.go')
  since=${since:-$(git merge-base HEAD '@{upstream}' 2>/dev/null || git merge-base HEAD main 2>/dev/null || echo HEAD)}
  git diff --name-only --diff-filter=d "$since" -- "${tests[@]}" && git ls-files --others --exclude-standard -- "${tests[@]}"
}

# tests_in FILE prints a line for each test, with its directory and its pattern for -run.
tests_in() {
  local file=${1#./}
  if [[ ! -f $file || $file != *_test.go && $file != tests/script/testdata/*.txtar ]]; then
    echo "$1 is not a test file; name one from the root of the checkout" >&2
    exit 2
  elif [[ $file == *.txtar ]]; then
    echo "tests/script ^TestScript\$/^$(basename "$file" .txtar)\$"
  else
    sed -En "/^func TestMain\(/d; s#^func ((Test|Fuzz|Example)[A-Za-z0-9_]*)\(.*#${file%/*} ^\1\$#p" "$file"
  fi
}

# run_binary DIRECTORY FLAGS... runs a package's compiled tests, and reports a failure as go test does.
run_binary() {
  local directory=$1 flag flags=()
  for flag in "${@:2}"; do
    [ "$flag" = -race ] || flags+=("-test.${flag#-}")
  done
  (cd "$directory" && "$scratch/binaries/$directory/test" -test.timeout=20m "${flags[@]}") \
    >"$scratch/run" 2>&1 </dev/null && return
  cat "$scratch/run"
  printf 'FAIL\t%s/%s\t0s\n' "$module" "$directory"
  touch "$scratch/binaries/$directory/failed"
  return 1
}

# run_shuffled runs the tests of each package that has not failed, until the time is over.
run_shuffled() {
  local deadline=$((SECONDS + seconds)) rounds=0 ran=yes directory patterns
  while [ -n "$ran" ] && { [ $rounds -eq 0 ] || [ $SECONDS -lt $deadline ]; }; do
    ran=
    for directory in $directories; do
      [[ -x $scratch/binaries/$directory/test && ! -e $scratch/binaries/$directory/failed ]] || continue
      patterns=$(awk -v directory="$directory" '$1 == directory { print $2 }' "$scratch/tests" | paste -s -d '|' -)
      recorded_test run_binary "$directory" $race -shuffle=on "-run=$patterns"
      ran=yes
    done
    [ -z "$ran" ] || rounds=$((rounds + 1))
  done
  echo "$rounds shuffled rounds on busy cores"
}

files=$*
[ $# -gt 0 ] || files=$(changed_files) || exit
for file in $files; do tests_in "$file"; done >"$scratch/tests"
directories=$(cut -d ' ' -f 1 "$scratch/tests" | sort -u)

if [ -z "$directories" ]; then
  echo "no test has changed; name test files, or an earlier commit with -since"
elif [ -z "$race" ] || use_race_detector; then
  for directory in $directories; do
    check go test -C "$directory" -c -vet=off $race -o "$scratch/binaries/$directory/test"
  done
  while read -r directory pattern; do
    [ -x "$scratch/binaries/$directory/test" ] || continue
    echo "alone: $directory $pattern"
    recorded_test run_binary "$directory" $race "-run=$pattern"
  done <"$scratch/tests"

  # Each of these loops keeps one core busy, as long as this script runs and the file exists.
  touch "$scratch/busy"
  for ((core = $(getconf _NPROCESSORS_ONLN); core > 0; core--)); do
    while [ -e "$scratch/busy" ] && kill -0 $$ 2>/dev/null; do :; done &
  done
  run_shuffled
  rm "$scratch/busy"
  wait
fi
