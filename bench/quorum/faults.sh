# The rows of bench/quorum.sh that move leaders and replicas, or check that none moves. Sourced.
# shellcheck shell=bash disable=SC2154,SC2046 # bench/quorum.sh sets the variables. Lists of ports are split on purpose.

kills=${BENCH_KILLS:-200} calm_seconds=${BENCH_CALM_SECONDS:-600} many=${BENCH_PARTITIONS:-10000}

measure_transfer() {
  local target
  target=$(ctl partition replicas single --output json | jq -r '.[0] | ([.replicas[].agent] - [.leader])[0]')
  note transfer "$(probe pause single $(kafka_ports) -- artifacts/streamctl partition move single/0 --to "$target" -a "$(address node-1 grpc)" |
    field milliseconds)"
}

# Every election gives its partition a new epoch. A short retention keeps the disk from filling.
measure_calm() {
  local rate before
  create_topic calm 6
  ctl topic alter calm --config retention.ms=10000 >/dev/null
  # New nodes are slow, so only the last three runs count.
  rate=$(($(for _ in $(seq 8); do full_load calm; done | tail -3 | percentile 50) * 8 / 10))
  echo "calm offers $rate records a second" >&2
  before=$(epochs calm)
  "$performance" -P -b "$(brokers)" -t calm -c $((rate * calm_seconds)) -r "$rate" -s 100 -a -1 -X linger.ms=5 2>&1 | tail -1 >&2
  note calm $(($(epochs calm) - before))
}

restart_node() {
  wait "${pids[$1]}" 2>/dev/null || true
  start_node "$1"
  ready "$1"
}

metadata_leader() { curl -fsS "$(address node-1 http)/v1/cluster/nodes" | jq -r .leader; }

# kill_leader ROW
kill_leader() {
  local out name servers=() answer
  epochs single >/dev/null
  for name in "${nodes[@]}"; do servers+=("${ports[kafka-$name]}=${pids[$name]}"); done
  echo >&"${CLIENT[1]}"
  read -r answer <&"${CLIENT[0]}"
  # The shell reports a killed job at its next chance, which "jobs" gives it here.
  {
    out=$(probe kill single "${servers[@]}" 2>&3)
    echo >&"${CLIENT[1]}"
    read -r answer <&"${CLIENT[0]}"
    jobs >/dev/null
  } 3>&2 2>/dev/null
  note "$1" "$(field milliseconds <<<"$out")"
  note resumed "$(field longest <<<"$answer")"
  for name in "${nodes[@]}"; do
    [ "${pids[$name]}" != "$(field pid <<<"$out")" ] || restart_node "$name"
  done
}

# One producer of librdkafka lives through all kills.
measure_kills() {
  local name leader
  coproc CLIENT { exec "$work/client" longest "$(brokers)" single 2>/dev/null; }
  pids["client"]=$CLIENT_PID
  leader=$(metadata_leader)
  for name in "${nodes[@]}"; do [ "$name" = "$leader" ] || break; done
  ctl partition move single/0 --to "$name" >/dev/null
  for _ in $(seq "$kills"); do kill_leader elected; done
  crash client

  # Each of JetStream's elections takes seconds, so it gets fewer kills.
  for _ in $(seq $((1 + kills / 100))); do
    start_jetstream
    note jetstream_resumed "$(jetstream 1 100 "${pids[nats-1]}" "${pids[nats-2]}" "${pids[nats-3]}" | field resumed)"
  done
}

# The killed node leads both the partition and the metadata.
measure_both() {
  local leader name servers
  for _ in $(seq "${BENCH_KILLS:-50}"); do
    epochs single >/dev/null
    leader=$(metadata_leader) servers=()
    ctl partition move single/0 --to "$leader" >/dev/null
    for name in "${nodes[@]}"; do servers+=("${ports[kafka-$name]}=${pids[$name]}"); done
    note both_elected "$(probe kill single "${servers[@]}" | field milliseconds)"
    restart_node "$leader"
  done
}

# The wait lets the runtime finish its compiling.
measure_many() {
  local before began
  create_topic many "$many"
  sleep $((10 * seconds))
  for _ in 1 2 3; do
    before=$(node_seconds)
    sleep "$seconds"
    note many_idle "$(awk -v a="$before" -v b="$(node_seconds)" -v s="$seconds" 'BEGIN { print 100 * (b - a) / s / 3 }')"
  done
  note many_failover "$(probe leaders many "${pids[node-3]}" $(kafka_ports | tac) | field milliseconds)"
  began=$(milliseconds)
  restart_node node-3
  epochs many >/dev/null
  note many_restart $(($(milliseconds) - began))
  ctl topic delete many --timeout 2m >/dev/null
}

# The time includes the start of streamctl and the removal of the old replica, so the new one votes earlier.
measure_replica() {
  local began
  create_topic long 1
  full_load long $((5 * records)) >/dev/null
  start_node node-4
  ready node-4
  began=$(milliseconds)
  ctl partition reassign long/0 --to node-1,node-2,node-4 >/dev/null
  note replica $(($(milliseconds) - began))
}
