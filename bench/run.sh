#!/usr/bin/env bash
# Builds the server, measures a part in rounds, and prints its table. Called by bench.sh.
#   bench/run.sh ROUNDS PART
set -euo pipefail
rounds=$1 part=$2

./build.sh
. bench/lib.sh
# shellcheck source=/dev/null
. "bench/$part.sh"
"prepare_$part"
for round in $(seq "$rounds"); do
  echo "round $round of $rounds" >&2
  "round_$part" "$round"
done

disk=$(dd if=/dev/zero of="$work/dd" bs=1M count=1000 conv=fdatasync 2>&1 | tail -1 | sed 's/.*, //'); rm -f "$work/dd"
memory=$(awk '/MemTotal/ { printf "%.0f GiB", $2 / 1048576 }' /proc/meminfo)
peers="$(nats-server --version 2>/dev/null || echo "no nats-server")"
commit=$(git rev-parse --short HEAD 2>/dev/null || echo unknown)
cat <<T
Machine: $(processor_name), $(nproc) cores, $memory; sequential write through the page cache with fdatasync $disk
Load average over the run: $(cut -d' ' -f1-3 /proc/loadavg), of which one client and the server make about 2
Versions: $(artifacts/streamhouse --version), .NET $(runtime_version), $peers
Commit: $commit; clients on the same machine; 100-byte records unless said otherwise; $rounds rounds: median (minimum to maximum)
T
echo
"table_$part"
