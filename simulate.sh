#!/usr/bin/env bash
# Runs simulations; see docs/internals/simulation.md. The exit status is 0 only if all of them passed.
set -euo pipefail
cd "$(dirname "$0")"
project=tests/StreamHouse.Simulation
program=artifacts/simulation/StreamHouse.Simulation
case $(uname -sm) in
  "Linux x86_64") runtime=linux-x64 ;;
  "Linux aarch64") runtime=linux-arm64 ;;
  *) runtime= ;;
esac
stamp=artifacts/simulation.built
mkdir -p artifacts
# Two builds at the same time would overwrite each other's files. build.sh has the same lock.
exec 9>artifacts/.lock
flock 9
state=$(eng/stamp.sh state src proto eng/kafka-codec "$project" tests/Shared tests/Directory.Build.props)
if ! eng/stamp.sh check "$stamp" "$state"; then
  rm -f "$stamp"
  if [ -n "$runtime" ]; then
    # Compile ahead of time. Otherwise each run compiles for its first seconds.
    # The symbols are those of build.sh, so that both use the same compiled libraries.
    eng/dotnet.sh publish "$project" --nologo --verbosity quiet --configuration Release --runtime "$runtime" --self-contained false \
      --output "${program%/*}" -p:PublishReadyToRun=true -p:DebugType=embedded -p:RunAnalyzers=false >&2
  else
    eng/dotnet.sh build "$project" --nologo --verbosity quiet --configuration Release --output "${program%/*}" -p:RunAnalyzers=false >&2
  fi
  eng/stamp.sh mark "$stamp" "$state" "$program"
fi
exec 9>&-
export STREAMHOUSE_SIM_COMMIT=${STREAMHOUSE_SIM_COMMIT:-$(git rev-parse --short HEAD 2>/dev/null || echo unknown)}
# The runtime patches code while it runs. With write-xor-execute it would remap pages for each patch, which costs 5 %.
export DOTNET_EnableWriteXorExecute=${DOTNET_EnableWriteXorExecute:-0}
[ $# -gt 0 ] || set -- --seeds 1..200
exec "$program" simulate "$@"
