# Functions for the parts of bench.sh that keep one fleet for all rounds. Sourced.

# Starts PostgreSQL and an S3 server. They stop when the script ends.
start_stores() {
  eng/test-tools.sh
  unset pids
  . bench/fleet/stores.sh
  trap 'stop_all; rm -rf "$work"' EXIT
}

# run SERVER ARGUMENT...: prints the result of one run of streamctl bench.
run() {
  local server=$1
  shift
  timeout -s INT 30 artifacts/streamctl bench "$@" -a "$(address "$server" grpc)" --output json 2>/dev/null
}

# keep NAME SERVER: notes a result with its latencies.
keep() {
  local out value
  out=$(cat)
  for value in p50 p95 p99; do note "$1_$2_$value" "$(field $value <<<"$out")"; done
  note "$1_$2" "$(field recordsPerSecond <<<"$out")"
}
