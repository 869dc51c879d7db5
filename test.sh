#!/usr/bin/env bash
# Builds and runs the tests. The last line is "N passed, N failed". CONTRIBUTING.md says what each tier holds.
set -euo pipefail
cd "$(dirname "$0")"

usage="usage: ./test.sh [TIER] [SUITE [RUNNER OPTION...]]
  --quick       the default: every feature, with only the .NET SDK. Under 10 minutes on two cores
  --full        also the analyzers, the lint, and all tests that need other programs or the real clock. It installs what is missing
  --full-only   only what --full adds
  --long        everything, with the soak tests and many more rounds. It takes hours
  SUITE         only this folder of tests/, for example: ./test.sh StreamHouse.Tests -class '*FetchTests'"
refuse() { printf 'test.sh: %s\n%s\n' "$1" "$usage" >&2; exit 2; }

tier=quick
[ "${STREAMHOUSE_TEST_LONG:-}" != 1 ] || tier=long
builds_all=${STREAMHOUSE_TEST_BUILD_ALL:-}
unset STREAMHOUSE_TEST_BUILD_ALL STREAMHOUSE_TEST_LONG STREAMHOUSE_TEST_QUICK STREAMHOUSE_TEST_ARTIFACTS
case ${1:-} in
  --quick | --full | --full-only | --long) tier=${1#--}; shift ;;
  -h | --help) echo "$usage"; exit 0 ;;
esac
case ${1:-} in
  --quick | --full | --full-only | --long) refuse "Give only one tier." ;;
  */*) set -- "$(basename -- "$1")" "${@:2}" ;;
esac
[ $# = 0 ] || [ -f "tests/$1/$1.csproj" ] || refuse "'$1' is no tier and no suite."
command -v dotnet >/dev/null || { echo "test.sh: dotnet is missing. Install the .NET 11 SDK." >&2; exit 1; }

mkdir -p artifacts
exec 8>artifacts/.test-lock
flock --nonblock 8 || { echo "test.sh: another run is using this checkout. Wait for its end." >&2; exit 1; }

# The reports stay, with the duration and the output of each test.
results=$PWD/artifacts/test-results
if [ "$tier" = full-only ]; then rm -rf "$results/full-only"; else rm -rf "$results"; fi
mkdir -p "$results"
report=eng/test-report/bin/Release/net11.0/test-report
steps=() suite_jobs=() tools=''

# All temporary files of the run go with it. PostgreSQL enters the folder as another user.
scratch=$(mktemp -d -t shtest.XXXX)
# The tests sync many thousand times. Most use a folder in memory, if that may hold programs and has two million free blocks.
fast_scratch=$scratch
if grep ' /dev/shm ' /proc/mounts | grep -qv noexec && [ "$(stat -f -c %a /dev/shm)" -gt 2000000 ]; then
  fast_scratch=$(mktemp -d -p /dev/shm shtest.XXXX)
fi
chmod 1777 "$scratch" "$fast_scratch"

# start COMMAND...: starts a job in a process group of its own, so that an interrupt can end it with all of its processes.
start() {
  set -m
  "$@" </dev/null 8>&- &
  set +m
}

run() {
  start "$@"
  wait $!
}

clean_up() {
  local job file
  # An installation that is cut short would leave the system's packages half configured.
  [ -z "$tools" ] || wait "$tools" 2>/dev/null || true
  # SIGTERM is not enough, because a server inside a suite's process takes it for its own stop signal.
  for job in $(jobs -p); do kill -KILL -- "-$job" 2>/dev/null || true; done
  finish_suites 2>/dev/null
  # The daemons of the stores have left those groups.
  find "$scratch" "$fast_scratch" -path '*/data/postmaster.pid' -o -name ceph.conf 2>/dev/null | while read -r file; do
    case $file in
      *.pid) eng/postgres.sh stop "${file%/data/*}" ;;
      *) eng/s3-server.sh stop "${file%/*}" ;;
    esac
  done || true
  rm -rf "$scratch" "$fast_scratch" || true
}

