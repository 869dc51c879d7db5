# Measures three nodes of a Raft cluster in turn with three members of etcd and a fleet of three agents. Sourced by bench.sh.
# Needs Debian's etcd-server, nghttp2-client and gcc. BENCH_SECONDS is the time of each measurement.
# shellcheck shell=bash disable=SC2154 # bench.sh and demo/servers.sh set $work, $folder and $pids.

# shellcheck source=/dev/null
. bench/fleet/lib.sh

nodes=(node-1 node-2 node-3) seconds=${BENCH_SECONDS:-3}
declare -A ports

# The starts are measured before the peers run, and the idle leader before the rounds, which leave work behind.
prepare_cluster() {
  hash etcd h2load gcc || { echo "Install it:  sudo apt-get install --no-install-recommends etcd-server nghttp2-client gcc" >&2; exit 1; }
  gcc -O2 bench/kafka/connections.c -o "$work/connections"
  start_stores
  local n
  for n in 1 2 3; do ports[node-$n]=$(free_port) ports[etcd-$n]=$(free_port) ports[etcd-client-$n]=$(free_port); done
  od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$folder/secret"
  for _ in $(seq "$rounds"); do measure_new_cluster; done

  start_cluster
  # The groups spread over the nodes in the first seconds.
  sleep 10
  run_commits 30 >/dev/null
  sleep 30
  for _ in $(seq "$rounds"); do measure_idle; done
  start_peers
  for n in "$leader" agent-1; do run_produce "$n" >/dev/null; done
}

start_peers() {
  local n members=
  for n in 1 2 3; do members+=,etcd-$n=http://127.0.0.1:${ports[etcd-$n]}; done
  for n in 1 2 3; do
    etcd --name "etcd-$n" --data-dir "$folder/etcd-$n" --initial-cluster "${members#,}" \
      --listen-peer-urls "http://127.0.0.1:${ports[etcd-$n]}" --initial-advertise-peer-urls "http://127.0.0.1:${ports[etcd-$n]}" \
      --listen-client-urls "$(etcd_url $n)" --advertise-client-urls "$(etcd_url $n)" >>"$folder/etcd.log" 2>&1 &
    pids["etcd-$n"]=$!
    start "agent-$n" --set Mode=Distributed --create-bucket
    ready "agent-$n"
  done
  artifacts/streamctl topic create bench --partitions 6 -a "$(address agent-1 grpc)" >/dev/null

  # A gRPC frame with a PutRequest: the key is "k", and the value has 8 bytes.
  printf '\0\0\0\0\015\012\001k\022\01012345678' >"$work/put"
}

etcd_url() { echo "http://127.0.0.1:${ports[etcd-client-$1]}"; }
etcd_status() { curl -fsS "$(etcd_url "$1")/v3/maintenance/status" --data '{}' | jq -r "$2"; }
milliseconds() { echo $(($(date +%s%N) / 1000000)); }

start_node() {
  start "$1" --set Mode=Cluster --set "Peers:SecretPath=$folder/secret" --set "Peers:Port=${ports[$1]}" --data-dir "$folder/$1" \
    --set "Cluster:Seeds=127.0.0.1:${ports[node-1]},127.0.0.1:${ports[node-2]},127.0.0.1:${ports[node-3]}"
}

# Sets $leader, and $ready_after in ms.
start_cluster() {
  local name began
  began=$(milliseconds)
  for name in "${nodes[@]}"; do DATABASE_URL='' STREAMHOUSE_BUCKET='' start_node "$name"; done
  ready "${nodes[@]}"
  ready_after=$(($(milliseconds) - began))
  artifacts/streamctl topic create bench --partitions 6 -a "$(address node-1 grpc)" >/dev/null
  leader=$(artifacts/streamctl node list -a "$(address node-1 grpc)" --output json | jq -r .leader)
}

measure_new_cluster() {
  local name
  start_cluster
  note ready "$ready_after"
  sleep "$seconds"
  for name in "${nodes[@]}"; do
    note "memory_$([ "$name" = "$leader" ] && echo leader || echo follower)" "$(awk '/VmRSS/ { print $2 / 1024 }' "/proc/${pids[$name]}/status")"
  done
  note memory_own "$(awk '/^Pss:/ { print $2 / 1024 }' "/proc/${pids[$leader]}/smaps_rollup")"
  measure_kill "$leader"
  for name in "${nodes[@]}"; do
    kill -9 "${pids[$name]}" 2>/dev/null || true
    wait "${pids[$name]}" 2>/dev/null || true
    unset "pids[$name]"
    rm -r "${folder:?}/$name"
  done
}

measure_idle() {
  local before pid=${pids[$leader]}
  before=$(server_pid=$pid processor_seconds)
  sleep "$seconds"
  note idle "$(awk -v a="$before" -v b="$(server_pid=$pid processor_seconds)" -v s="$seconds" 'BEGIN { print 100 * (b - a) / s }')"
}

round_cluster() {
  local system
  for system in $([ $(($1 % 2)) = 0 ] && echo commits puts "$leader" agent-1 || echo puts commits agent-1 "$leader"); do
    case $system in
      commits) note commits "$(run_commits "$seconds")" ;;
      puts) measure_puts ;;
      *) note "${system%-*}" "$(run_produce "$system")" ;;
    esac
  done
  note commits_times "$(ratio commits puts)"
  note produce_times "$(ratio node agent)"
}

run_produce() { run "$1" produce bench --count 1000000 --batch-records 10000 | field recordsPerSecond; }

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

# Notes the time from the kill of the metadata's leader until a new client has written to all partitions.
measure_kill() {
  local survivor began
  survivor=$([ "$1" = node-1 ] && echo node-2 || echo node-1)
  began=$(milliseconds)
  kill -9 "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true
  artifacts/streamctl bench produce bench --count 6 --batch-records 1 --partition={0..5} -a "$(address "$survivor" grpc)" --output json >/dev/null
  note resumed $(($(milliseconds) - began))
}

table_cluster() {
  cat <<T
| | cluster | peer | times the peer | target |
| --- | --- | --- | --- | --- |
| offset commits a second, beside etcd's puts | $(summary commits) | $(summary puts) | $(summary commits_times %.2f) | ≥ 0.5 |
| records a second, beside the fleet | $(summary node) | $(summary agent) | $(summary produce_times %.2f) | ≥ 1 |
| writes resume after a kill of the leader, ms | $(summary resumed) | | | ≤ 2,000 |
| three new nodes are ready, ms | $(summary ready) | | | ≤ 3,000 |
| idle leader, % of a core | $(summary idle %.1f) | | | < 2 |
| idle leader, resident MiB | $(summary memory_leader) | | | < 150 |
| the same with its share of the shared pages only (PSS) | $(summary memory_own) | | | |
| idle follower, resident MiB | $(summary memory_follower) | | | < 150 |
T
}
