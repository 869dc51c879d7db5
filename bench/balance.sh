# shellcheck shell=bash disable=SC2154
# Measures how fast hot partitions are found, what that costs, and how three agents even out a skewed load. Sourced by bench.sh. Needs kcat.
# BENCH_ROWS chooses among: cost skew. The rounds repeat only the cost. The skew runs once, at a low rate, and takes about 17 minutes.
# BENCH_HASTE divides the times of the skew, to try the benchmark: with 10 it takes two minutes.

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

# The servers have the default times, divided by the haste.
measure_skew() {
  local durability name nodes=({object,quorum}-{1,2,3})
  local settings=(--log-level warning --set Balance:HotBytesPerSecond=30000
    --set "Balance:ReportInterval=$((30000 / haste))ms" --set "Balance:HotAfter=$((60000 / haste))ms"
    --set "Balance:RelieveAfter=$((180000 / haste))ms" --set "Balance:StayFor=$((600000 / haste))ms")
  choose_ports "${nodes[@]}"
  start local-1 --data-dir "$work/local-1" "${settings[@]}"
  for name in "${nodes[@]}"; do start_node "$name" "${settings[@]}"; done
  ready local-1 "${nodes[@]}"
  for durability in local object quorum; do
    python3 bench/balance/skew.py $durability "$haste" "$work/$durability"-?.json >"$work/$durability.row" &
    pids["$durability"]=$!
  done
  for durability in local object quorum; do wait "${pids[$durability]}"; unset "pids[$durability]"; done
  stop local-1 "${nodes[@]}"
}

table_balance() {
  if [[ $rows == *skew* ]]; then
    [ "$haste" = 1 ] || printf 'All times of the servers are divided by %s.\n\n' "$haste"
    heading durability "hot after, s" "busiest agent over the mean, off" "with balance=load" "within 20 % after, s" moves "later moves"
    cat "$work"/{local,object,quorum}.row
    echo
  fi
  [[ $rows == *cost* ]] || return 0
  heading "processor time of the server, s" "no loads measured" "loads and keys, every 2 s" "ratio of each pair"
  together_row load_native "$together_records records of the .NET client"
  together_row load_kafka "$together_records records of kcat"
}
