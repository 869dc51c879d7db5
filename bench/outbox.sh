# shellcheck shell=bash disable=SC2154
# The saves and the relay of an outbox in PostgreSQL. Sourced by bench.sh.

outbox_records=200000
outbox_orders=20000

outbox_shop() { # command, database, argument
  local port=${outbox_url##*:} program=eng/shop-service/bin/Release/net11.0/shop-service server=$STREAMHOUSE_ADDR
  case $1 in
    plain | wolverine | single | batches) program=bench/StreamHouse.WolverineBenchmark/bin/Release/net11.0/StreamHouse.WolverineBenchmark ;;
  esac
  [ "$1" != wolverine ] || server=$kafka_address
  timeout 300 $program "$1" "$server" \
    "Host=127.0.0.1;Port=${port%/*};Username=streamhouse;Database=$2" "$3" 2>"$work/shop.log" || { tail "$work/shop.log" >&2; exit 1; }
}

prepare_outbox() {
  local project
  for project in eng/shop-service bench/StreamHouse.WolverineBenchmark; do
    dotnet build $project --configuration Release --nologo --verbosity quiet -p:RunAnalyzers=false >&2
  done
  outbox_url=$(start_postgres fsync=on full_page_writes=on)
  start_server "$work/outbox"
  outbox_shop fill filled $outbox_records
  outbox_shop fill empty 0
  psql -q "${outbox_url%/*}/filled" -c ANALYZE
}

outbox_figures() { # prefix, template, command, argument
  psql -q "$outbox_url" -c "CREATE DATABASE shop TEMPLATE $2 STRATEGY FILE_COPY"
  "$programs/streamctl" topic create orders --partitions 4 >/dev/null
  outbox_shop "$3" shop "$4" >"$work/figures"
  note_lines "$1" <"$work/figures"
  "$programs/streamctl" topic delete orders --yes >/dev/null 2>&1
  psql -q "$outbox_url" -c 'DROP DATABASE shop'
}

round_outbox() {
  outbox_figures outbox_ filled relay "round-$1"
  outbox_figures outbox_ empty follow "follow-$1"
  outbox_figures outbox_row_ empty save row
  outbox_figures outbox_record_ empty save record
  local kind
  for kind in plain wolverine single batches; do outbox_figures "outbox_${kind}_" template0 $kind $outbox_orders; done
}

table_outbox() {
  heading "an outbox in PostgreSQL" result target
  echo "| a new relay publishes and deletes $outbox_records rows, records/s | $(summary outbox_rate) | 40,000 |"
  echo "| the relay's processor time for a record, µs | $(summary outbox_microseconds %.1f) | |"
  echo "| from a commit to the consumer, median, ms | $(summary outbox_delay %.1f) | 20 |"
  echo "| 64 savers, each save with a second plain row, saves/s | $(summary outbox_row_rate) | |"
  echo "| 64 savers, each save with a record, saves/s | $(summary outbox_record_rate) | 0.8 of that |"
  heading "orders that are placed and billed in a processor second" "service, database and server" "the service alone"
  echo "| the two saves, without any message | $(summary outbox_plain_machine) | $(summary outbox_plain_service) |"
  echo "| Wolverine's outbox and inbox, over Kafka's port | $(summary outbox_wolverine_machine) | $(summary outbox_wolverine_service) |"
  echo "| ours | $(summary outbox_single_machine) | $(summary outbox_single_service) |"
  echo "| ours, with a batch handler | $(summary outbox_batches_machine) | $(summary outbox_batches_service) |"
}
