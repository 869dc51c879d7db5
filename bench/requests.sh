# Measures what a fleet adds to a request: an API server and an agent beside one server, and the cost in each part. Sourced by bench.sh. Needs gcc.
# shellcheck shell=bash disable=SC2154 # bench/lib.sh sets the variables.

cost_seconds=8

prepare_requests() {
  build_load kload
  start single --data-dir "$work/single"
  start_stores
  # Without a limit, the local S3 server would get many times the PUTs that Amazon S3 can take in a row.
  start agent --set Mode=Distributed --create-bucket --set Kafka:Leaders=Api --set ObjectUploads:PerSecondMax=15
  ready single agent
  start api --set Mode=Distributed --set Role=Api --set Kafka:Leaders=Api
  ready api
  for server in single api; do artifacts/streamctl topic create bench --partitions 6 -a "$(address $server grpc)" >/dev/null; done
  round_requests 0
  # shellcheck disable=SC2034 # bench/lib.sh reads it.
  results=()
}

steady() { keep steady "$1" < <(run "$1" produce bench --count 500000 --warm-up 250000 --rate 50000 --acks leader); }
steady_single() { steady single; }
steady_api() { steady api; }

# tree_seconds PID: the processor time of a process and of its children.
tree_seconds() {
  local pid
  for pid in "$1" $(pgrep -P "$1"); do server_pid=$pid processor_seconds; done | awk '{ sum += $1 } END { print sum }'
}

appended() { metric "$(address agent http)" append_records_total; }

sample_costs() {
  local pid
  for pid in "${pids[api]}" "${pids[agent]}" "$(head -1 "$work"/postgres/*/postmaster.pid)"; do tree_seconds "$pid"; done
  metric "$(address agent http)" upload_duration_seconds_count
  printf '\n%s\n%s\n' "$(appended)" "$EPOCHREALTIME"
}

# Each request has one record and waits for the bucket.
round_requests() {
  local before
  in_turn "$1" steady_single steady_api
  note added "$(difference steady_api_p99 steady_single_p99)"
  before=$(appended)
  "$work/kload" produce "$(address api kafka | sed 's/.*://')" "cost-$1" records=10000000 batch=1 producers=100 partitions=6 &
  pids["load"]=$!
  # kload first tries its producers one by one.
  until (($(appended) > before + 5000)); do
    kill -0 "${pids[load]}"
    sleep 0.5
  done
  before=$(sample_costs)
  sleep $cost_seconds
  note_lines cost_ < <(paste <(echo "$before") <(sample_costs) | awk '{ used[NR] = $2 - $1 } END {
    uploads = used[4]; requests = used[5]; seconds = used[6]
    print "api", 1e6 * used[1] / requests; print "agent", 1e6 * used[2] / requests; print "postgres", 1e3 * used[3] / uploads
    print "puts", uploads / seconds; print "rate", requests / seconds }')
  crash load
}

table_requests() {
  heading "" result target
  cat <<T
| one server, 50,000 records/s with acks=leader, p99 in ms | $(summary steady_single_p99 %.1f) | |
| an API server and an agent, the same | $(summary steady_api_p99 %.1f) | |
| the difference | $(summary added %.1f) | < 5 |
| requests/s with acks=all through the API server | $(summary cost_rate) | |
| processor time of the API server for each, µs | $(summary cost_api) | |
| processor time of the agent for each, µs | $(summary cost_agent) | |
| uploads/s | $(summary cost_puts %.1f) | |
| processor time of PostgreSQL for each upload, ms | $(summary cost_postgres %.1f) | |
T
}
