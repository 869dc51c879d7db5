# Measures quorum topics on three nodes with librdkafka, in turn with three servers of JetStream and three members of etcd. Sourced by bench.sh.
# Needs Debian's nats-server, libnats-dev, etcd-server, nghttp2-client, python3 and gcc. BENCH_ROWS chooses the rows, with spaces between them:
#   in each round, by default   rate (6 partitions, with memory), wide (1,000 partitions), one (one at a time), steady, commits, transfer
#   in each round, on request   java (the requests of Java's client), dotnet, txn
#   once, after the last round  calm (BENCH_CALM_SECONDS at 80 % load, 600), kills (BENCH_KILLS, 200), many (BENCH_PARTITIONS, 10,000), replica
#   also once                   both (50 kills of the metadata's leader), available, topics (1,000 in one request), crowd (BENCH_NODES, 12)
# BENCH_RECORDS is the size of a run at full load (2,000,000), and BENCH_SECONDS the time of the other measurements (3).
# BENCH_RECONNECT_MS sets the client's reconnect.backoff.max.ms.
# shellcheck shell=bash disable=SC2154,SC1091 # bench/lib.sh sets the variables.

. bench/kafka.sh
. bench/quorum/faults.sh
. bench/quorum/goals.sh

nodes=(node-1 node-2 node-3) seconds=${BENCH_SECONDS:-3}
rows=${BENCH_ROWS:-rate wide one steady commits transfer} records=${BENCH_RECORDS:-2000000}

wants() { [[ " $rows " =~ \ ($1)\  ]]; }
kafka_port() { address "$1" kafka | sed 's/.*://'; }
kafka_ports() { for name in "${nodes[@]}"; do kafka_port "$name"; done; }
brokers() { kafka_ports | sed 's/^/127.0.0.1:/' | paste -sd,; }
probe() { python3 -B bench/quorum/probe.py "$@"; }
epochs() { kafka_ports | xargs python3 -B bench/quorum/probe.py whole "$1" | field epochs; }
node_seconds() { for name in "${nodes[@]}"; do server_pid=${pids[$name]} processor_seconds; done | awk '{ sum += $1 } END { print sum }'; }
full_load() { kafka_produce "$(brokers)" "$1" "${2:-$records}" 100; }

# create_topic NAME PARTITIONS
create_topic() {
  ctl topic create "$1" --partitions "$2" --durability quorum --replication-factor 3 --timeout 2m >/dev/null
  epochs "$1" >/dev/null
}

prepare_quorum() {
  local row name
  for row in $rows; do
    [[ $row =~ ^(rate|wide|one|steady|commits|transfer|calm|kills|many|replica|java|dotnet|txn|both|available|topics|crowd)$ ]] ||
      { echo "BENCH_ROWS has the unknown row $row." >&2; exit 2; }
  done
  ! wants 'rate|one|kills|commits' || hash nats-server etcd h2load || { sed -n '2s/^# //p' bench/quorum.sh >&2; exit 1; }
  prepare_kafka
  build_load kload
  unset DATABASE_URL STREAMHOUSE_BUCKET
  trap 'crash "${!pids[@]}"; cleanup' EXIT
  choose_ports {nats,route}-{1,2,3} {node,kafka-node}-{1,2,3,4}
  for name in "${nodes[@]}"; do start_node "$name"; done
  ready "${nodes[@]}"
  create_topic bench 6
  create_topic single 1
  if wants wide; then create_topic wide 1000; fi
  if wants commits; then start_etcd; fi
  if wants 'rate|one|kills'; then
    gcc -O2 bench/peers/jetstream.c -o "$work/jetstream" -lnats
    start_jetstream
  fi

  # The runtime compiles the busy code again during a first round, which does not count.
  measure_round 0
  # shellcheck disable=SC2034 # bench/lib.sh reads it.
  results=()
}

# Starts the servers that do not run, and waits until they take a stream.
start_jetstream() {
  local n routes=
  for n in 1 2 3; do routes+=,nats://127.0.0.1:${ports[route-$n]}; done
  for n in 1 2 3; do
    ! kill -0 "${pids[nats-$n]:-}" 2>/dev/null || continue
    spawn "nats-$n" nats-server -js -sd "$work/nats-$n" -n "n$n" -a 127.0.0.1 -p "${ports[nats-$n]}" --cluster_name bench \
      --cluster "nats://127.0.0.1:${ports[route-$n]}" --routes "${routes#,}"
  done
  for _ in $(seq 30); do
    sleep 1
    if jetstream 1 1 >/dev/null 2>&1; then return; fi
  done
  jetstream 1 1 >/dev/null
}

