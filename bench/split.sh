# shellcheck shell=bash disable=SC2154
# A split under 20,000 records/s of librdkafka, beside CreatePartitions. Both double four partitions. Sourced by bench.sh.

prepare_split() {
  eng/test-tools.sh
  start_server "$work/split"
}

# grow HOW: split or add
grow() {
  local figures late pause refused lost delay
  figures=$(/usr/bin/python3 bench/split/grow.py "$kafka_address" "$(endpoint http "$work/split")" "$1")
  read -r late pause delay refused lost <<<"$figures"
  note "$1_late" "$late"
  note "$1_pause" "$pause"
  note "$1_delay" "$delay"
  note "$1_refused" "$refused"
  note "$1_lost" "$lost"
  echo "  $1: $late keys out of order, pause $pause s, at $SECONDS s" >&2
}
by_split() { grow split; }
by_adding() { grow add; }

round_split() { in_turn "$1" by_split by_adding; }

# row_split WHAT FIGURE FORMAT TARGET
row_split() { echo "| $1 | $(summary "split_$2" "$3") | $(summary "add_$2" "$3") | $4 |"; }

table_split() {
  heading what split CreatePartitions target
  row_split "keys out of order, of 1,000, for a group that starts afterwards or one that follows" late %.0f 0
  row_split "longest wait for an acknowledgement, s" pause %.2f "under 5 s"
  row_split "longest time until the following group has a record, s" delay %.2f ""
  row_split "refused records" refused %.0f ""
  row_split "acknowledged records that a group lacks" lost %.0f 0
}
