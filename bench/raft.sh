# Measures StreamHouse.Raft.Hosting beside etcd and DotNext.Net.Cluster. Sourced by bench.sh. Needs Debian's etcd-server, and not the server.

measure_raft() {
  local project=bench/StreamHouse.Raft.Benchmarks
  command -v etcd >/dev/null || { echo "etcd is missing:  sudo apt-get install --no-install-recommends etcd-server" >&2; exit 1; }
  # Both libraries are compiled ahead of time, like the server. Otherwise the first election of a process would measure the compiler.
  dotnet publish "$project" --configuration Release --use-current-runtime --self-contained false --output artifacts/raft-bench --nologo \
    --verbosity quiet -p:PublishReadyToRun=true -p:RunAnalyzers=false >&2
  "artifacts/raft-bench/StreamHouse.Raft.Benchmarks" "$1"
  cat <<T

Machine: $(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -1), $(nproc) cores; load average over the run: $(cut -d' ' -f1-3 /proc/loadavg)
Versions: $(etcd --version | head -1), .NET $(dotnet --list-runtimes | awk '/NETCore.App/ { v = $2 } END { print v }')
Commit: $(git rev-parse --short HEAD 2>/dev/null || echo unknown); $1 rounds: median (minimum to maximum)
T
}
