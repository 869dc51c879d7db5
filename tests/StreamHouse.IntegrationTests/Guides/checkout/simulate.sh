#!/usr/bin/env bash
# Replaces simulate.sh: checks the arguments with the real program, but runs one seed of one scenario. SeedTests run the others.
set -euo pipefail
cd "$(dirname "$0")"
arguments=()
while [ $# -gt 0 ]; do
  case $1 in
    --seeds) arguments+=("$1" "${2%%..*}"); shift ;;
    --minutes) shift ;;
    *) arguments+=("$1") ;;
  esac
  shift
done
[ ${#arguments[@]} -gt 0 ] || arguments=(--seeds 1)
[[ " ${arguments[*]} " = *' --scenario '* ]] || arguments+=(--scenario 'local transactions')
# Several examples become the same run, and a run is deterministic.
run="${STREAMHOUSE_SIM_SEED:-} ${arguments[*]}"
! grep -qsxF -- "$run" simulations.txt || exit 0
echo "$run" >>simulations.txt
# A simulation gains from optimizing early, unlike the servers of this suite.
export DOTNET_TC_CallCountThreshold=0x200
code=0
repository/artifacts/simulation/StreamHouse.Simulation simulate "${arguments[@]}" || code=$?
# With a rule broken on purpose, the simulation finds an error.
[[ " ${arguments[*]} " = *' --break '* && $code = 1 ]] || exit $code
