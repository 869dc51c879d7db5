# The rows of bench/quorum.sh that measure the goals of docs/reference/performance.md. Sourced.
# shellcheck shell=bash disable=SC2154,SC2046 # bench/quorum.sh sets the variables. Lists of ports are split on purpose.

crowd=${BENCH_NODES:-12}

# kload VERB TOPIC SETTING...
kload() { "$work/kload" "$1" "$(kafka_port node-1)" "${@:2}" partitions=6 replicas=3; }

# write_and_read NAME SETTING...
write_and_read() {
  note "write_$1" "$(kload produce "$@" | field recordsPerSecond)"
  note "read_$1" "$(kload fetch "$@" | field recordsPerSecond)"
  ctl topic delete "$1" &>/dev/null
}

measure_java() {
  local rate
  for rate in 10000 50000; do note "p99_$rate" "$(kload produce "steady-$rate-$1" rate=$rate records=$((8 * rate)) | field p99)"; done
  write_and_read small records=3000000
  write_and_read large records=800000 size=1024 batch=262144
}

measure_dotnet() { keep dotnet quorum < <(run node-1 produce bench --rate 50000 --count 1000000 --warm-up 500000 --batch-records 10000); }
measure_txn() { note txn "$(probe transact bench "$(kafka_port node-1)" 300 | field milliseconds)"; }
measure_topics() { note topics "$(probe topics together "$(kafka_port node-1)" 1000 | field milliseconds)"; }

# note_outage NAME: waits until the cluster is whole again, and notes what the probe has seen since the last call.
note_outage() {
  local answer
  epochs bench >/dev/null
  sleep 2
  echo >&"${PROBE[1]}"
  read -r answer <&"${PROBE[0]}"
  note "$1_failed" "$(field failedSeconds <<<"$answer")"
  note "$1_longest" "$(field longest <<<"$answer")"
}

# Each fault hits each node once. A freeze outlasts the node's session.
measure_available() {
  local name
  coproc PROBE { exec python3 -B bench/quorum/probe.py available bench $(kafka_ports); }
  pids["probe"]=$PROBE_PID
  note_outage warm
  for name in "${nodes[@]}"; do
    kill -TERM "${pids[$name]}"
    restart_node "$name"
    note_outage restart
    kill -KILL "${pids[$name]}"
    restart_node "$name"
    note_outage kill
    kill -STOP "${pids[$name]}"
    sleep 12
    kill -CONT "${pids[$name]}"
    note_outage freeze
  done
  crash probe
}

measure_crowd() {
  local name began before
  for name in $(seq -f node-%g 4 "$crowd"); do
    nodes+=("$name")
    [ -z "${pids[$name]:-}" ] || continue
    choose_ports "$name" "kafka-$name"
    start_node "$name"
    ready "$name"
  done
  began=$(milliseconds)
  create_topic crowd "$many"
  note crowd_formed $((($(milliseconds) - began) / 1000))
  sleep $((5 * seconds))
  before=$(node_seconds)
  sleep "$seconds"
  note crowd_idle "$(awk -v a="$before" -v b="$(node_seconds)" -v s="$seconds" 'BEGIN { print 100 * (b - a) / s }')"
  for name in "${nodes[@]}"; do note crowd_memory "$(server_pid=${pids[$name]} peak_mib)"; done
  note crowd_failover "$(probe leaders crowd "${pids[node-$crowd]}" $(kafka_ports | tac) | field milliseconds)"
}

table_goals() {
  local fault
  for fault in restart kill freeze; do
    echo "| a $fault: the longest call, s | $(summary ${fault}_longest %.2f) | | | |"
    echo "| a $fault: the time in which calls fail, s | $(summary ${fault}_failed %.2f) | | | |"
  done
  cat <<T
| write 100 B in batches of 16 KiB, records/s | $(summary write_small) | | | |
| read them, records/s | $(summary read_small) | | | |
| write 1 KiB in batches of 256 KiB, records/s | $(summary write_large) | | | |
| read them, records/s | $(summary read_large) | | | |
| 10,000 records/s as Java sends them, p99 in ms | $(summary p99_10000 %.1f) | | | < 5 |
| 50,000 records/s as Java sends them, p99 in ms | $(summary p99_50000 %.1f) | | | |
| .NET at 50,000 records/s, p50 in ms | $(summary dotnet_quorum_p50 %.1f) | | | < 5 |
| .NET at 50,000 records/s, p99 in ms | $(summary dotnet_quorum_p99 %.1f) | | | ≤ 10 |
| a transaction of version 2 over four partitions, p50 in ms | $(summary txn %.1f) | | | |
| 1,000 topics in one request, ms | $(summary topics) | | | |
| $crowd nodes have $many new partitions in sync, s | $(summary crowd_formed) | | | |
| all of them at rest, % of a core | $(summary crowd_idle) | | | |
| the peak memory of each, MiB | $(summary crowd_memory) | | | |
| all partitions have leaders after one is killed, ms | $(summary crowd_failover) | | | |
T
}
