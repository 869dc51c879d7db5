# Measures what the export of traces, metrics and logs costs. The target is less than 3 % of the produce throughput. Sourced by bench.sh.
# A round is one pair of servers. Needs python3 and kcat. TELEMETRY_RECORDS sets the size of a measurement.

telemetry_records=${TELEMETRY_RECORDS:-2000000}

prepare_telemetry() {
  awk -v n="$telemetry_records" 'BEGIN { while (n--) printf "%0100d\n", n }' >"$work/lines"
  python3 -u bench/telemetry/collector.py >"$work/collector" &
  pids+=($!)
  until [ -s "$work/collector" ]; do kill -0 $!; sleep 0.05; done
}

round_telemetry() {
  # The side that runs first alternates, because a machine can slow down while it works.
  local sides=(off on) side name
  [ $(($1 % 2)) = 1 ] || sides=(on off)
  for side in "${sides[@]}"; do telemetry_side; done
  for name in native kafka traced processor start; do note "ratio_$name" "$(ratio "on_$name" "off_$name")"; done
  for name in traces metrics logs; do grep -q "/v1/$name" "$work/collector" || { echo "The server exported no $name." >&2; exit 1; }; done
}

telemetry_side() {
  local data=$work/telemetry collector= before log_level=information
  local sampled=(-H traceparent=00-00000000000000000000000000000001-0000000000000001-01 -X batch.num.messages=100)
  [ "$side" = off ] || collector=$(head -1 "$work/collector")
  # The server exports far more often than by default, so that every short measurement includes exports.
  OTEL_EXPORTER_OTLP_ENDPOINT=$collector OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf \
    OTEL_METRIC_EXPORT_INTERVAL=1000 OTEL_BSP_SCHEDULE_DELAY=1000 OTEL_BLRP_SCHEDULE_DELAY=1000 start_server "$data"
  note "${side}_start" "$ready_ms"
  "$programs/streamctl" topic create bench --partitions 1 >/dev/null
  telemetry_kafka $((telemetry_records / 4)) "${sampled[@]}" >/dev/null
  telemetry_native $((telemetry_records / 4)) >/dev/null
  before=$(processor_seconds)
  note "${side}_native" "$(telemetry_native "$telemetry_records")"
  note "${side}_kafka" "$(telemetry_kafka "$telemetry_records")"
  note "${side}_traced" "$(telemetry_kafka $((telemetry_records / 4)) "${sampled[@]}")"
  note "${side}_processor" "$(processor_seconds | awk -v before="$before" '{ print $1 - before }')"
  stop_server
  rm -rf "$data"
}

telemetry_native() {
  "$programs/streamctl" bench produce bench --count "$1" --batch-records 10000 --batch-bytes 1000000 --output json 2>/dev/null \
    | field recordsPerSecond
}

# telemetry_kafka COUNT OPTIONS...: prints records per second.
telemetry_kafka() {
  local began; began=$(date +%s%N)
  timeout 120 kcat -P -b "$kafka_address" -t bench -c "$1" -X acks=all -X queue.buffering.max.messages=1000000 "${@:2}" -l "$work/lines" || return
  echo $(($1 * 1000000000 / ($(date +%s%N) - began)))
}

telemetry_row() { echo "| $2 | $(summary "off_$1" "$3") | $(summary "on_$1" "$3") | $(summary "ratio_$1" %.3f) |"; }
table_telemetry() {
  echo "| what | without export | with traces, metrics and logs | ratio of each pair |"
  echo "| --- | --- | --- | --- |"
  telemetry_row native "produce with the .NET client, records/s" %.0f
  telemetry_row kafka "produce with kcat, records/s" %.0f
  telemetry_row traced "the same in batches of 100, every record sampled, records/s" %.0f
  telemetry_row processor "processor time of the server for these three, s" %.2f
  telemetry_row start "start, ms" %.0f
}
