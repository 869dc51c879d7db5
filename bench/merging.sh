# Compares an agent that merges small objects with one that does not, over a real PostgreSQL and a real S3 server on this machine.
# Sourced by bench.sh.

backlog=6000000
# The store and the records a second. The local store shares the processors with the servers. The slow one takes as long for a PUT as Amazon S3.
loads=(local-10000 local-100000 slow-50000)

prepare_merging() {
  start_stores
  start on --set Mode=Distributed --set Cluster:AgentGroup=on --create-bucket
  ready on
  start off --set Mode=Distributed --set Cluster:AgentGroup=off --set Merging:Enabled=false
  # API servers have no records in memory. They read everything from objects.
  start on-reader --set Mode=Distributed --set Cluster:AgentGroup=on --set Role=Api
  start off-reader --set Mode=Distributed --set Cluster:AgentGroup=off --set Role=Api
  ready off on-reader off-reader
  # The rounds read this backlog. It is ten times the readers' cache. Reading it four times lets the runtime finish optimizing.
  local server
  for server in on off; do
    artifacts/streamctl topic create "$server-backlog" --partitions 4 -a "$(address "$server" grpc)" >/dev/null
    for _ in 1 2 3; do run "$server" produce "$server-backlog" --count $((backlog / 3)) --rate 100000 >/dev/null; done
    for _ in 1 2 3 4; do run "$server-reader" consume "$server-backlog" --count "$backlog" >/dev/null; done
  done

  # These servers upload rarely, so the runtime would go on optimizing through all rounds. Their precompiled code stays.
  start_proxy slow-store
  local -x DOTNET_TieredCompilation=0
  start on-slow --set Mode=Distributed --set Cluster:AgentGroup=on-slow
  start off-slow --set Mode=Distributed --set Cluster:AgentGroup=off-slow --set Merging:Enabled=false
  ready on-slow off-slow
  for server in on off on-slow off-slow; do
    artifacts/streamctl topic create "$server" --partitions 4 -a "$(address "$server" grpc)" >/dev/null
  done
}

# counter NAME [SERVER]: prints the sum of a metric of an agent that merges.
counter() { metric "$(address "${2:-on}" http)" "$1"; }

rows() { psql "$DATABASE_URL" -Atc "SELECT count(*) / 4 FROM segments s JOIN topics t ON t.id = s.topic_id AND t.name = '$1-backlog'"; }

round_merging() {
  local side server load rate name
  for side in $([ $(($1 % 2)) = 0 ] && echo on off || echo off on); do
    for load in "${loads[@]}"; do
      server=$side rate=${load#*-}
      [ "${load%-*}" = local ] || server=$side-slow
      keep "$load" "$side" < <(run "$server" produce "$server" --count $((7 * rate)) --warm-up "$rate" --rate "$rate")
      sleep 1 # until the last merge has ended
    done
    note "read_$side" "$(run "$side-reader" consume "$side-backlog" --count "$backlog" | field recordsPerSecond)"
  done
  for load in "${loads[@]}"; do
    for name in p50 p99; do note "${load}_ratio_$name" "$(ratio "${load}_on_$name" "${load}_off_$name")"; done
  done
  note read_ratio "$(ratio read_on read_off)"
}

table_merging() {
  local load name
  heading "4 partitions" merging "no merging" "ratio of each pair"
  for load in "${loads[@]}"; do
    for name in p50 p99; do
      echo "| ${load%-*} store, produce ${load#*-} records/s, $name, ms | $(summary "${load}_on_$name" %.1f) | $(summary "${load}_off_$name" %.1f)" \
        "| $(summary "${load}_ratio_$name" %.2f) |"
    done
  done
  cat <<T
| catch up on $backlog records, records/s | $(summary read_on) | $(summary read_off) | $(summary read_ratio %.2f) |
| manifest rows of these per partition | $(rows on) | $(rows off) | |

Uploads: $(counter upload_duration_seconds_count) PUTs of $(counter upload_bytes_total) bytes.
Merging: $(counter merge_puts_total) PUTs of $(counter merge_bytes_total) bytes, and $(counter merge_gets_total) GETs.
Merging on the slow store: $(counter merge_puts_total on-slow) PUTs.
T
}
