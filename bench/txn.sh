# Measures what transactions cost, with Debian's librdkafka. Sourced by bench.sh. Needs strace, kcat and python3-confluent-kafka.
# The targets: a transaction of 100 records takes less than 2 syncs more than the same records without one, and read_committed is within 5 % of
# read_uncommitted.

txn_count=100        # transactions of each count of syncs
txn_records=1000000  # records of the topic that is read
txn_bytes=500        # their size. With small records the consumer would be the limit.

prepare_txn() {
  local level
  start_server "$work/txn"
  "$programs/streamctl" topic create read --partitions 1 >/dev/null
  "$programs/streamctl" topic create write --partitions 1 >/dev/null
  txn_produce read transactions $((txn_records / 1000)) 1000 "$txn_bytes" 20
  # Start again, so that all records are in objects and no upload adds syncs.
  stop_server
  start_server "$work/txn"
  for level in read_committed read_uncommitted; do txn_read "$level" warm-up; done
}

txn_produce() { timeout 120 /usr/bin/python3 bench/txn/produce.py "$kafka_address" "$@"; }

# txn_syncs MODE: counts all syncs of the server, those of its metadata too.
txn_syncs() {
  rm -f "$work/strace.log"
  spawn strace strace -f -c -e trace=fsync,fdatasync -o "$work/syncs" -p "$server_pid"
  await $! "$work/strace.log" grep -qs attached "$work/strace.log"
  txn_produce write "$1" "$txn_count" 100 100 0
  stop strace
  note "txn_syncs_$1" "$(awk -v n="$txn_count" '$NF ~ /sync$/ { syncs += $4 } END { print syncs / n }' "$work/syncs")"
}

# txn_read LEVEL KEY: reads the whole topic, and checks the number of records.
txn_read() {
  local began busy records expected=$txn_records
  [ "$1" = read_uncommitted ] || expected=$((txn_records * 19 / 20))
  busy=$(processor_seconds); began=$(date +%s%N)
  records=$(timeout 60 kcat -C -q -e -b "$kafka_address" -t read -p 0 -o beginning -f x -X isolation.level="$1" -X fetch.wait.max.ms=5 \
    -X queued.min.messages=10000000 -X queued.max.messages.kbytes=2000000 | wc -c)
  note "txn_rate_$2" $((txn_records * txn_bytes * 1000 / ($(date +%s%N) - began)))
  note "txn_busy_$2" "$(awk -v a="$(processor_seconds)" -v b="$busy" 'BEGIN { print a - b }')"
  [ "$records" = "$expected" ] || { echo "$1 has read $records records instead of $expected" >&2; exit 1; }
}

round_txn() {
  local mode level modes=(plain transactions) levels=(read_uncommitted read_committed)
  if (($1 % 2 == 0)); then modes=(transactions plain) levels=(read_committed read_uncommitted); fi
  for mode in "${modes[@]}"; do txn_syncs "$mode"; done
  for level in "${levels[@]}"; do txn_read "$level" "$level"; done
  note txn_syncs_more "$(difference txn_syncs_transactions txn_syncs_plain)"
  note txn_rate_ratio "$(ratio txn_rate_read_committed txn_rate_read_uncommitted)"
  note txn_busy_ratio "$(ratio txn_busy_read_committed txn_busy_read_uncommitted)"
}

table_txn() {
  cat <<T
| | without a transaction | in a transaction | difference of each pair |
| --- | --- | --- | --- |
| syncs for 100 records | $(summary txn_syncs_plain %.2f) | $(summary txn_syncs_transactions %.2f) | $(summary txn_syncs_more %.2f) |

| $txn_records records of $txn_bytes bytes, 1,000 in a transaction, 5 % aborted | read_uncommitted | read_committed | ratio of each pair |
| --- | --- | --- | --- |
| MB of the log a second | $(summary txn_rate_read_uncommitted) | $(summary txn_rate_read_committed) | $(summary txn_rate_ratio %.3f) |
T
  echo "| processor time of the server, s | $(summary txn_busy_read_uncommitted %.2f) | $(summary txn_busy_read_committed %.2f) |" \
    "$(summary txn_busy_ratio %.3f) |"
}
