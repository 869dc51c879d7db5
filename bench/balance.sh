# shellcheck shell=bash disable=SC2154
# Measures how fast hot partitions are found, what that costs, and how three agents even out a skewed load. Sourced by bench.sh. Needs kcat.
# BENCH_ROWS chooses among: cost skew. The rounds repeat only the cost. The skew runs once, at a low rate, and takes about 17 minutes.
# BENCH_HASTE divides the times of the skew, to try the benchmark: with 10 it takes two minutes.
. bench/together.sh
. eng/free-port.sh

rows=${BENCH_ROWS:-cost skew} haste=${BENCH_HASTE:-1}

prepare_balance() {
  [[ $rows != *skew* ]] || measure_skew
  [[ $rows == *cost* ]] || return 0

  # The server measures and samples 15 times as often as by default, so that short pairs include that work.
  together_start off --set Balance:ReportInterval=0s
  together_start on --set Balance:ReportInterval=2s --set Balance:HotBytesPerSecond=1 --set Balance:HotAfter=0s
  together_pair load_native warm-up
  together_pair load_kafka warm-up
}

round_balance() { [[ $rows != *cost* ]] || together_round load_native load_kafka; }

# start_timed NAME SETTING...: starts a server with the default times, divided by the haste.
start_timed() {
  AGENT_ID=$1 "$programs/streamhouse" --data-dir "$work/$1" --grpc-port 0 --http-port 0 --kafka-port 0 --log-level warning \
    --set "Balance:ReportInterval=$((30000 / haste))ms" --set "Balance:HotAfter=$((60000 / haste))ms" --set Balance:HotBytesPerSecond=30000 \
    --set "Balance:RelieveAfter=$((180000 / haste))ms" --set "Balance:StayFor=$((600000 / haste))ms" "${@:2}" >"$work/$1.log" 2>&1 &
  pids+=($!)
}

measure_skew() {
  local durability n name ports first=${#pids[@]} clients=() pid
  od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$work/secret"
  start_timed local-1
  for durability in object quorum; do
    ports=("$(free_port)" "$(free_port)" "$(free_port)")
    for n in 1 2 3; do
      start_timed "$durability-$n" --set Mode=Cluster --set "Peers:SecretPath=$work/secret" --set "Peers:Port=${ports[n - 1]}" \
        --set "Cluster:Seeds=127.0.0.1:${ports[0]},127.0.0.1:${ports[1]},127.0.0.1:${ports[2]}"
    done
  done
  for name in local-1 {object,quorum}-{1,2,3}; do
    for _ in $(seq 1200); do [ -s "$work/$name/endpoints.json" ] || sleep 0.1; done
    [ -s "$work/$name/endpoints.json" ] || { cat "$work/$name.log" >&2; exit 1; }
  done
  for durability in local object quorum; do
    python3 bench/balance/skew.py $durability "$haste" "$work/$durability"-?/endpoints.json >"$work/$durability.row" &
    clients+=($!) pids+=($!)
  done
  for pid in "${clients[@]}"; do wait "$pid"; done
  for pid in "${pids[@]:first}"; do kill "$pid" 2>/dev/null || true; done
  for pid in "${pids[@]:first}"; do wait "$pid" || true; done
  pids=("${pids[@]:0:first}")
}

table_balance() {
  if [[ $rows == *skew* ]]; then
    [ "$haste" = 1 ] || printf 'All times of the servers are divided by %s.\n\n' "$haste"
    echo "| durability | hot after, s | busiest agent over the mean, off | with balance=load | within 20 % after, s | moves | later moves |"
    echo "| --- | --- | --- | --- | --- | --- | --- |"
    cat "$work"/{local,object,quorum}.row
    echo
  fi
  [[ $rows == *cost* ]] || return 0
  echo "| processor time of the server, s | no loads measured | loads and keys, every 2 s | ratio of each pair |"
  echo "| --- | --- | --- | --- |"
  together_row load_native "$together_records records of the .NET client"
  together_row load_kafka "$together_records records of kcat"
}
