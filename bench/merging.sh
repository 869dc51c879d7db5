# Compares an agent that merges small objects with one that does not, over a real PostgreSQL and a real S3 server on this machine.
# Sourced by bench.sh.

. bench/fleet/lib.sh

backlog=3000000 rates=(10000 50000 100000)

prepare_merging() {
  start_stores
  start on --set Mode=Distributed --set Cluster:AgentGroup=on --create-bucket
  ready on
  start off --set Mode=Distributed --set Cluster:AgentGroup=off --set Merging:Enabled=false
  # API servers have no records in memory. They read everything from objects.
  start on-reader --set Mode=Distributed --set Cluster:AgentGroup=on --set Role=Api
  start off-reader --set Mode=Distributed --set Cluster:AgentGroup=off --set Role=Api
  ready off on-reader off-reader
  # The rounds read this backlog. It is five times the readers' cache. The runtime optimizes the servers' code meanwhile: that takes a
  # reader about 15 s of processor time, five times as much as reading the backlog once.
  local server
  for server in on off; do
    artifacts/streamctl topic create "$server-backlog" --partitions 4 -a "$(address "$server" grpc)" >/dev/null
    for _ in 1 2 3; do run "$server" produce "$server-backlog" --count $((backlog / 3)) --rate 100000 >/dev/null; done
    for _ in $(seq 8); do run "$server-reader" consume "$server-backlog" --count "$backlog" >/dev/null; done
  done
}

# counter NAME: prints the sum of a metric of the agent that merges.
counter() { curl -s "$(address on http)/metrics" | awk -v name="streamhouse_$1" 'index($1, name) == 1 { sum += $NF } END { printf "%.0f", sum }'; }

rows() { psql "$DATABASE_URL" -Atc "SELECT count(*) / 4 FROM segments s JOIN topics t ON t.id = s.topic_id AND t.name = '$1-backlog'"; }

round_merging() {
  local server rate name
  for server in $([ $(($1 % 2)) = 0 ] && echo on off || echo off on); do
    artifacts/streamctl topic create "$server-$1" --partitions 4 -a "$(address "$server" grpc)" >/dev/null
    for rate in "${rates[@]}"; do
      keep "produce$rate" "$server" < <(run "$server" produce "$server-$1" --count $((6 * rate)) --warm-up "$rate" --rate "$rate")
    done
    note "read_$server" "$(run "$server-reader" consume "$server-backlog" --count "$backlog" | field recordsPerSecond)"
  done
  for rate in "${rates[@]}"; do
    for name in p50 p99; do note "ratio${rate}_$name" "$(ratio "produce${rate}_on_$name" "produce${rate}_off_$name")"; done
  done
  note read_ratio "$(ratio read_on read_off)"
}

table_merging() {
  local rate name
  echo "| 4 partitions | merging | no merging | ratio of each pair |"
  echo "| --- | --- | --- | --- |"
  for rate in "${rates[@]}"; do
    for name in p50 p99; do
      echo "| produce $rate records/s, $name, ms | $(summary "produce${rate}_on_$name" %.1f) | $(summary "produce${rate}_off_$name" %.1f)" \
        "| $(summary "ratio${rate}_$name" %.2f) |"
    done
  done
  cat <<T
| catch up on $backlog records, records/s | $(summary read_on) | $(summary read_off) | $(summary read_ratio %.2f) |
| manifest rows of these per partition | $(rows on) | $(rows off) | |

Uploads: $(counter upload_duration_seconds_count) PUTs of $(counter upload_bytes_total) bytes.
Merging: $(counter merge_puts_total) PUTs of $(counter merge_bytes_total) bytes, and $(counter merge_gets_total) GETs.
T
}
