# shellcheck shell=bash disable=SC2154
# The relay of an outbox in PostgreSQL. Sourced by bench.sh.

outbox_records=200000

outbox_shop() { # command, database, argument
  local port=${outbox_url##*:}
  timeout 300 eng/shop-service/bin/Release/net10.0/shop-service "$1" "$STREAMHOUSE_ADDR" \
    "Host=127.0.0.1;Port=${port%/*};Username=streamhouse;Database=$2" "$3" 2>"$work/shop.log" || { tail "$work/shop.log" >&2; exit 1; }
}

prepare_outbox() {
  dotnet build eng/shop-service --configuration Release --nologo --verbosity quiet -p:RunAnalyzers=false >&2
  outbox_url=$(start_postgres fsync=on full_page_writes=on)
  start_server "$work/outbox"
  outbox_shop fill filled $outbox_records
  psql -q "${outbox_url%/*}/filled" -c ANALYZE
}

round_outbox() {
  psql -q "$outbox_url" -c 'CREATE DATABASE shop TEMPLATE filled STRATEGY FILE_COPY'
  "$programs/streamctl" topic create orders --partitions 4 >/dev/null
  outbox_shop relay shop "round-$1" >"$work/figures"
  note_lines outbox_ <"$work/figures"
  "$programs/streamctl" topic delete orders --yes >/dev/null 2>&1
  psql -q "$outbox_url" -c 'DROP DATABASE shop'
}

table_outbox() {
  heading "a new relay with $outbox_records rows in PostgreSQL" result target
  echo "| published and deleted, records/s | $(summary outbox_rate) | 20,000 |"
  echo "| the relay's processor time for a record, µs | $(summary outbox_microseconds %.1f) | |"
}
