# shellcheck shell=bash
# Functions that start and kill the nodes of a Raft cluster on loopback. The demo and docs/use/consistency.md source this file.
# shellcheck source=demo/servers.sh
. demo/servers.sh

# With the job control of an interactive shell, setsid would fork, and the process ids would be wrong.
set +m

# The ports stay the same, so that the clients find the nodes again after all have been killed.
declare -A peer_port kafka_port
for name in node-1 node-2 node-3 node-4; do
  peer_port[$name]=$(free_port)
  kafka_port[$name]=$(free_port)
done
seeds=127.0.0.1:${peer_port[node-1]},127.0.0.1:${peer_port[node-2]},127.0.0.1:${peer_port[node-3]}
(umask 077; od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$folder/secret")

# node NAME ARGUMENT...: starts one of node-1 to node-4, each in a zone of its own.
node() {
  rm -f "$folder/$1.json"
  AGENT_ID=$1 setsid artifacts/streamhouse --set Mode=Cluster --set "Cluster:Seeds=$seeds" --set "Peers:SecretPath=$folder/secret" \
    --set "Peers:Port=${peer_port[$1]}" --data-dir "$folder/$1" --kafka-port "${kafka_port[$1]}" --grpc-port 0 --http-port 0 \
    --set "EndpointsFile=$folder/$1.json" --set "Cluster:Zone=zone-${1#node-}" "${@:2}" >>"$folder/$1.log" 2>&1 &
  pids[$1]=$!
}
crash() {
  local name
  for name in "$@"; do kill -9 "${pids[$name]}"; done
  for name in "$@"; do wait "${pids[$name]}" 2>/dev/null || true; done
}
ctl() { artifacts/streamctl "${@:2}" -a "$(address "$1" grpc)"; }

# leader_of NODE PARTITION: asks a node until a quorum partition has a leader and all its replicas in sync. Prints that leader.
leader_of() {
  local url
  url="$(address "$1" http)/v1/cluster/replicas?topic=${2%/*}&partition=${2#*/}"
  for _ in $(seq 300); do
    curl -sS "$url" | jq -r '.partitions[0] | select(.state == "active" and (.underReplicated | not)) | .leader' | grep . && return
    sleep 0.2
  done
  echo "$2 has no leader, or lacks a replica." >&2
  return 1
}
