#!/usr/bin/env bash
# Installs the tools that the tests need, builds everything once and runs all tests. The last line is "N passed, N failed".
#   --quick  needs only the .NET SDK: leaves out the integration tests, the simulation and the lint, and skips tests that need another program
#   --long   also runs the soak tests, which take over two hours: 200 rounds of each crash audit and of exactly-once, 50 faults of a fleet,
#            the hour of faults, all planted races, Raft's 10,000 seeds and 100 rounds of faults, and 100 rounds of faults of a cluster
set -euo pipefail
cd "$(dirname "$0")"

case "$*" in
  "") ;;
  --quick) export STREAMHOUSE_TEST_QUICK=1 ;;
  --long) export STREAMHOUSE_TEST_LONG=1 ;;
  *) echo "usage: ./test.sh [--quick | --long]" >&2; exit 2 ;;
esac
quick=${STREAMHOUSE_TEST_QUICK:-} long=${STREAMHOUSE_TEST_LONG:-}
command -v dotnet >/dev/null || { echo "test.sh: dotnet is missing. Install the .NET 10 SDK." >&2; exit 1; }

# The processes of a test run are short-lived, and share few cores. Profiling their code, remapping it for each patch and spinning for work would
# take more processor time than the tests. The long run keeps the defaults of the runtime, as a server in production does.
[ -n "$long" ] || export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0

# A suite that hangs is killed after this time. SIGTERM is not enough, because a server in its process may take it for its own stop signal.
seconds=3600
[ -z "$long" ] || seconds=14400

# The reports stay, with the duration and the output of each test.
results=$PWD/artifacts/test-results
rm -rf "$results"
mkdir -p "$results"

# timed NAME COMMAND...: runs the command, and notes its duration for the summary.
timed() {
  local began=$SECONDS status=0
  "${@:2}" || status=$?
  printf '%5d s  %s\n' $((SECONDS - began)) "$1" >>"$results/durations.txt"
  return $status
}

# The compiler's server collector spins on few cores. This halves the processor time of the builds.
compiling() { DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x20000000 DOTNET_TC_CallCountThreshold=0x1000 "$@"; }

# The only compilation. The programs and the simulation are published from its assemblies.
build() { timed build compiling dotnet build StreamHouse.slnx --configuration Release --nologo --verbosity quiet; }

# Does nothing if the programs are built, and waits if they are being built.
build_programs() { compiling nice -n 10 ./build.sh && compiling nice -n 10 ./simulate.sh --scenario single --seeds 1; }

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

# run SUITE [OPTION] SECONDS PROGRAM...: runs the tests of a suite under "timeout".
run() { timed "$1" timeout --kill-after=10 "${@:2}" -noLogo -longRunning 60 -xml "$results/$1.xml"; }

# suite SUITE CALLS [OPTION...]: runs and counts a suite. The runtime compiles a method a second time after CALLS calls, a hexadecimal number.
suite() {
  local settings=()
  [ -n "$long" ] || settings+=("DOTNET_TC_CallCountThreshold=$2")
  [ -z "$quick" ] || settings+=("PATH=$results/path")
  run "$1" "$seconds" env "${settings[@]}" "tests/$1/bin/Release/net10.0/$1" "${@:3}" || broken=1
  count "$1"
}

# Runs the suites that need no published program: the races, and each project tests/*.Tests.
small_suites() {
  local project
  # These tests often wait, so two of them share a core.
  suite StreamHouse.Tests 0x400 -maxThreads 2x
  for project in tests/StreamHouse.*.Tests/*.csproj; do suite "$(basename "$project" .csproj)" 0x1e; done
  suite StreamHouse.Races 0x1e
}

if [ -n "$quick" ]; then
  build
  # The tests find only these programs. So a test that needs another one, and does not say so, fails on every machine.
  mkdir "$results/path"
  for program in dotnet bash sh cat cut diff dirname env find flock kill mkdir mv rm sha256sum sleep sort stat touch uname xargs; do
    ! path=$(type -P "$program") || ln -s "$path" "$results/path/"
  done
  small_suites
else
  timed "tools, beside the build" eng/test-tools.sh &
  tools=$!
  build || { wait "$tools"; exit 1; }
  wait "$tools"
  timed lint eng/lint.sh
  export STREAMHOUSE_TEST_ARTIFACTS="$PWD/artifacts"

  # The programs are compiled ahead of time beside the small suites. Then the simulation runs beside the other suites: it has a clock of its own
  # and takes the processor time that they leave. With "set -m" all of this is one process group, which the trap can end.
  set -m
  {
    timed "programs, beside StreamHouse.Tests" build_programs
    [ -n "$long" ] || export DOTNET_TC_CallCountThreshold=0x200
    run StreamHouse.Simulation --foreground "$seconds" nice -n 19 artifacts/simulation/StreamHouse.Simulation
  } >"$results/simulation.txt" 2>&1 &
  simulation=$!
  set +m
  trap 'kill -- "-$simulation" 2>/dev/null' EXIT

  small_suites
  build_programs
  # Hundreds of servers start, so only methods with 10,000 calls are compiled again.
  suite StreamHouse.IntegrationTests 0x2710 -maxThreads 2x

  wait "$simulation" || broken=1
  trap - EXIT
  cat "$results/simulation.txt"
  count StreamHouse.Simulation
fi

printf '%5d s  %s\n' $SECONDS "in all" | cat "$results/durations.txt" -
# Repeat the failures, because a CI system may keep only the end of the output.
[ "$failed" = 0 ] || ! command -v python3 >/dev/null || eng/failed-tests.py "$results"/*.xml || true
[ "$broken" = 0 ] || [ "$failed" -gt 0 ] || failed=1
if [ "$skipped" -gt 0 ]; then echo "$passed passed, $failed failed, $skipped skipped"; else echo "$passed passed, $failed failed"; fi
[ "$failed" = 0 ] && [ "$passed" -gt 0 ]
