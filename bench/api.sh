# Compares clients of an API server with clients of the agent behind it, over a real PostgreSQL and a real S3 server on this machine.
# Sourced by bench.sh. BENCH_ROWS=steady measures only the latency at 50,000 records/s.

prepare_api() {
  start_stores
  start agent --set Mode=Distributed --create-bucket
  ready agent
  start api --set Mode=Distributed --set Role=Api
  ready api
  artifacts/streamctl topic create bench --partitions 4 -a "$(address agent grpc)" >/dev/null
}

# The measurements whose table also shows the difference of each pair.
paired=(durable sequenced steady arrival busy)
[ "${BENCH_ROWS:-}" != steady ] || paired=(steady)

round_api() {
  local server i producers name value
  # The order changes, because the machine is seldom equally busy.
  for server in $([ $(($1 % 2)) = 0 ] && echo agent api || echo api agent); do
    keep steady "$server" < <(run "$server" produce bench --count 250000 --warm-up 50000 --rate 50000 --acks leader)
    [ "${BENCH_ROWS:-}" != steady ] || continue
    keep durable "$server" < <(run "$server" produce bench --count 350 --warm-up 50 --one-at-a-time)
    keep sequenced "$server" < <(run "$server" produce bench --count 3000 --warm-up 500 --one-at-a-time --acks leader)
    keep million "$server" < <(run "$server" produce bench --count 1000000 --batch-records 10000 --latency)

    producers=()
    for i in $(seq 10); do
      run "$server" produce bench --count 100000 --batch-records 10000 --latency >"$work/producer-$i.json" &
      producers+=($!)
    done
    wait "${producers[@]}"
    for i in $(seq 10); do keep ten "$server" <"$work/producer-$i.json"; done

    # The records are written to the agent, and read from either.
    run agent produce bench --count 200 --rate 50 >/dev/null &
    keep arrival "$server" < <(run "$server" consume bench --from-end --count 120)
    wait $!
    run agent produce bench --count 2000 --rate 500 >/dev/null &
    keep busy "$server" < <(run "$server" consume bench --from-end --count 1200)
    wait $!
  done
  for name in "${paired[@]}"; do
    for value in p50 p95 p99; do note "${name}_hop_$value" "$(difference "${name}_api_$value" "${name}_agent_$value")"; done
  done
}

# latencies NAME SERVER: prints p50, p95 and p99.
latencies() { echo "$(summary "$1_$2_p50" %.2f) | $(summary "$1_$2_p95" %.2f) | $(summary "$1_$2_p99" %.2f)"; }

table_api() {
  local name server
  declare -A what=(
    [durable]="one record at a time, acks=all" [sequenced]="one record at a time, acks=leader" [steady]="50,000 records/s, acks=leader"
    [million]="1,000,000 records at once, acks=all" [ten]="100,000 records at once from each of 10 producers, acks=all"
    [arrival]="50 records/s, from the producer to a consumer" [busy]="500 records/s, from the producer to a consumer"
  )
  heading "latency in ms" through p50 p95 p99
  for name in durable sequenced steady million ten arrival busy; do
    for server in agent api; do echo "| ${what[$name]} | $server | $(latencies "$name" "$server") |"; done
    [[ " ${paired[*]} " != *" $name "* ]] || echo "| | difference | $(latencies "$name" hop) |"
  done
  cat <<T

| records/s of 100 B, acks=all | agent | API server | target |
| --- | --- | --- | --- |
| one producer | $(summary million_agent) | $(summary million_api) | ≥ 300,000 |
T
}
