# Compares appends by reference with forwarding (docs/internals/decisions/0013-appends-by-reference.md), on a store as slow as a distant one.
# Sourced by bench.sh.
# Each of three zones has an agent, an API server and a producer. Each producer writes to all partitions in turn.
# BENCH_SECONDS is the time of each measurement, BENCH_RATE the records a second of each producer, BENCH_SIZE their bytes, BENCH_PARTITIONS the
# partitions of the topic.

seconds=${BENCH_SECONDS:-12} rate=${BENCH_RATE:-50} size=${BENCH_SIZE:-4000} partitions=${BENCH_PARTITIONS:-12}
warm_up=4
zones=(a b c)

# The two ways are two agent groups, which run for all rounds.
prepare_zones() {
  local way zone
  start_stores

  # Optimizing the code of twelve servers in the background would fill a small machine for minutes. So the precompiled code stays.
  export DOTNET_TieredCompilation=0
  start_proxy slow-store
  for way in forward reference; do
    for zone in "${zones[@]}"; do
      local settings=(--set Mode=Distributed --create-bucket --set "Cluster:AgentGroup=$way" --set "Cluster:Zone=$zone")
      start "$way-agent-$zone" "${settings[@]}"
      ready "$way-agent-$zone"
      start "$way-api-$zone" "${settings[@]}" --set Role=Api --set "Cluster:AppendsByReference=$([ $way = reference ] && echo true || echo false)"
      ready "$way-api-$zone"
    done
    artifacts/streamctl topic create "$way" --partitions "$partitions" -a "$(address "$way-api-a" grpc)" >/dev/null

    # The runtime compiles the code of appends meanwhile.
    produce_zones "$way" 6
    await_zones
  done
}

# produce_zones WAY SECONDS: starts the producers.
produce_zones() {
  local zone
  for zone in "${zones[@]}"; do
    artifacts/streamctl bench produce "$1" -a "$(address "$1-api-$zone" grpc)" --size "$size" --rate "$rate" --count $((rate * $2)) \
      --warm-up $((rate * warm_up)) --output json >"$work/$zone.json" 2>"$work/$zone.log" &
    pids[producer-$zone]=$!
  done
}

await_zones() {
  local zone
  for zone in "${zones[@]}"; do
    wait "${pids[producer-$zone]}" || { tail -3 "$work/$zone.log" >&2; exit 1; }
    unset "pids[producer-$zone]"
  done
}

# count_zones WAY: prints the time, and these sums of all servers: appended bytes, bytes across zones, PUTs, GETs, commits and manifest rows.
count_zones() {
  local zone role
  for zone in "${zones[@]}"; do
    for role in agent api; do curl -fsS "$(address "$1-$role-$zone" http)/metrics"; done
  done | awk -v now="$(date +%s.%N)" '
    /^streamhouse_append_bytes_total/ { bytes += $NF }
    /^streamhouse_cross_zone_bytes_total.*"forward"/ { crossed += $NF }
    /^streamhouse_object_store_duration_seconds_count.*"put"/ { puts += $NF }
    /^streamhouse_object_store_duration_seconds_count.*"read"/ { gets += $NF }
    /^streamhouse_commit_duration_seconds_count/ { commits += $NF }
    /^streamhouse_commit_slices_total/ { rows += $NF }
    END { printf "%s %.0f %.0f %.0f %.0f %.0f %.0f\n", now, bytes, crossed, puts, gets, commits, rows }'
}

round_zones() {
  local way ways=(forward reference) before after
  (($1 % 2)) || ways=(reference forward)
  for way in "${ways[@]}"; do
    produce_zones "$way" $((warm_up + seconds))
    sleep "$warm_up"
    before=$(count_zones "$way")
    sleep "$seconds"
    after=$(count_zones "$way")
    await_zones

    # The prices are $5 for a million PUTs, $0.40 for a million GETs and $0.02 for a GB across zones.
    awk '{
      time = $8 - $1; bytes = $9 - $2; crossed = $10 - $3; puts = $11 - $4; gets = $12 - $5; month = 30 * 86400 / time
      print "load", bytes / time / 1e6; print "crossed", 100 * crossed / bytes; print "puts", puts / time; print "gets", gets / time
      print "commits", ($13 - $6) / time; print "rows", ($14 - $7) / time
      print "requests", month * (5 * puts + 0.4 * gets) / 1e6; print "traffic", month * 0.02 * crossed / 1e9 }' <<<"$before $after" >"$work/figures"
    jq -rs 'map(.latencyMs) | "p50 \(map(.p50) | add / length)", "p99 \(map(.p99) | add / length)"' "$work"/[abc].json >>"$work/figures"
    note_lines "${way}_" <"$work/figures"
  done
}

# row_zones TITLE FIGURE [FORMAT]
row_zones() { echo "| $1 | $(summary "forward_$2" "${3:-}") | $(summary "reference_$2" "${3:-}") |"; }

table_zones() {
  heading "3 zones, $partitions partitions, $((3 * rate)) records/s of $size bytes" forwarding "by reference"
  row_zones "appended, MB/s" load %.2f
  row_zones "bytes across zones, %" crossed %.1f
  row_zones "p50, ms, mean of the producers" p50
  row_zones "p99, ms, mean of the producers" p99
  row_zones "PUTs/s" puts %.1f
  row_zones "GETs/s, of merging" gets %.1f
  row_zones "commits/s" commits %.1f
  row_zones "manifest rows/s" rows
  row_zones 'requests, $/month' requests
  row_zones 'traffic, $/month' traffic
}
