# Measures how many bytes of a partition the server compacts in a second of processor time. Sourced by bench.sh.

compaction_sizes=(200 1024)
compaction_bytes=${COMPACTION_BYTES:-100000000}

prepare_compaction() {
  start_server "$work/compaction" --set Compaction:Interval=50ms --set Compaction:BytesPerSecondMax=2147483647 --set LocalUploads:FlushInterval=200ms
  compaction_http=$(endpoint http "$work/compaction")
  local size
  for size in "${compaction_sizes[@]}"; do
    # Lines of a key with 16 bytes, a colon, and a value. With this number of random keys, half of the records stay.
    awk -v size="$size" -v count=$((compaction_bytes / size)) 'BEGIN {
      srand(1); value = sprintf("%*s", size - 16, ""); gsub(/ /, "v", value)
      for (i = 0; i < count; i++) printf "key-%012d:%s\n", rand() * count * 0.63, value }' >"$work/records-$size"
    # The runtime optimizes the code during this pass.
    compact_once "warm-$size" "$size" >/dev/null
  done
}

compaction_counter() { metric "$compaction_http" "$1"; }

# compact_once TOPIC SIZE: prints the megabytes for each processor second, and the share of the records that were removed.
compact_once() {
  local count=$((compaction_bytes / $2)) bytes passes removed began
  "$programs/streamctl" topic create "$1" --partitions 1 >/dev/null
  bytes=$(compaction_counter append_bytes_total)
  "$programs/streamctl" produce "$1" --key-separator : <"$work/records-$2" >/dev/null 2>&1
  bytes=$(($(compaction_counter append_bytes_total) - bytes))
  until [ "$(compaction_counter tail_size_bytes)" = 0 ]; do sleep 0.1; done
  passes=$(compaction_counter compaction_passes_total) removed=$(compaction_counter compaction_records_total) began=$(processor_seconds)
  "$programs/streamctl" topic alter "$1" --config cleanup.policy=compact --config segment.ms=1 >/dev/null
  until [ "$(compaction_counter compaction_passes_total)" != "$passes" ]; do
    [ "$(compaction_counter compaction_failures_total)" = 0 ] || { cat "$work/server.log" >&2; exit 1; }
    sleep 0.2
  done
  awk -v bytes="$bytes" -v began="$began" -v ended="$(processor_seconds)" -v count="$count" \
    -v removed=$(($(compaction_counter compaction_records_total) - removed)) \
    'BEGIN { print bytes / 1e6 / (ended > began ? ended - began : 0.01), 100 * removed / count }'
  "$programs/streamctl" topic delete "$1" >/dev/null
  # The collector would wait for five minutes, and the rounds would fill the disk.
  find "$work/compaction/objects" -name '*.seg' -delete
}

round_compaction() {
  local size result
  for size in "${compaction_sizes[@]}"; do
    result=$(compact_once "compacted-$1-$size" "$size")
    note "compaction_$size" "${result% *}"; note "compaction_removed_$size" "${result#* }"
  done
}

table_compaction() {
  local size
  heading "one partition of $((compaction_bytes / 1000000)) MB, not compressed" "MB compacted per processor second" "records removed, %"
  for size in "${compaction_sizes[@]}"; do
    echo "| records of $size bytes | $(summary "compaction_$size") | $(summary "compaction_removed_$size") |"
  done
}
