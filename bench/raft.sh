#!/usr/bin/env bash
# Measures StreamHouse.Raft.Hosting beside etcd and DotNext.Net.Cluster. Called by bench.sh. Needs Debian's etcd-server, and not the server.
#   bench/raft.sh ROUNDS
set -euo pipefail
. bench/lib.sh

project=bench/StreamHouse.Raft.Benchmarks
command -v etcd >/dev/null || { echo "etcd is missing:  sudo apt-get install --no-install-recommends etcd-server" >&2; exit 1; }
# Both libraries are compiled ahead of time, like the server. Otherwise the first election of a process would measure the compiler.
dotnet publish "$project" --configuration Release --use-current-runtime --self-contained false --output artifacts/raft-bench --nologo \
  --verbosity quiet -p:PublishReadyToRun=true -p:RunAnalyzers=false >&2
"artifacts/raft-bench/StreamHouse.Raft.Benchmarks" "$1"
cat <<T

Machine: $(processor_name), $(nproc) cores; load average over the run: $(cut -d' ' -f1-3 /proc/loadavg)
Versions: $(etcd --version | head -1), .NET $(runtime_version)
Commit: $(git rev-parse --short HEAD 2>/dev/null || echo unknown); $1 rounds: median (minimum to maximum)
T
