#!/usr/bin/env bash
# Runs the archive for linux-arm64 under qemu-user: the first stream of docs/use/install.md, a Kafka client, a kill and a clean stop.
#   eng/try-arm64.sh [DIR]     uses the archive in DIR, or packs the Release build that exists
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=eng/harness.sh
. "$root/eng/harness.sh"
# shellcheck source=eng/new-user.sh
. "$root/eng/new-user.sh"
[[ $# = 0 || ($# = 1 && -d $1) ]] || { sed -n '2,3p' "$0" >&2; exit 2; }

fail() { echo "try-arm64.sh: $*" >&2; exit 1; }
system=/usr/aarch64-linux-gnu
{ command -v qemu-aarch64 >/dev/null && [ -e $system/lib/libstdc++.so.6 ]; } || fail "qemu or its libraries are missing. Run eng/test-tools.sh."
libraries=$(CONDA_SUBDIR=linux-aarch64 "$root/eng/packages.sh" "$root/eng/arm64-libraries.yml")
# By default, .NET writes its code through a second mapping of the memory. Debian 12's qemu misses those writes, and runs stale code.
emulator=(qemu-aarch64 -cpu neoverse-n1 -E DOTNET_EnableWriteXorExecute=0 -L "$system" -E "LD_LIBRARY_PATH=$system/lib:$libraries/lib")

server=
finish() { end_processes KILL "$server"; }
make_work finish
[ $# = 1 ] || "$root/pack.sh" --no-build --output "$work" linux-arm64
tar -xzf "${1:-$work}"/streamhouse-*-linux-arm64.tar.gz -C "$work" --strip-components 1
become_new_user "$work"

streamctl() { timeout 600 "${emulator[@]}" "$work/streamctl" "$@" --addr "$(jq -r .grpc data/endpoints.json)" --timeout 5m; }
kafka() { timeout 600 kcat -b "$(jq -r .kafka data/endpoints.json)" -m 120 "$@"; }

start() {
  rm -f data/endpoints.json
  "${emulator[@]}" "$work/streamhouse" --set KafkaPort=0 --set GrpcPort=0 --set HttpPort=0 --set ShutdownTimeout=2m >server.log 2>&1 &
  server=$!
  await 600 "$server" test -s data/endpoints.json || fail "The server did not start: $(cat server.log)"
}

stop() {
  kill "$server"
  wait "$server" || fail "The server did not stop cleanly: $(cat server.log)"
  server=
}

# kcat runs without the emulator, so its checksums come from other code.
check_records() {
  kafka -C -q -e -t orders -X check.crcs=true | sort | cmp - <(sort written.txt) || fail "The records differ $1: $(cat server.log)"
  echo "$SECONDS s: all $(wc -l <written.txt) records are there $1."
}

start
eval "$(block 'The first stream' 2)" >stream.txt
cat stream.txt
{ grep -q hello stream.txt && grep -q world stream.txt; } || fail "The records did not come back."
curl -fsS -o /dev/null -H "Accept: text/html" "$(jq -r .http data/endpoints.json)/" || fail "The console does not respond: $(cat server.log)"

printf 'hello\nworld\n' >written.txt
for codec in none gzip snappy lz4 zstd; do
  seq -f "$codec-%0200g" 2000 | tee -a written.txt | kafka -P -t orders -z $codec
done
check_records "over Kafka's protocol"

end_processes KILL "$server"
start
check_records "after a kill"
stop
start
check_records "after a clean stop"
stop
echo "Everything works as the page says."
