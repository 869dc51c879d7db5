# Measures how many bytes of a partition the server compacts in a second of processor time, and how its cost grows with the keys.
# Sourced by bench.sh.

compaction_sizes=(200 1024)
compaction_keys=(1000000 10000000)
compaction_bytes=${COMPACTION_BYTES:-100000000}

prepare_compaction() {
  start_server "$work/compaction" --set Compaction:Interval=50ms --set Compaction:BytesPerSecondMax=2147483647 --set LocalUploads:FlushInterval=200ms
  compaction_http=$(endpoint http "$work/compaction")
  local size keys
  for size in "${compaction_sizes[@]}"; do
    # Lines of a key with 16 bytes, a colon, and a value. With this number of random keys, half of the records stay.
    awk -v size="$size" -v count=$((compaction_bytes / size)) 'BEGIN {
      srand(1); value = sprintf("%*s", size - 16, ""); gsub(/ /, "v", value)
      for (i = 0; i < count; i++) printf "key-%012d:%s\n", rand() * count * 0.63, value }' >"$work/records-$size"
    # The runtime optimizes the code during this pass.
    compact_once "warm-$size" "$size" >/dev/null
  done
  for keys in "${compaction_keys[@]}"; do
    # Each key once, and then half as many updates. Each update removes one record.
    awk -v keys="$keys" 'BEGIN { srand(1); for (i = 0; i < keys * 1.5; i++) printf "key-%012d:%034d\n", i < keys ? i : rand() * keys, i }' \
      >"$work/keys-$keys"
  done
  compact_keys warm-keys "${compaction_keys[0]}" >/dev/null
}

compaction_counter() { metric "$compaction_http" "$1"; }

# fill_partition TOPIC FILE: creates the topic, and waits until the file's records are in objects.
fill_partition() {
  "$programs/streamctl" topic create "$1" --partitions 1 >/dev/null
  "$programs/streamctl" produce "$1" --key-separator : <"$2" >/dev/null 2>&1
  until [ "$(compaction_counter tail_size_bytes)" = 0 ]; do sleep 0.1; done
}

# compact_partition TOPIC [REMOVED]: turns compaction on. Waits until a pass has ended, and that many records are removed.
compact_partition() {
  local passes goal
  passes=$(compaction_counter compaction_passes_total) goal=$(($(compaction_counter compaction_records_total) + ${2:-0}))
  "$programs/streamctl" topic alter "$1" --config cleanup.policy=compact --config segment.ms=1 >/dev/null
  until [ "$(compaction_counter compaction_passes_total)" != "$passes" ] && [ "$(compaction_counter compaction_records_total)" -ge "$goal" ]; do
    [ "$(compaction_counter compaction_failures_total)" = 0 ] || { cat "$work/server.log" >&2; exit 1; }
    sleep 0.2
  done
}

drop_partition() {
  "$programs/streamctl" topic delete "$1" >/dev/null
  # The collector would wait for five minutes, and the rounds would fill the disk.
  find "$work/compaction/objects" -name '*.seg' -delete
}

# compact_once TOPIC SIZE: prints the megabytes for each processor second, and the share of the records that were removed.
compact_once() {
  local count=$((compaction_bytes / $2)) bytes removed began
  bytes=$(compaction_counter append_bytes_total)
  fill_partition "$1" "$work/records-$2"
  bytes=$(($(compaction_counter append_bytes_total) - bytes))
  removed=$(compaction_counter compaction_records_total) began=$(processor_seconds)
  compact_partition "$1"
  awk -v bytes="$bytes" -v began="$began" -v ended="$(processor_seconds)" -v count="$count" \
    -v removed=$(($(compaction_counter compaction_records_total) - removed)) \
    'BEGIN { print bytes / 1e6 / (ended > began ? ended - began : 0.01), 100 * removed / count }'
  drop_partition "$1"
}

# compact_keys TOPIC KEYS: prints lines for note_lines.
compact_keys() {
  local bytes began started
  fill_partition "$1" "$work/keys-$2"
  bytes=$(compaction_counter compaction_read_bytes_total) began=$(processor_seconds) started=$(milliseconds)
  # This resets the peak of the memory.
  echo 5 >"/proc/$server_pid/clear_refs"
  compact_partition "$1" $(($2 / 2))
  awk -v ms=$(($(milliseconds) - started)) -v began="$began" -v ended="$(processor_seconds)" -v peak="$(peak_mib)" \
    -v bytes=$(($(compaction_counter compaction_read_bytes_total) - bytes)) \
    'BEGIN { print "seconds", ms / 1000; print "processor", ended - began; print "read", bytes / 1e6; print "peak", peak }'
  drop_partition "$1"
}

round_compaction() {
  local size keys result
  for size in "${compaction_sizes[@]}"; do
    result=$(compact_once "compacted-$1-$size" "$size")
    note "compaction_$size" "${result% *}"; note "compaction_removed_$size" "${result#* }"
  done
  for keys in "${compaction_keys[@]}"; do
    result=$(compact_keys "keys-$1-$keys" "$keys")
    note_lines "keys_${keys}_" <<<"$result"
  done
}

table_compaction() {
  local size keys
  heading "one partition of $((compaction_bytes / 1000000)) MB, not compressed" "MB compacted per processor second" "records removed, %"
  for size in "${compaction_sizes[@]}"; do
    echo "| records of $size bytes | $(summary "compaction_$size") | $(summary "compaction_removed_$size") |"
  done
  echo
  heading "one partition, with 1.5 records of 50 bytes for each key" seconds "processor seconds" "MB read from objects" "peak memory, MiB"
  for keys in "${compaction_keys[@]}"; do
    echo "| $keys keys | $(summary "keys_${keys}_seconds" %.1f) | $(summary "keys_${keys}_processor" %.2f) | $(summary "keys_${keys}_read")" \
      "| $(summary "keys_${keys}_peak") |"
  done
}
