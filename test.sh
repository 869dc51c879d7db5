#!/usr/bin/env bash
# Installs the tools that the tests need, builds everything and runs all tests. The last line is "N passed, N failed".
#   --long   also runs the soak tests (200 rounds of the crash audits, 50 faults of a fleet, the hour of faults; about two hours)
set -euo pipefail
cd "$(dirname "$0")"

while [ $# -gt 0 ]; do
  case $1 in
    --long) export STREAMHOUSE_TEST_LONG=1 ;;
    *) echo "usage: ./test.sh [--long]" >&2; exit 2 ;;
  esac
  shift
done

eng/test-tools.sh
dotnet build StreamHouse.slnx --nologo --verbosity quiet
export STREAMHOUSE_TEST_ARTIFACTS="$PWD/artifacts"

# A suite that exceeds the limit fails. It is killed, because the servers in its process would handle SIGTERM as their own stop signal.
seconds=1800
[ -z "${STREAMHOUSE_TEST_LONG:-}" ] || seconds=14400

results=$(mktemp -d)
simulation=
trap '[ -z "$simulation" ] || kill -- "-$simulation" 2>/dev/null; rm -rf "$results"' EXIT
passed=0 failed=0 skipped=0 broken=0

# count SUITE: adds the counts from the suite's report. The exit status only says whether a test failed.
count() {
  local report
  report=$(head -c 4000 "$results/$1.xml" 2>/dev/null | tr '\n' ' ' | grep -o '<assembly [^>]*>' || true)
  if [ -z "$report" ]; then
    echo "$1 ended without a report" >&2
    failed=$((failed + 1))
    return
  fi
  number() { sed -E "s/.* $1=\"([0-9]+)\".*/\1/" <<<"$report"; }
  passed=$((passed + $(number passed)))
  failed=$((failed + $(number failed) + $(number errors)))
  skipped=$((skipped + $(number skipped) + $(number not-run)))
}

# The programs are built beside the unit tests, which do not need them. Then the simulation runs beside the other suites: it has a clock of its own
# and takes the processor time that they leave. With "set -m" all of this is one process group, which the trap can end.
set -m
{
  ./build.sh
  ./simulate.sh --seeds 1
  DOTNET_EnableWriteXorExecute=0 exec nice -n 19 timeout --kill-after=10 "$seconds" artifacts/simulation/StreamHouse.Simulation \
    -noLogo -longRunning 60 -xml "$results/StreamHouse.Simulation.xml"
} >"$results/simulation.txt" 2>&1 &
simulation=$!
set +m

for suite in StreamHouse.Tests StreamHouse.IntegrationTests; do
  # The real servers of the second suite are those programs. This waits for their build, and tells why if it failed.
  [ "$suite" = StreamHouse.Tests ] || ./build.sh
  timeout --kill-after=10 "$seconds" "tests/$suite/bin/Debug/net10.0/$suite" -noLogo -longRunning 60 -xml "$results/$suite.xml" || broken=1
  count "$suite"
done
wait "$simulation" || broken=1
simulation=
cat "$results/simulation.txt"
count StreamHouse.Simulation
# Repeat the failures, because a CI system may keep only the end of the output.
eng/failed-tests.py "$results"/*.xml || true
[ "$broken" = 0 ] || [ "$failed" -gt 0 ] || failed=1
if [ "$skipped" -gt 0 ]; then echo "$passed passed, $failed failed, $skipped skipped"; else echo "$passed passed, $failed failed"; fi
[ "$failed" = 0 ] && [ "$passed" -gt 0 ]
