# Measures what the export of traces, metrics and logs costs. The target is less than 3 % of the produce throughput. Sourced by bench.sh.
# The speed of a machine changes by far more than that from one run to the next. So two servers take the same records at the same time, one with
# the export and one without, and a round compares their processor time. Needs python3 and kcat. TELEMETRY_RECORDS sets the size of a measurement.

telemetry_records=${TELEMETRY_RECORDS:-2000000}
declare -A telemetry_pid

prepare_telemetry() {
  awk -v n="$telemetry_records" 'BEGIN { while (n--) printf "%0100d\n", n }' >"$work/lines"
  python3 -u bench/telemetry/collector.py >"$work/collector" &
  pids+=($!)
  until [ -s "$work/collector" ]; do kill -0 $!; sleep 0.05; done

  # The server exports far more often than by default, so that every short measurement includes exports.
  local -x OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf OTEL_METRIC_EXPORT_INTERVAL=1000 OTEL_BSP_SCHEDULE_DELAY=1000 OTEL_BLRP_SCHEDULE_DELAY=1000
  # The optimizing compiler would work on the exporter's code for minutes, and take more time than that code does.
  local -x DOTNET_TieredCompilation=0
  local log_level=information load
  OTEL_EXPORTER_OTLP_ENDPOINT= start_server "$work/off"
  telemetry_pid[off]=$server_pid
  OTEL_EXPORTER_OTLP_ENDPOINT=$(head -1 "$work/collector") start_server "$work/on"
  telemetry_pid[on]=$server_pid
  for load in native kafka traced; do telemetry_pair "$load" warm-up; done
  for load in traces metrics logs; do grep -q "/v1/$load" "$work/collector" || { echo "The server exported no $load." >&2; exit 1; }; done
}

round_telemetry() {
  local load
  for load in native kafka traced; do
    telemetry_pair "$load" "$load"
    note "ratio_$load" "$(ratio "on_$load" "off_$load")"
  done
}

# telemetry_pair LOAD NAME: sends a load to both servers, and notes the processor time of each under the name.
telemetry_pair() {
  local side clients=()
  local -A before
  for side in off on; do "$programs/streamctl" topic create bench --partitions 1 -a "$(endpoint grpc "$work/$side")" >/dev/null; done
  for side in $(shuf -e off on); do
    before[$side]=$(server_pid=${telemetry_pid[$side]} processor_seconds)
    "telemetry_$1" "$work/$side" &
    clients+=($!)
  done
  for side in "${clients[@]}"; do wait "$side"; done
  for side in off on; do
    note "${side}_$2" "$(server_pid=${telemetry_pid[$side]} processor_seconds | awk -v before="${before[$side]}" '{ print $1 - before }')"
  done
  for side in off on; do curl -fsS -X DELETE "$(endpoint http "$work/$side")/v1/topics/bench" >/dev/null; done
}

# Each load takes the data folder of a server.
telemetry_native() {
  "$programs/streamctl" bench produce bench --count "$telemetry_records" --batch-records 10000 --batch-bytes 1000000 -a "$(endpoint grpc "$1")" \
    >/dev/null 2>&1
}
telemetry_kafka() { telemetry_kcat "$1" "$telemetry_records"; }
telemetry_traced() {
  telemetry_kcat "$1" $((telemetry_records / 4)) -H traceparent=00-00000000000000000000000000000001-0000000000000001-01 -X batch.num.messages=100
}

# telemetry_kcat FOLDER COUNT OPTION...
telemetry_kcat() {
  timeout 120 kcat -P -b "$(endpoint kafka "$1")" -t bench -c "$2" -X acks=all -X queue.buffering.max.messages=1000000 "${@:3}" -l "$work/lines"
}

telemetry_row() { echo "| $2 | $(summary "off_$1" %.2f) | $(summary "on_$1" %.2f) | $(summary "ratio_$1" %.3f) |"; }
table_telemetry() {
  echo "| processor time of the server, s | without export | with traces, metrics and logs | ratio of each pair |"
  echo "| --- | --- | --- | --- |"
  telemetry_row native "$telemetry_records records of the .NET client"
  telemetry_row kafka "$telemetry_records records of kcat"
  telemetry_row traced "$((telemetry_records / 4)) records of kcat in batches of 100, every record sampled"
}
