# Measures what the export of traces, metrics and logs costs. The target is less than 3 % of the produce throughput. Sourced by bench.sh.
# Needs python3.

prepare_telemetry() {
  python3 -u bench/telemetry/collector.py >"$work/collector" &
  pids[collector]=$!
  await $! "$work/collector" test -s "$work/collector"

  # The server exports far more often than by default, so that every short measurement includes exports.
  local -x OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf OTEL_METRIC_EXPORT_INTERVAL=1000 OTEL_BSP_SCHEDULE_DELAY=1000 OTEL_BLRP_SCHEDULE_DELAY=1000
  local log_level=information load
  OTEL_EXPORTER_OTLP_ENDPOINT= together_start off
  OTEL_EXPORTER_OTLP_ENDPOINT=$(head -1 "$work/collector") together_start on
  for load in load_native load_kafka load_traced; do together_pair "$load" warm-up; done
  for load in traces metrics logs; do grep -q "/v1/$load" "$work/collector" || { echo "The server exported no $load." >&2; exit 1; }; done
}

round_telemetry() { together_round load_native load_kafka load_traced; }

load_traced() {
  together_kcat "$1" $((together_records / 4)) -H traceparent=00-00000000000000000000000000000001-0000000000000001-01 -X batch.num.messages=100
}

table_telemetry() {
  heading "processor time of the server, s" "without export" "with traces, metrics and logs" "ratio of each pair"
  together_row load_native "$together_records records of the .NET client"
  together_row load_kafka "$together_records records of kcat"
  together_row load_traced "$((together_records / 4)) records of kcat in batches of 100, every record sampled"
}
