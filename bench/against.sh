# Measures the server of another checkout in turn with this one, to show what a change costs. Sourced by bench.sh.

prepare_against() {
  "$other/build.sh"
  . bench/kafka.sh
  prepare_kafka
}

round_against() {
  # The side that runs first alternates, because a machine can slow down while it works.
  local sides=(before now)
  [ $(($1 % 2)) = 1 ] || sides=(now before)
  for side in "${sides[@]}"; do measure_side; done
  local name
  for name in "${compared[@]}"; do note "ratio_$name" "$(ratio "now_$name" "before_$name")"; done
}

# Everything that is measured, in the order of the table.
compared=(produce steady_p50 steady_p99 one_p50 tail objects kafka_produce kafka_kib kafka_steady_p99 kafka_one_p50 kafka_tail kafka_objects processor memory idle)

measure_side() {
  programs=$PWD/artifacts
  [ "$side" = now ] || programs=$other/artifacts
  local data=$work/against-$side out fast=(--batch-records 10000 --batch-bytes 1000000 --partition 0)
  start_server "$data"
  "$programs/streamctl" topic create bench --partitions 4 >/dev/null
  "$programs/streamctl" topic create tail --partitions 1 >/dev/null
  "$programs/streamctl" topic create idle --partitions 1 >/dev/null
  "$programs/streamctl" bench produce bench --count 500000 --size 100 "${fast[@]}" --output json >/dev/null 2>&1
  side_note produce recordsPerSecond "$("$programs/streamctl" bench produce bench --count 5000000 --size 100 "${fast[@]}" --output json 2>/dev/null)"
  out=$("$programs/streamctl" bench produce bench --count 100000 --rate 50000 --size 100 --output json 2>/dev/null)
  side_note steady_p50 p50 "$out"; side_note steady_p99 p99 "$out"
  side_note one_p50 p50 "$("$programs/streamctl" bench produce bench --count 2000 --one-at-a-time --size 100 --output json 2>/dev/null)"
  "$programs/streamctl" bench produce tail --count 200000 --size 100 "${fast[@]}" --output json >/dev/null 2>&1
  side_note tail recordsPerSecond "$("$programs/streamctl" bench consume tail --count 200000 --output json 2>/dev/null)"

  kafka_produce "$kafka_address" kafka 500000 100 >/dev/null
  out=$(kafka_produce "$kafka_address" kafka 3000000 100); note "${side}_kafka_produce" "$out"
  out=$(kafka_produce "$kafka_address" kib 1000000 1024); note "${side}_kafka_kib" "$out"
  side_note kafka_steady_p99 ackP99 "$(timeout 60 "$work/client" steady "$kafka_address" steady 50000 3)"
  side_note kafka_one_p50 p50 "$(timeout 60 "$work/client" one "$kafka_address" one 2000)"
  note "${side}_kafka_tail" "$(for _ in 1 2 3; do kafka_consume tail -c 200000; done | kafka_median)"
  note "${side}_processor" "$(processor_seconds)"
  note "${side}_memory" "$(peak_mib)"
  stop_server

  # After a restart, no record of an object is in memory.
  start_server "$data"
  side_note objects recordsPerSecond "$("$programs/streamctl" bench consume bench --count 3000000 --partition 0 --output json 2>/dev/null)"
  note "${side}_kafka_objects" "$(kafka_consume kafka -e -X fetch.wait.max.ms=10)"
  side_note idle corePercent "$(timeout 60 "$work/connections" idle "${kafka_address##*:}" idle 1000 3 "$server_pid")"
  stop_server
  rm -rf "$data"
}
side_note() { note "${side}_$1" "$(field "$2" <<<"$3")"; }

against_row() { echo "| $2 | $(summary "before_$1" "$3") | $(summary "now_$1" "$3") | $(summary "ratio_$1" %.2f) |"; }
against_head() {
  echo "| what | $(git -C "$other" rev-parse --short HEAD) | $(git rev-parse --short HEAD) | ratio of each pair |"
  echo "| --- | --- | --- | --- |"
}
table_against() {
  against_head
  against_row produce "produce with the .NET client, 500 MB, records/s" %.0f
  against_row steady_p50 "50,000 records/s with the .NET client, p50, ms" %.2f
  against_row steady_p99 "the same, p99, ms" %.2f
  against_row one_p50 "one at a time with the .NET client, p50, ms" %.3f
  against_row tail "consume from the hot tail with the .NET client, records/s" %.0f
  against_row objects "consume from objects with the .NET client, records/s" %.0f
  against_row kafka_produce "produce with librdkafka, records/s" %.0f
  against_row kafka_kib "produce 1 KiB with librdkafka, 1 GB, records/s" %.0f
  against_row kafka_steady_p99 "50,000 records/s with librdkafka, acknowledged p99, ms" %.2f
  against_row kafka_one_p50 "one at a time with librdkafka, p50, ms" %.3f
  against_row kafka_tail "consume from the hot tail with librdkafka, records/s" %.0f
  against_row kafka_objects "consume from objects with librdkafka, records/s" %.0f
  against_row processor "processor time of the server for all of the above but the objects, s" %.1f
  against_row memory "peak memory of the server, MiB" %.0f
  against_row idle "1,000 idle consumers, % of a core" %.1f
}