# jetstream RECORDS ONE_BY_ONE [PID...]
jetstream() { "$work/jetstream" "nats://127.0.0.1:${ports[nats-1]}" "$1" 100 "$2" 3 "${@:3}"; }

round_quorum() {
  local row
  measure_round "$1"
  [ "$1" = "$rounds" ] || return 0
  if wants commits; then crash etcd-{1,2,3}; fi
  if wants wide; then ctl topic delete wide >/dev/null; fi
  for row in calm kills both available many replica topics crowd; do
    if wants $row; then "measure_$row"; fi
  done
}

# The peers come first in every second round.
measure_round() {
  local row
  [ $(($1 % 2)) = 0 ] || measure_peers
  for row in one steady transfer commits txn dotnet java rate wide; do
    if wants $row; then "measure_$row" "$1"; fi
  done
  [ $(($1 % 2)) = 1 ] || measure_peers
  if wants rate; then note rate_times "$(ratio rate jetstream_rate)"; fi
  if wants rate && wants wide; then note wide_times "$(ratio wide rate)"; fi
  if wants one; then note one_times "$(ratio one jetstream_one)"; fi
  if wants commits; then note commits_times "$(ratio commits puts)"; fi
}

measure_peers() {
  local out
  if wants commits; then measure_puts; fi
  wants 'rate|one' || return 0
  out=$(jetstream $((records / 50)) 1000)
  note jetstream_rate "$(field recordsPerSecond <<<"$out")"
  note jetstream_one "$(field p50 <<<"$out")"
}

measure_rate() {
  local before name
  before=$(node_seconds)
  note rate "$(full_load bench)"
  note processor "$(awk -v a="$before" -v b="$(node_seconds)" -v n="$records" 'BEGIN { print 1e6 * (b - a) / n }')"
  note memory "$(for name in "${nodes[@]}"; do server_pid=${pids[$name]} peak_mib; echo; done | sort -n | tail -1)"
}

measure_wide() { note wide "$(full_load wide)"; }
measure_one() { note one "$("$work/client" one "$(brokers)" single 1000 | field p50)"; }
measure_commits() { note commits "$(run_commits "$seconds")"; }

measure_steady() {
  create_topic "steady-$1" 1
  note steady "$("$work/client" steady "$(brokers)" "steady-$1" 10000 "$seconds" | field ackP99)"
}

p50_p99() { echo "$(noted "$1" | percentile 50 %.0f), $(noted "$1" | percentile 99 %.0f)"; }

table_quorum() {
  grep -v '^|[^|]*| not measured' <<T
| | quorum | peer | ratio | target |
| --- | --- | --- | --- | --- |
| records a second, 6 partitions, beside JetStream R3 | $(summary rate) | $(summary jetstream_rate) | $(summary rate_times %.1f) | ≥ 40 times |
| processor time of all nodes for a record, µs | $(summary processor %.2f) | | | |
| peak memory of the largest node so far, MiB | $(summary memory) | | | < 500 |
| records a second, 1,000 partitions, beside 6 | $(summary wide) | | $(summary wide_times %.2f) | ≥ 0.5 times |
| one at a time, p50 in ms, beside JetStream R3 | $(summary one %.2f) | $(summary jetstream_one %.2f) | $(summary one_times %.1f) | ≤ 1.5 times |
| 10,000 records a second, p99 in ms | $(summary steady %.1f) | | | < 5 |
| offset commits a second, beside etcd's puts | $(summary commits) | $(summary puts) | $(summary commits_times %.2f) | ≥ 0.5 times |
| pause of a planned transfer, ms | $(summary transfer) | | | < 50 |
| new epochs in $calm_seconds s at 80 % load | $(summary calm) | | | 0 |
| a new leader acknowledges after each of $kills kills, p50 and p99 in ms | $(p50_p99 elected) | | | < 100, < 150 |
| a new leader acknowledges if the node also led the metadata, ms | $(summary both_elected) | | | < 100 |
| librdkafka's longest wait, p50 and p99 in ms, beside JetStream R3 | $(p50_p99 resumed) | $(summary jetstream_resumed) | | p99 < 1,000 |
| $many idle partitions, % of a core for each node | $(summary many_idle %.1f) | | | < 3 |
| $many partitions have leaders after a kill, ms | $(summary many_failover) | | | ≤ 2,000 |
| $many partitions are in sync after a restart, ms | $(summary many_restart) | | | ≤ 5,000 |
| a whole move to a new node, $((records / 2000)) MB written, ms | $(summary replica) | | | ≤ 2,000 |
$(table_goals)
T
}
