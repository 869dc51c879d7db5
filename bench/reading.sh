# Measures how librdkafka reads objects, in turn with the server of another checkout. Sourced by bench.sh.
# Both servers run through all rounds, because a new process spends more time on compiling than on reading.
. bench/against.sh

compared=(first second first_share first_processor second_processor small small_processor)
declare -A servers

prepare_reading() {
  prepare_against
  for side in before now; do
    programs=$PWD/artifacts
    [ "$side" = now ] || programs=$other/artifacts
    start_server "$work/reading-$side"
    servers[$side]="$server_pid $kafka_address $STREAMHOUSE_ADDR"
    fill small 3000000 100
    measure_side
    measure_side
  done
  results=()
}

round_reading() { round_against "$1"; }

# fill TOPIC COUNT SIZE: creates a topic with one partition, and writes records to it.
fill() {
  artifacts/streamctl topic create "$1" --partitions 1 >/dev/null
  kafka_produce "$kafka_address" "$@" >/dev/null
}

# read_topic NAME TOPIC COUNT SIZE: notes MB/s, and the server's processor time per GB.
read_topic() {
  local began rate
  began=$(processor_seconds)
  rate=$(kafka_consume "$2" -c "$3")
  note "${side}_$1" $((rate * $4 / 1000000))
  note "${side}_$1_processor" "$(awk "BEGIN { print ($(processor_seconds) - $began) * 1e9 / ($3 * $4) }")"
}

measure_side() {
  local topic=large-$SECONDS
  read -r server_pid kafka_address STREAMHOUSE_ADDR <<<"${servers[$side]}"
  # The last records may still be in memory, so they are not read. The pause lets their uploads finish.
  fill "$topic" 700000 1024
  sleep 1
  read_topic first "$topic" 550000 1024
  read_topic second "$topic" 550000 1024
  note "${side}_first_share" "$(ratio "${side}_first" "${side}_second")"
  read_topic small small 3000000 100
}

table_reading() {
  against_head
  against_row first "1 KiB records that were just produced, first read, MB/s" %.0f
  against_row second "the same, second read, MB/s" %.0f
  against_row first_share "first read against second read" %.2f
  against_row first_processor "processor time of the first read, s/GB" %.2f
  against_row second_processor "processor time of the second read, s/GB" %.2f
  against_row small "100-byte records that were read before, MB/s" %.0f
  against_row small_processor "processor time of that, s/GB" %.2f
}
