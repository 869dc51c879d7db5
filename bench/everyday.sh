# shellcheck shell=bash disable=SC2154
# Typed handlers beside Confluent.Kafka and on a queue, imports of two sizes, streamctl's formats, and the lag of a wide group.
# Sourced by bench.sh.

everyday_orders=4000000
everyday_topics=5000
everyday_client=bench/StreamHouse.ConfluentBenchmark

prepare_everyday() {
  local kind
  dotnet build $everyday_client --configuration Release --nologo --verbosity quiet -p:RunAnalyzers=false >&2
  start_server "$work/everyday"
  "$programs/streamctl" topic create orders --partitions 4 >/dev/null
  seq $everyday_orders |
    awk '{ c = "customer-" $1 % 1000; printf "%s\t{\"id\":%d,\"customer\":\"%s\",\"item\":\"book\",\"count\":2,\"total\":19.9}\n", c, $1, c }' |
    "$programs/streamctl" produce orders --key-separator '\t' >/dev/null
  "$programs/streamctl" consume orders --output json --limit 2000000 >"$work/large.jsonl"
  awk 'NR % 10 == 0' "$work/large.jsonl" >"$work/small.jsonl"
  jq -r .value "$work/small.jsonl" >"$work/values-small"
  jq -r .value "$work/large.jsonl" >"$work/values-large"
  jq -n '{type: "record", name: "Order", fields: ({id: "int", customer: "string", item: "string", count: "int", total: "double"}
    | to_entries | map({name: .key, type: .value}))}' >"$work/order.avsc"
  echo 'syntax = "proto3"; message Order { int32 id = 1; string customer = 2; string item = 3; int32 count = 4; double total = 5; }' \
    >"$work/order.proto"
  echo '{"type": "object", "properties": {"id": {"type": "integer"}, "customer": {"type": "string"}}, "required": ["id"]}' >"$work/order.json"
  for kind in avsc proto json; do "$programs/streamctl" schema register "$kind" "$work/order.$kind" >/dev/null; done
}

everyday_time() { # name, arguments of streamctl...
  local began
  began=$(milliseconds)
  "$programs/streamctl" "${@:2}" >/dev/null 2>&1
  note "$1" $(($(milliseconds) - began))
}

everyday_format() { # text or the extension of a schema, size
  local schema=(--value-schema "$1")
  [ "$1" != text ] || schema=()
  "$programs/streamctl" topic create formats --partitions 4 >/dev/null
  everyday_time "write_$1_$2" produce formats --file "$work/values-$2" "${schema[@]}"
  everyday_time "read_$1_$2" consume formats
  [ "$1" != text ] || everyday_time "template_$2" consume formats --output 'template={{ offset }} {{ value }}'
  "$programs/streamctl" topic delete formats --yes >/dev/null 2>&1
}

everyday_format_row() { # title, kind
  echo "| $1 with 200,000 and 2,000,000 records, ms | $(summary "${2}_small"); $(summary "${2}_large") | |"
}

# It has a server of its own, so that its topics do not slow the other rows.
everyday_lag() (
  local began
  trap stop_server EXIT
  start_server "$work/wide"
  if [ ! -e "$work/wide.yaml" ]; then
    { echo topics:; seq -f '  - {name: t%.0f, partitions: 1}' $everyday_topics; } >"$work/wide.yaml"
    "$programs/streamctl" apply -f "$work/wide.yaml" --timeout 5m >/dev/null
    # shellcheck disable=SC2046
    "$programs/streamctl" group reset-offsets wide $(seq -f '--topic t%.0f' $everyday_topics) --to-earliest --execute >/dev/null
  fi
  "$programs/streamctl" group lag wide >/dev/null
  began=$(milliseconds)
  "$programs/streamctl" group lag wide >/dev/null
  echo $(($(milliseconds) - began))
)

everyday_handlers() { # kind, address, orders
  note "handlers_$1" "$(timeout 300 $everyday_client/bin/Release/net11.0/StreamHouse.ConfluentBenchmark handlers "$@")"
}

everyday_import() { # size
  local seconds mib
  "$programs/streamctl" topic create imported --partitions 4 >/dev/null
  read -r seconds mib < <(python3 -c '
import resource, subprocess, sys, time
began = time.monotonic()
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
print(time.monotonic() - began, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024)
' "$programs/streamctl" produce imported --input json --file "$work/$1.jsonl")
  "$programs/streamctl" topic delete imported --yes >/dev/null 2>&1
  note "import_$1" "$seconds"
  note "import_mib_$1" "$mib"
}

round_everyday() {
  local kind side sides=(ours theirs)
  [ $(($1 % 2)) = 1 ] || sides=(theirs ours)
  for side in "${sides[@]}"; do
    case $side in
      ours) everyday_handlers streamhouse "$STREAMHOUSE_ADDR" $everyday_orders ;;
      theirs) everyday_handlers confluent "$kafka_address" $everyday_orders ;;
    esac
  done
  everyday_handlers confluent-default "$kafka_address" $((everyday_orders / 4))
  everyday_handlers queue "$STREAMHOUSE_ADDR" $((everyday_orders / 8))
  everyday_handlers serializer - $everyday_orders
  note handlers_ratio "$(ratio handlers_streamhouse handlers_confluent)"
  note handlers_default_ratio "$(ratio handlers_streamhouse handlers_confluent-default)"
  everyday_import large
  everyday_import small
  note import_ratio "$(ratio import_large import_small)"
  for kind in text avsc proto json; do
    everyday_format $kind small
    everyday_format $kind large
  done
  note lag "$(everyday_lag)"
}

table_everyday() {
  cat <<T
| JSON orders of 77 bytes | result | target |
| --- | --- | --- |
| handlers, records/s | $(summary handlers_streamhouse) | |
| Confluent.Kafka with fetch.queue.backoff.ms=10, records/s | $(summary handlers_confluent) | |
| handlers over that | $(summary handlers_ratio %.2f) | 3 |
| Confluent.Kafka with its default fetching, records/s | $(summary handlers_confluent-default) | |
| handlers over that | $(summary handlers_default_ratio %.2f) | 3 |
| the same handlers with AddQueue, records/s | $(summary handlers_queue) | |
| the serializer alone on one thread, records/s | $(summary handlers_serializer) | |
| import of 200,000 records | $(summary import_small %.2f) s, $(summary import_mib_small) MiB | |
| import of 2,000,000 records | $(summary import_large %.2f) s, $(summary import_mib_large) MiB | the same memory |
| the second time over the first | $(summary import_ratio %.1f) | at most 11 |
$(everyday_format_row "streamctl writes text" write_text)
$(everyday_format_row "streamctl reads text" read_text)
$(everyday_format_row "streamctl fills a template" template)
$(everyday_format_row "streamctl writes Avro" write_avsc)
$(everyday_format_row "streamctl reads Avro" read_avsc)
$(everyday_format_row "streamctl writes Protobuf" write_proto)
$(everyday_format_row "streamctl reads Protobuf" read_proto)
$(everyday_format_row "streamctl writes with a JSON Schema" write_json)
$(everyday_format_row "streamctl reads with a JSON Schema" read_json)
| streamctl group lag on 5,000 topics, ms | $(summary lag) | 1000 |
T
}
