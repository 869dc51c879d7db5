# Functions that start the nodes of a Raft cluster and the members of etcd, and load both with commits. Sourced.
# shellcheck shell=bash disable=SC2154,SC2034 # bench.sh and demo/servers.sh set $work, $folder and $pids. The parts use $nodes.

nodes=(node-1 node-2 node-3) seconds=${BENCH_SECONDS:-3}
declare -A ports

choose_ports() {
  local n
  for n in 1 2 3; do ports[node-$n]=$(free_port) ports[etcd-$n]=$(free_port) ports[etcd-client-$n]=$(free_port); done
  od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$folder/secret"
}

start_etcd() {
  local n members=
  for n in 1 2 3; do members+=,etcd-$n=http://127.0.0.1:${ports[etcd-$n]}; done
  for n in 1 2 3; do
    etcd --name "etcd-$n" --data-dir "$folder/etcd-$n" --initial-cluster "${members#,}" \
      --listen-peer-urls "http://127.0.0.1:${ports[etcd-$n]}" --initial-advertise-peer-urls "http://127.0.0.1:${ports[etcd-$n]}" \
      --listen-client-urls "$(etcd_url $n)" --advertise-client-urls "$(etcd_url $n)" >>"$folder/etcd.log" 2>&1 &
    pids["etcd-$n"]=$!
  done

  # A gRPC frame with a PutRequest: the key is "k", and the value has 8 bytes.
  printf '\0\0\0\0\015\012\001k\022\01012345678' >"$work/put"
}

etcd_url() { echo "http://127.0.0.1:${ports[etcd-client-$1]}"; }
etcd_status() { curl -fsS "$(etcd_url "$1")/v3/maintenance/status" --data '{}' | jq -r "$2"; }
milliseconds() { echo $(($(date +%s%N) / 1000000)); }

start_node() {
  fixed_kafka_port=${ports[kafka-$1]:-0} start "$1" --set Mode=Cluster --set "Peers:SecretPath=$folder/secret" --set "Peers:Port=${ports[$1]}" --data-dir "$folder/$1" \
    --set "Cluster:Seeds=127.0.0.1:${ports[node-1]},127.0.0.1:${ports[node-2]},127.0.0.1:${ports[node-3]}"
}

# The cluster and etcd both get 256 requests in flight.
run_commits() { "$work/connections" commit "$(address node-1 kafka | sed 's/.*://')" bench 256 "$1" | field commitsPerSecond; }

# h2load does not read the status of gRPC. The revision counts the puts that have succeeded.
measure_puts() {
  local n before
  for n in 1 2 3; do [ "$(etcd_status $n '.leader == .header.member_id')" = false ] || break; done
  before=$(etcd_status "$n" .header.revision)
  h2load -c 4 -m 64 -D "$seconds" -d "$work/put" -H 'content-type: application/grpc' -H 'te: trailers' \
    "$(etcd_url "$n")/etcdserverpb.KV/Put" >/dev/null
  note puts $((($(etcd_status "$n" .header.revision) - before) / seconds))
}
