# shellcheck shell=bash
# Shows where the time of a suite goes. tests/run sources this file, and provides the directory scratch.

: "${scratch:?}"
: >"$scratch/tools"  # a line for each call of the compiler, assembler or linker: its name, user and system time
: >"$scratch/output" # what go test has printed

# The go command runs each tool through this program, also in the builds that tests start. The tools are
# short-lived, so they are faster if they collect garbage late. The tests do not inherit that setting.
cat >"$scratch/timed" <<PROGRAM
#!$BASH
LC_ALL=C TIMEFORMAT="\${1##*/} %U %S"
export GOGC=off GOMEMLIMIT=1GiB
{ time "\$@" 2>&3; } 3>&2 2>>"$scratch/tools"
PROGRAM
chmod +x "$scratch/timed"

print_timing() {
  local slowest LC_ALL=C # no decimal commas
  slowest=$(awk '($1 == "ok" || $1 == "FAIL") && $3 ~ /^[0-9.]+s$/ { sub(/^github.com\/cocache\/cocache\//, "", $2); printf "%6.0fs  %s\n", $3, $2 }' \
    "$scratch/output" | sort -rn | head -n 10)
  [ -z "$slowest" ] || printf '\nSlowest packages:\n%s\n' "$slowest"
  times >"$scratch/total" # its second line is for all child processes, as in "1m2.345s 0m6.789s"
  LC_ALL=C awk -F '[ ms]+' -v total="$scratch/total" '
    FILENAME == total { if (FNR == 2) all = 60 * ($1 + $3) + $2 + $4; next }
    { if ($1 == "link") link += $(NF - 1) + $NF; else compile += $(NF - 1) + $NF }
    END { printf "\nCPU time: %.0fs compiling, %.0fs linking, %.0fs running\n", compile, link, all - compile - link }
  ' "$scratch/total" "$scratch/tools"
}
