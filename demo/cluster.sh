#!/usr/bin/env bash
# Three nodes of a Raft cluster on loopback, without a database and without a bucket. Called by demo.sh.
set -euo pipefail

keep=
case "$#:${1:-}" in
  0:) ;;
  1:--keep) keep=1 ;;
  *) echo "usage: ./demo.sh cluster [--keep]" >&2; exit 2 ;;
esac

# shellcheck source=demo/servers.sh
. demo/servers.sh
audit=
stop_all() {
  [ -z "$audit" ] || kill "$audit" 2>/dev/null || true
  stop_servers
  rm -rf "$folder"
}
trap stop_all EXIT

# The ports stay the same, so that the clients find the nodes again after all have been killed.
declare -A peer_port kafka_port
for name in node-1 node-2 node-3 node-4; do
  peer_port[$name]=$(free_port)
  kafka_port[$name]=$(free_port)
done
seeds=127.0.0.1:${peer_port[node-1]},127.0.0.1:${peer_port[node-2]},127.0.0.1:${peer_port[node-3]}
brokers=$(printf '127.0.0.1:%s,' "${kafka_port[@]}")
(umask 077; od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$folder/secret")

node() {
  rm -f "$folder/$1.json"
  AGENT_ID=$1 setsid artifacts/streamhouse --set Mode=Cluster --set "Cluster:Seeds=$seeds" --set "Peers:SecretPath=$folder/secret" \
    --set "Peers:Port=${peer_port[$1]}" --data-dir "$folder/$1" --kafka-port "${kafka_port[$1]}" --grpc-port 0 --http-port 0 \
    --set "EndpointsFile=$folder/$1.json" >>"$folder/$1.log" 2>&1 &
  pids[$1]=$!
}
crash() {
  local name
  for name in "$@"; do kill -9 "${pids[$name]}"; done
  for name in "$@"; do wait "${pids[$name]}" 2>/dev/null || true; done
}
ctl() { artifacts/streamctl "${@:2}" -a "$(address "$1" grpc)"; }

say "Starting three nodes of StreamHouse, and nothing else"
node node-1; node node-2; node node-3
ready node-1 node-2 node-3
ctl node-1 topic create orders --partitions 6
ctl node-1 node list

say "Writing with an idempotent Kafka producer from now on"
/usr/bin/python3 demo/load.py audit "${brokers%,}" "$folder/stop" orders=6 &
audit=$!
sleep 2

leader=$(curl -fsS "$(address node-1 http)/v1/cluster/nodes" | jq -r .leader)
say "Killing $leader, which leads the metadata (SIGKILL), and starting it again"
crash "$leader"
sleep 2
node "$leader"
ready "$leader"

say "Killing node-2, deleting its folder, and starting it again"
crash node-2
rm -r "$folder/node-2"
node node-2
ready node-2
ctl node-1 node join node-2 --timeout 60s

say "Adding node-4, and letting node-3 leave"
node node-4
ready node-4
ctl node-1 node leave node-3 --timeout 60s
wait "${pids[node-3]}" || { echo "node-3 did not stop cleanly." >&2; exit 1; }
unset 'pids[node-3]'

say "Killing all nodes at once, and starting them again"
crash node-1 node-2 node-4
node node-1; node node-2; node node-4
ready node-1 node-2 node-4
sleep 2
ctl node-4 node list

say "Reading everything back"
touch "$folder/stop"
wait "$audit"
audit=

if [ -n "$keep" ]; then
  trap - EXIT
  say "The nodes keep running"
  cat <<END
  Kafka      $(address node-1 kafka), $(address node-2 kafka), $(address node-4 kafka)
  streamctl  export STREAMHOUSE_ADDR=$(address node-1 grpc); artifacts/streamctl node list
  console    $(address node-1 http)
  logs       $folder/*.log
  stop       kill ${pids[*]}; rm -r $folder
END
fi
