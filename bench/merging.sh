# Compares an agent that merges small objects with one that does not, over a real PostgreSQL and a real S3 server on this machine.
# Sourced by bench.sh.

. bench/fleet/lib.sh

prepare_merging() {
  start_stores
  start on --set Mode=Distributed --set Cluster:AgentGroup=on --create-bucket
  ready on
  start off --set Mode=Distributed --set Cluster:AgentGroup=off --set Merging:Enabled=false
  # API servers have no records in memory. They read everything from objects.
  start on-reader --set Mode=Distributed --set Cluster:AgentGroup=on --set Role=Api
  start off-reader --set Mode=Distributed --set Cluster:AgentGroup=off --set Role=Api
  ready off on-reader off-reader
}

# counter NAME: prints the sum of a metric of the agent that merges.
counter() { curl -s "$(address on http)/metrics" | awk -v name="streamhouse_$1" 'index($1, name) == 1 { sum += $NF } END { printf "%.0f", sum }'; }

round_merging() {
  local server topic
  for server in $([ $(($1 % 2)) = 0 ] && echo on off || echo off on); do
    topic=$server-$1
    artifacts/streamctl topic create "$topic" --partitions 4 -a "$(address "$server" grpc)" >/dev/null
    keep produce "$server" < <(run "$server" produce "$topic" --count 1000000 --warm-up 100000 --rate 100000)
    note "read_$server" "$(run "$server-reader" consume "$topic" --count 1000000 | field recordsPerSecond)"
    note "rows_$server" "$(psql "$DATABASE_URL" -Atc "SELECT count(*) / 4 FROM segments s JOIN topics t ON t.id = s.topic_id AND t.name = '$topic'")"
  done
  note p50_ratio "$(ratio produce_on_p50 produce_off_p50)"
  note p99_ratio "$(ratio produce_on_p99 produce_off_p99)"
  note read_ratio "$(ratio read_on read_off)"
}

table_merging() {
  cat <<T
| 1,000,000 records at 100,000/s in 4 partitions | merging | no merging | ratio |
| --- | --- | --- | --- |
| produce p50, ms | $(summary produce_on_p50 %.1f) | $(summary produce_off_p50 %.1f) | $(summary p50_ratio %.2f) |
| produce p99, ms | $(summary produce_on_p99 %.1f) | $(summary produce_off_p99 %.1f) | $(summary p99_ratio %.2f) |
| catching up, records/s | $(summary read_on) | $(summary read_off) | $(summary read_ratio %.2f) |
| manifest rows per partition | $(summary rows_on) | $(summary rows_off) | |

Uploads: $(counter upload_duration_seconds_count) PUTs of $(counter upload_bytes_total) bytes.
Merging: $(counter merge_puts_total) PUTs of $(counter merge_bytes_total) bytes, and $(counter merge_gets_total) GETs.
T
}