interrupt() {
  local step
  for step in "${steps[@]}"; do
    [ ! -e "$step.log" ] || [ -e "$step.status" ] || printf 'Unfinished: %s\n%s\n' "${step##*/}" "$(tail -n 10 "$step.log")"
  done
  exit 130
}
trap clean_up EXIT
trap interrupt INT TERM HUP

# step NAME COMMAND...: runs a step that is no suite. Only a failure prints its output.
step() {
  local began=$SECONDS log=$results/$1.log
  if "${@:2}" >"$log" 2>&1; then
    printf '%5d s  %s\n' $((SECONDS - began)) "$1"
  else
    printf 'FAILED %s\n%s\n  To repeat it: %s\n' "$1" "$(tail -n 60 "$log")" "$(printf '%q ' "${@:2}")"
    return 1
  fi
}

abort() { echo "0 passed, 1 failed"; exit 1; }

# build SOLUTION ANALYZES: the only compilation. The programs and the simulation are published from its assemblies.
build() {
  local stamp=artifacts/tests.built state
  exec 9>artifacts/.lock
  flock 9
  state=$(eng/stamp.sh state src proto tests samples eng bench docs) || return
  if eng/stamp.sh check $stamp "$state true" || eng/stamp.sh check $stamp "$state $2"; then return; fi
  echo "Building. The first build takes several minutes on two cores."
  rm -f $stamp
  step build eng/dotnet.sh build "$1" --configuration Release --verbosity quiet -clp:NoSummary "-p:RunAnalyzers=$2" || return
  eng/stamp.sh mark $stamp "$state $2" $report tests/*/bin/Release/net11.0/StreamHouse.*{Tests,Simulation} \
    {src,tests}/*/bin/Release/net11.0/[Ss]tream*.dll
}

# The quick tests find only these programs. So a test that needs another one fails on every machine.
make_bare_path() {
  local program path
  mkdir "$scratch/path"
  for program in dotnet bash sh cat cp cut diff dirname env find flock kill ln mkdir mv rm sha256sum sleep sort stat touch uname xargs; do
    ! path=$(type -P $program) || ln -s "$path" "$scratch/path/"
  done
}

# filter_of TIER SUITE: prints the runner's options that select the tier's tests.
filter_of() {
  case $1:${2#StreamHouse.} in
    quick:IntegrationTests) echo "-trait tier=quick -trait- tier=long" ;;
    quick:*) echo "-trait- tier=full -trait- tier=long" ;;
    full-only:IntegrationTests | full-only:Races | full-only:Aspire.Tests | full-only:MySql.Tests) echo "-trait- tier=quick -trait- tier=long" ;;
    full-only:*) echo "-trait tier=full -trait- tier=long" ;;
    full:*) echo "-trait- tier=long" ;;
  esac
}

# suite TIER SUITE [OPTION...]: runs a suite, and prints its counts.
suite() {
  local began=$SECONDS status=0 seconds=3600 step=$results/$1/$2 calls=0x400 options
  local program=("tests/$2/bin/Release/net11.0/$2") settings=()
  read -ra options <<<"$(filter_of "$1" "$2")"
  case $1:${2#StreamHouse.} in
    quick:Simulation) calls=0x40 ;;
    # It has a clock of its own, and takes the processor time that the other suites leave.
    *:Simulation) program=(chrt --idle 0 "artifacts/simulation/$2") calls=0x200 ;;
    # These tests often wait, so several share a core. Their hundreds of servers live too briefly to optimize much.
    *:IntegrationTests) options+=(-maxThreads 2x) calls=0x2710 ;;
    # Thousands of test cases stay in memory, which makes each collection costly.
    *:Tests) options+=(-maxThreads 2x) settings+=(DOTNET_GCgen0size=0x10000000 DOTNET_gcConcurrent=0) ;;
    *:Races) calls=0x1e ;;
  esac
  case $1:${2#StreamHouse.} in
    quick:* | full*:Tests) settings+=("TMPDIR=$fast_scratch") ;;
    *) settings+=("TMPDIR=$scratch") ;;
  esac
  if [ "$1" = quick ]; then
    settings+=(STREAMHOUSE_TEST_QUICK=1 "PATH=$scratch/path")
  else
    settings+=("STREAMHOUSE_TEST_ARTIFACTS=$PWD/artifacts" "STREAMHOUSE_TEST_FAST_FOLDER=$fast_scratch")
  fi
  if [ "$1" = long ]; then
    # The long run keeps the defaults of the runtime, as a server in production does.
    settings+=(STREAMHOUSE_TEST_LONG=1)
    seconds=21600
  else
    # Profiling short-lived code, remapping it for each patch and spinning for work would take more processor time than the tests.
    settings+=(DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0)
    settings+=("DOTNET_TC_CallCountThreshold=$calls")
  fi

  mkdir -p "$results/$1"
  timeout --foreground --kill-after=10 $seconds env "${settings[@]}" "${program[@]}" \
    -noLogo -noColor -longRunning 60 -result-xml "$step.xml" "${options[@]}" "${@:3}" >"$step.log" 2>&1 || status=$?
  echo $status >"$step.status"
  printf '%5d s  %-9s  %-28s  %s\n' $((SECONDS - began)) "$1" "$2" "$($report counts "$step" || true)"
}

