# Measures searches in records, and the live tail in Chromium. The targets are 300,000 records a second and core, and 100 ms. Sourced by bench.sh.

search_records=1000000
search_kinds=(key=nobody header=source=fax text=Atlantis 'path=$.customer.city == "Atlantis"' 'path=$..sku == "none"'
  'regex=(?i)[a-z]+[0-9]{3}@(evil|bad)\.org')

prepare_search() {
  local kind
  start_server "$work/search"
  search_http=$(endpoint http "$work/search")
  "$programs/streamctl" topic create payments --partitions 4 >/dev/null
  "$programs/streamctl" topic create tail --partitions 4 >/dev/null
  awk -v n="$search_records" 'BEGIN { for (i = 0; i < n; i++) printf "customer-%d|{\"id\":%d,\"cents\":%d,\"paid\":true,\"customer\":{\"email\":" \
    "\"anna%06d@example.org\",\"city\":\"Lisbon\"},\"items\":[{\"sku\":\"A-17\",\"count\":2}," \
    "{\"sku\":\"B-4\",\"count\":1}],\"note\":\"leave at the door of the house\"}\n", \
    i % 5000, 1000000 + i, 1000 + i % 9000, i }' | kcat -P -b "$kafka_address" -t payments -K '|' -H source=web -H trace=4bf92f3577b34da6
  for kind in "${search_kinds[@]}"; do search_once "$kind" newest; done
}

# Nothing matches, so the search reads every record.
search_once() { # condition, order
  local scanned
  scanned=$(curl -sfG "$search_http/v1/topics/payments/records/events" --data-urlencode "$1" -d "order=$2" |
    awk -F '"scanned":' 'NF > 1 { sum += $2 } END { print sum }')
  [ "$scanned" = "$search_records" ] || { echo "The search for $1 read $scanned records." >&2; exit 1; }
}

round_search() {
  local kind order before median p95
  for kind in "${search_kinds[@]}"; do
    for order in newest oldest; do
      before=$(processor_seconds)
      search_once "$kind" "$order"
      note "$order $kind" "$(awk -v a="$before" -v b="$(processor_seconds)" -v n="$search_records" 'BEGIN { print n / (b > a ? b - a : 0.01) }')"
    done
  done
  read -r median p95 < <(python3 bench/search/tail.py "$search_http" tail "$work/chromium")
  note tail_median "$median"
  note tail_p95 "$p95"
}

table_search() {
  local kind
  heading "records of 200 B JSON a second of the server's processor time" "newest first" "oldest first"
  for kind in "${search_kinds[@]}"; do echo "| \`${kind//|/\\|}\` | $(summary "newest $kind") | $(summary "oldest $kind") |"; done
  echo
  heading "live tail, 50 records a second" "median, ms" "p95, ms"
  echo "| from before the produce request to the browser's next frame | $(summary tail_median) | $(summary tail_p95) |"
}
