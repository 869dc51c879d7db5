# Builds the clients of librdkafka: rdkafka_performance, and small ones for what it cannot measure. Sourced by against.sh and quorum.sh.
# Needs gcc and librdkafka. eng/librdkafka.sh builds librdkafka when it runs as root on Debian.

prepare_kafka() {
  local source program
  source=$(eng/librdkafka.sh performance)
  performance=$source/examples/rdkafka_performance
  for program in client load; do
    gcc -O2 -I"$source/src" "bench/kafka/$program.c" -o "$work/$program" -L"$source/src" -l:librdkafka.so.1 -Wl,-rpath,"$source/src" -lpthread
  done
  gcc -O2 bench/kafka/connections.c -o "$work/connections"
  gcc -O2 bench/kafka/floor.c -o "$work/floor"
}

# kafka_produce ADDRESS TOPIC COUNT SIZE: prints records per second. Fails unless all are acknowledged.
kafka_produce() {
  timeout 120 "$performance" -P -b "$1" -t "$2" -c "$3" -s "$4" -a -1 -X linger.ms=5 -X queue.buffering.max.messages=1000000 -X batch.num.messages=10000 2>&1 \
    | tee "$work/produce.log" | sed -nE "s/.* $3 delivered .* 0 failed.*: ([0-9]+) msgs\/s and .*/\1/p" | grep . || {
    echo "rdkafka_performance: not all of $3 records were delivered (exit code ${PIPESTATUS[0]}, server in $programs)" >&2
    tail "$work/produce.log" "$work/server.log" >&2
    exit 1
  }
}