in_turn() { for name in "${@:2}"; do suite "$1" "$name"; done; }

# start_suites TIER SUITE...: starts a job that runs the suites one after the other.
start_suites() {
  local name
  for name in "${@:2}"; do steps+=("$results/$1/$name"); done
  start in_turn "$@"
  suite_jobs+=($!)
}

# Waits for all jobs, and ends the servers that a crashed suite has left in its group.
finish_suites() {
  local job
  wait
  for job in "${suite_jobs[@]}"; do kill -KILL -- "-$job" 2>/dev/null || true; done
  suite_jobs=()
}

# Compiles all that the full tests would otherwise compile beside the real clock.
prepare_programs() {
  step programs ./build.sh &&
    step simulation ./simulate.sh --scenario 'slow line' --seeds 1 &&
    step "mutated engine" artifacts/simulation/StreamHouse.Simulation -method '*.A_batch_costs_a_few_checks*' &&
    { [ "$tier" != long ] || step "previous release" eng/previous-version.sh; }
}

# A new project tests/StreamHouse.*.Tests is found by itself. Raft's full tests compile, so they must not run beside real clusters.
small=()
for project in tests/StreamHouse.*.Tests/*.csproj; do
  name=$(basename "$project" .csproj)
  [[ $name =~ ^StreamHouse\.(Aspire|MySql|Raft)\.Tests$ ]] || small+=("$name")
done

if [ "$tier" = quick ]; then
  for name in "${small[@]}" "${@:1:1}"; do
    grep -qF "/$name.csproj" tests/quick.slnf || refuse "tests/quick.slnf lacks $name. Add it, or use --full."
  done
else
  builds_all=1
  start step tools eng/test-tools.sh
  tools=$!
fi
if [ -n "$builds_all" ]; then
  run build StreamHouse.slnx true || abort
else
  run build tests/quick.slnf false || abort
fi
make_bare_path

if [ $# = 0 ] && [[ $tier = quick || $tier = full ]]; then
  start_suites quick StreamHouse.Tests StreamHouse.IntegrationTests
  start_suites quick StreamHouse.Raft.Tests "${small[@]}" StreamHouse.Simulation
fi
if [ -n "$builds_all" ]; then
  start prepare_programs
  programs=$!
  if [ "$tier" != quick ]; then
    wait "$tools" || abort
    [ $# -gt 0 ] || run step lint eng/lint.sh || abort
  fi
  wait $programs || abort
fi
finish_suites

if [ $# -gt 0 ]; then
  steps+=("$results/$tier/$1")
  start suite "$tier" "$@"
  suite_jobs+=($!)
elif [ "$tier" != quick ]; then
  [ "$tier" = long ] || tier=full-only
  start_suites "$tier" "${small[@]}" StreamHouse.MySql.Tests StreamHouse.Simulation
  # Aspire's orchestrator picks a port seconds before it listens, and ends silently if another suite took it. The simulation opens no ports.
  start_suites "$tier" StreamHouse.Tests StreamHouse.Raft.Tests StreamHouse.Races StreamHouse.IntegrationTests StreamHouse.Aspire.Tests
fi
finish_suites

printf '%5d s  in all\n' $SECONDS
$report summary "${steps[@]}"
