# shellcheck shell=bash disable=SC2154
# Work queues beside JetStream and RabbitMQ. Sourced by bench.sh. bench/README.md has the rows, which BENCH_ROWS chooses.
# Needs Debian's nats-server, libnats-dev, rabbitmq-server and librabbitmq-dev. BENCH_PEERS= leaves the peers out.

read -ra rows <<<"${BENCH_ROWS:-batches single wake order scheduled}"
read -ra rivals <<<"${BENCH_PEERS-nats rabbit}"
queues=0

prepare_queues() {
  local name
  for name in kload qload; do build_load "$name"; done
  [ ${#rivals[@]} = 0 ] || gcc -O2 bench/peers/queues.c -o "$work/peer" -lnats -lrabbitmq -lpthread
  unset DATABASE_URL STREAMHOUSE_BUCKET
  trap 'crash "${!pids[@]}"; cleanup' EXIT
  choose_ports nats rabbit erlang epmd node-{1,2,3}
  for name in "${rivals[@]}"; do "start_$name"; done
  start_alone ours
  if [[ ${rows[*]} = *cluster* ]]; then
    for name in node-{1,2,3}; do start_node "$name"; done
    ready node-{1,2,3}
  fi
  if [[ ${rows[*]} = *fleet* ]]; then
    start_stores
    for name in agent-{1,2,3}; do start "$name" --set Mode=Distributed --create-bucket; done
    ready agent-{1,2,3}
    unset DATABASE_URL STREAMHOUSE_BUCKET
  fi
  round_queues 0
  for name in "${!results[@]}"; do unset "results[$name]"; done
}

start_alone() { start "$1" --data-dir "$work/$1"; ready "$1"; }

start_nats() {
  spawn nats nats-server -js -sd "$work/nats" -a 127.0.0.1 -p "${ports[nats]}"
  await "${pids[nats]}" "$work/nats.log" grep -q 'Server is ready' "$work/nats.log"
}

# Its idle schedulers do not spin, which would count as processor time. With RABBITMQ_ALLOW_INPUT, the script becomes the server's process.
start_rabbit() {
  local home=$work/rabbit
  mkdir "$home"
  spawn epmd epmd -address 127.0.0.1 -port "${ports[epmd]}"
  spawn rabbit env HOME="$home" ERL_EPMD_PORT="${ports[epmd]}" RABBITMQ_NODENAME=bench@localhost RABBITMQ_MNESIA_BASE="$home" RABBITMQ_LOGS=- \
    RABBITMQ_LOG_BASE="$home" RABBITMQ_ENABLED_PLUGINS_FILE="$home/plugins" RABBITMQ_NODE_IP_ADDRESS=127.0.0.1 \
    RABBITMQ_NODE_PORT="${ports[rabbit]}" RABBITMQ_DIST_PORT="${ports[erlang]}" RABBITMQ_ALLOW_INPUT=1 \
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-noinput +sbwt none +sbwtdcpu none +sbwtdio none -kernel inet_dist_use_interface {127,0,0,1}' \
    /usr/lib/rabbitmq/bin/rabbitmq-server
  await "${pids[rabbit]}" "$work/rabbit.log" grep -q 'Server startup complete' "$work/rabbit.log"
}

# load PROGRAM COMMAND SETTING...: runs kload or qload on the present queue of $server.
load() { "$work/$1" "$2" "$(address "$server" kafka | sed 's/.*://')" "q$queues" "${@:3}"; }
ask() { curl -fsS -X "$1" "$(address "$server" http)/v1/topics/q$queues$2" "${@:3}"; }
create_queue() { ask PUT "/queues/q$queues" --json "{\"settings\":{${1:-}}}" >/dev/null; }
end_queue() { ask DELETE "" >/dev/null; queues=$((queues + 1)); }

# drain ROW SERVER RECORDS COMMAND...: notes the records per second, and per second of the server's processor time.
drain() {
  local before result
  before=$(server_pid=${pids[$2]} processor_seconds)
  result=$("${@:4}")
  note "$1_$2" "$(field recordsPerSecond <<<"$result")"
  note "$1_$2_cpu" "$(server_pid=${pids[$2]} processor_seconds | awk -v before="$before" -v records="$3" '{ print records / ($1 - before) }')"
  echo "  $1, $2: $(last "$1_$2")/s, $(last "$1_$2_cpu") per processor second, at $SECONDS s" >&2
}

# our_turn ROW WORKERS TAKE RECORDS: the last records stay, because a worker without new ones waits before its accept is confirmed.
our_turn() {
  local result
  result=$(load kload produce "records=$4" partitions=6 replicas=-1)
  note "$1_write" "$(field recordsPerSecond <<<"$result")"
  create_queue
  drain "$1" "$server" $(($4 * 9 / 10)) load qload work "records=$(($4 * 9 / 10))" "workers=$2" "take=$3"
  note "$1_of_write" "$(ratio "$1_$server" "$1_write")"
  end_queue
}

# beside_peers ROW WORKERS TAKE OUR_RECORDS THEIR_RECORDS
beside_peers() {
  local name
  ((turn % 2)) || our_turn "$@"
  for name in "${rivals[@]}"; do
    "$work/peer" "$name" "${ports[$name]}" "$5"
    drain "$1" "$name" $(($5 * 9 / 10)) "$work/peer" "$name" "${ports[$name]}" $(($5 * 9 / 10)) "$2" "$3"
    "$work/peer" "$name" "${ports[$name]}" 0
  done
  ((turn % 2 == 0)) || our_turn "$@"
}

row_batches() { beside_peers batches 8 500 3000000 60000; }
row_single() { beside_peers single 64 1 40000 15000; }
row_cluster() { server=node-1 our_turn cluster 64 1 15000; }
row_fleet() { server=agent-1 our_turn fleet 64 1 15000; }

row_wake() {
  local result name
  load qload fill records=0 >/dev/null
  create_queue
  result=$(load qload wake records=300)
  for name in fetch take commit; do note "$name" "$(field $name <<<"$result")"; done
  note wake "$(jq '.take / (.fetch + .commit)' <<<"$result")"
  end_queue
}

in_order() {
  load qload fill records=300000 partitions=6 keys=1000 >/dev/null
  create_queue '"streamhouse.order":"key","streamhouse.retry.backoff.ms":"100"'
  drain "order$1" ours 250000 load qload work records=250000 "fails=$1"
  end_queue
}
all_succeed() { in_order 0; }
one_fails() { in_order 1; }
row_order() {
  in_turn "$turn" all_succeed one_fails
  note order "$(ratio order1_ours order0_ours)"
}

row_scheduled() {
  ((turn > 0)) || return 0
  local server=timed due before began result
  start_alone timed
  due=$(($(milliseconds) + 15000))
  load qload fill records=1000000 "due=$due" spread=600000 >/dev/null
  create_queue '"streamhouse.delay.max.ms":"3600000"'
  ask POST "/queues/q$queues/receive?wait=0s" >/dev/null
  stop timed
  began=$(milliseconds)
  start_alone timed
  before=$(milliseconds)
  ask POST "/queues/q$queues/receive?wait=0s" >/dev/null
  note loading $(($(milliseconds) - before))
  note restart $(($(milliseconds) - began))
  note state $(($(metric "$(address timed http)" queue_state_bytes) >> 20))
  note resident "$(server_pid=${pids[timed]} resident_mib)"
  result=$(load qload work records=5000 due=1)
  note late "$(field late <<<"$result")"
  crash timed
  rm -rf "$work/timed"
}

round_queues() {
  local turn=$1 server=ours row
  for row in "${rows[@]}"; do "row_$row"; done
}

line_beside() { echo "| $1 | $(summary "$2_ours$3") | $(summary "$2_nats$3") | $(summary "$2_rabbit$3") |"; }
line() { echo "| $1 | $(summary "$2" "$3") | ${4:-} |"; }

table_queues() {
  heading what StreamHouse JetStream RabbitMQ
  line_beside "takes of 500, records/s" batches ""
  line_beside "the same per processor second" batches _cpu
  line_beside "64 workers with single records, records/s" single ""
  line_beside "the same per processor second" single _cpu
  echo
  heading what StreamHouse target
  line "takes of 500, as a share of the write's rate" batches_of_write %.2f 0.5
  line "single records on three nodes, records/s" cluster_node-1 %.0f 2000
  line "single records in a fleet, records/s" fleet_agent-1 %.0f 2000
  line "from an append to a waiting take, ms" take %.2f
  line "the same as a share of a fetch plus a commit" wake %.2f 1
  line "key order, records/s" order0_ours %.0f
  line "the share of that with one failing key" order %.2f 0.9
  line "1,000,000 scheduled records: their state, MiB" state %.0f 64
  line "the server's resident memory with them, MiB" resident %.0f
  line "the first take after a restart, ms" loading %.0f 2000
  line "the same with the server's start, ms" restart %.0f
  line "their lateness, p99 in ms" late %.0f 1000
}
