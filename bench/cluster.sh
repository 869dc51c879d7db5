# Measures three nodes of a Raft cluster in turn with three members of etcd and a fleet of three agents. Sourced by bench.sh.
# Needs Debian's etcd-server, nghttp2-client and gcc. BENCH_SECONDS is the time of each measurement.
# shellcheck shell=bash disable=SC2154 # bench/lib.sh sets $work and $pids.

nodes=(node-1 node-2 node-3) seconds=${BENCH_SECONDS:-3}

# The starts are measured before the peers run, and the idle leader before the rounds, which leave work behind.
prepare_cluster() {
  hash etcd h2load gcc || { echo "Install it:  sudo apt-get install --no-install-recommends etcd-server nghttp2-client gcc" >&2; exit 1; }
  build_load kload
  start_stores
  choose_ports "${nodes[@]}"
  local n
  for _ in $(seq "$rounds"); do measure_new_cluster; done

  start_cluster
  # The groups spread over the nodes in the first seconds.
  sleep 10
  run_commits 30 >/dev/null
  sleep 30
  for _ in $(seq "$rounds"); do measure_idle; done
  start_etcd
  for n in 1 2 3; do
    start "agent-$n" --set Mode=Distributed --create-bucket
    ready "agent-$n"
  done
  artifacts/streamctl topic create bench --partitions 6 -a "$(address agent-1 grpc)" >/dev/null
  for n in "$leader" agent-1; do run_produce "$n" >/dev/null; done
}

# Sets $leader, and $ready_after in ms.
start_cluster() {
  local name began
  began=$(milliseconds)
  for name in "${nodes[@]}"; do DATABASE_URL='' STREAMHOUSE_BUCKET='' start_node "$name"; done
  ready "${nodes[@]}"
  ready_after=$(($(milliseconds) - began))
  ctl topic create bench --partitions 6 --durability object >/dev/null
  leader=$(ctl node list --output json | jq -r .leader)
}

measure_new_cluster() {
  local name
  start_cluster
  note ready "$ready_after"
  sleep "$seconds"
  for name in "${nodes[@]}"; do
    note "memory_$([ "$name" = "$leader" ] && echo leader || echo follower)" "$(server_pid=${pids[$name]} resident_mib)"
  done
  note memory_own "$(awk '/^Pss:/ { print $2 / 1024 }' "/proc/${pids[$leader]}/smaps_rollup")"
  measure_kill "$leader"
  for name in "${nodes[@]}"; do
    [ "$name" = "$leader" ] || crash "$name"
    rm -r "${work:?}/$name"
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

# Notes the time from the kill of the metadata's leader until a new client has written to all partitions.
measure_kill() {
  local survivor began
  survivor=$([ "$1" = node-1 ] && echo node-2 || echo node-1)
  began=$(milliseconds)
  crash "$1"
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
