# shellcheck shell=bash disable=SC2154
# Needs Debian's nats-server, libnats-dev and gcc, and 8 GB of disk. BENCH_ROWS chooses among: large small lag promotion convergence
# Mirrors and active-active topics beside a consume-and-produce loop with librdkafka, and a JetStream mirror. Sourced by bench.sh.

rows=${BENCH_ROWS:-large small lag promotion convergence}
large_records=300000 small_records=500000 lap=0
timer=(/usr/bin/python3 bench/regions/timer.py)

at() { artifacts/streamctl "${@:2}" --addr "$(address "$1" grpc)" >/dev/null; }
# new_topic SERVER NAME FIELDS: costs less than a start of streamctl.
new_topic() { curl -fsS -o /dev/null "$(address "$1" http)/v1/topics" --json "{\"name\":\"$2\",$3}"; }
new_mirror() { curl -fsS -o /dev/null "$(address target http)/v1/mirrors" --json "{\"link\":\"east\",\"topic\":\"$1\"}"; }
drop_topic() { curl -fsS -o /dev/null -X DELETE "$(address "$1" http)/v1/topics/$2"; }
calculate() { awk "BEGIN { print $1 }"; }
processor_of_pair() { awk '{ sum += $14 + $15 } END { print sum / 100 }' "/proc/${pids[source]}/stat" "/proc/${pids[target]}/stat"; }

prepare_regions() {
  local program row
  eng/test-tools.sh
  hash nats-server gcc || { sed -n '2s/^# //p' bench/regions.sh >&2; exit 1; }
  # Only the headers are unpacked. With the package installed, .NET programs would load Debian's librdkafka in place of their own.
  (cd "$work" && apt-get -qq download librdkafka-dev && dpkg -x librdkafka-dev_*.deb headers)
  for program in loop probe; do
    gcc -O2 -I "$work/headers/usr/include" "bench/regions/$program.c" -o "$work/$program" -l:librdkafka.so.1 -lpthread
  done
  start source --data-dir "$work/source"
  ready source
  start target --data-dir "$work/target" --set "Links:east:Address=$(address source kafka)"
  ready target
  for row in $rows; do [ "$(type -t "prepare_$row")" != function ] || "prepare_$row"; done

  # The runtime compiles the hot methods again after their first calls.
  echo "warming up" >&2
  for row in $rows; do [ "$row" = promotion ] || "ours_$row"; done
  # shellcheck disable=SC2034
  results=()
}

# fill TOPIC RECORDS BYTES
fill() {
  new_topic source "$1" '"partitions":4'
  at source bench produce "$1" --count "$2" --size "$3" --compression none 2>"$work/fill.log" || { cat "$work/fill.log" >&2; exit 1; }
}

prepare_large() { fill large $large_records 1000; }

# note_large WHO SECONDS PROCESSOR-SECONDS
note_large() {
  note "$1_large" "$(calculate "$large_records / 1000 / $2")"
  note "$1_thrift" "$(calculate "$large_records / 1000 / ($3)")"
  drop_topic target copy
}
ours_large() {
  local before took
  before=$(processor_of_pair)
  took=$("${timer[@]}" mirror "$(address target http)" copy large $large_records)
  note_large ours "$took" "$(processor_of_pair) - $before"
}
peer_large() {
  local before figures
  new_topic target copy '"partitions":4'
  before=$(processor_of_pair)
  figures=$("$work/loop" "$(address source kafka)" large "$(address target kafka)" copy 5 $large_records)
  note_large peer "${figures% *}" "$(processor_of_pair) - $before + ${figures#* }"
}

# start_nats NAME PORT LEAFNODES
start_nats() {
  printf 'listen: "127.0.0.1:%s"\njetstream { store_dir: "%s", domain: %s }\nleafnodes { %s }\n' "$2" "$work/nats-$1" "$1" "$3" >"$work/$1.conf"
  spawn "nats-$1" nats-server -c "$work/$1.conf"
  await $! "$work/nats-$1.log" grep -qs 'Server is ready' "$work/nats-$1.log"
}
prepare_small() {
  local port leaves
  fill small $small_records 100
  gcc -O2 bench/peers/jetstream.c -o "$work/jetstream" -lnats
  read -r port leaves nats_port < <(eng/free-port.sh 3)
  start_nats east "$port" "listen: \"127.0.0.1:$leaves\""
  start_nats west "$nats_port" "remotes: [{ url: \"nats://127.0.0.1:$leaves\" }]"
  "$work/jetstream" "nats://127.0.0.1:$port" $((small_records - 1)) 100 1 >/dev/null
}
ours_small() {
  local took
  took=$("${timer[@]}" mirror "$(address target http)" copy small $small_records)
  note ours_small "$(calculate "$small_records / $took")"
  drop_topic target copy
}
peer_small() {
  local took
  took=$("${timer[@]}" jetstream "$nats_port" $small_records)
  note peer_small "$(calculate "$small_records / $took")"
}

# probe NAME RATE SECONDS WRITERS SERVER...: measures the topic of this lap, and deletes it.
probe() {
  local server figures clusters=()
  for server in "${@:5}"; do clusters+=("$(address "$server" kafka)" "lap-$lap"); done
  figures=$("$work/probe" "$2" "$3" "$4" "${clusters[@]}")
  note "$1_p50" "${figures% *}"
  note "$1" "${figures#* }"
  [ -z "${pids[loop]:-}" ] || stop loop
  for server in "${@:5}"; do drop_topic "$server" "lap-$lap"; done
  lap=$((lap + 1))
}
# start_loop SOURCE-ADDRESS TARGET LINGER-MS
start_loop() {
  "$work/loop" "$1" "lap-$lap" "$(address "$2" kafka)" "lap-$lap" "$3" &
  pids["loop"]=$!
}

ours_lag() {
  new_topic source "lap-$lap" '"partitions":1'
  new_mirror "lap-$lap"
  probe ours_lag 10000 3 1 source target
}
peer_lag() {
  local server
  for server in source target; do new_topic $server "lap-$lap" '"partitions":1'; done
  start_loop "$(address source kafka)" target 0
  probe peer_lag 10000 3 1 source target
}

ours_promotion() {
  local server took
  new_topic source idle '"partitions":100'
  seq 1000 | sed 's/$/:value/' | at source produce idle --key-separator :
  new_mirror idle
  took=$("${timer[@]}" promote "$(address target http)" idle)
  note ours_promotion "$took"
  for server in target source; do drop_topic $server idle; done
}

# wan COMMAND...: sends a command to demo/wan.cjs, and leaves its answer in $REPLY.
wan() { echo "$*" >&"${WAN[1]}"; read -r <&"${WAN[0]}"; }

# A link connects to the address that its source advertises. So links get a listener of their own, which advertises the network's port.
prepare_convergence() {
  local region other links
  start_s3
  start_proxy slow-store
  coproc WAN { exec node demo/wan.cjs 80; }
  pids["wan"]=$WAN_PID
  for region in east west south; do wan open $region; ports["$region"]=$REPLY; done
  for region in east west south; do
    links=(--set Kafka:Listeners=wan://127.0.0.1:0 --set "Kafka:AdvertisedListeners=wan://127.0.0.1:${ports[$region]}")
    for other in east west south; do [ $other = $region ] || links+=(--set "Links:$other:Address=127.0.0.1:${ports[$other]}"); done
    STREAMHOUSE_BUCKET=$region start $region --data-dir "$work/$region" --set Regions:Name=$region "${links[@]}" --create-bucket \
      --set Topics:DurabilityDefault=Object
  done
  ready east west south
  for region in east west south; do wan route $region "$(address $region kafkaListeners.wan | sed 's/.*://')"; done
}
ours_convergence() {
  local region
  for region in east west south; do
    new_topic $region "lap-$lap" '"partitions":1,"config":{"streamhouse.regions":"east,west,south","streamhouse.merge":"lww"}'
  done
  probe ours_convergence 5000 4 3 east west south
}
peer_convergence() {
  local region
  for region in east west; do new_topic $region "lap-$lap" '"partitions":1'; done
  start_loop "127.0.0.1:${ports[east]}" west 5
  probe peer_convergence 5000 4 1 east west
}

round_regions() {
  local row
  for row in $rows; do
    if [ "$row" = promotion ]; then
      ours_promotion
      continue
    fi
    in_turn "$1" "ours_$row" "peer_$row"
    note "ratio_$row" "$(ratio "ours_$row" "peer_$row")"
    [ "$row" != large ] || note ratio_thrift "$(ratio ours_thrift peer_thrift)"
    echo "  $row: $(last "ours_$row") beside $(last "peer_$row"), at $SECONDS s" >&2
  done
}

# row_regions WHAT FIGURE FORMAT PEER TARGET
row_regions() { echo "| $1 | $(summary "ours_$2" "$3") | $4: $(summary "peer_$2" "$3") | $(summary "ratio_$2" %.2f) | $5 |"; }

table_regions() {
  heading what StreamHouse "compared with" ratio target
  row_regions "catch-up with 1,000-byte records, MB/s" large %.0f "the loop" "100 MB/s"
  row_regions "the same, MB per processor second" thrift %.0f "the loop" "a ratio of 2"
  row_regions "catch-up with 100-byte records, records/s" small %.0f JetStream "a ratio of 1"
  row_regions "lag at 10,000 records/s, p99, ms" lag %.1f "the loop" "a ratio of at most 1"
  echo "| planned promotion of 100 idle partitions, s | $(summary ours_promotion %.2f) | | | 5 s |"
  row_regions "convergence at 5,000 writes/s, p99, ms" convergence %.0f "the loop, one way" "1,000 ms"
  echo
  echo "p50 of the lag: $(summary ours_lag_p50 %.1f) ms, and $(summary peer_lag_p50 %.1f) ms with the loop."
  echo "p50 of the convergence: $(summary ours_convergence_p50) ms, and $(summary peer_convergence_p50) ms with the loop."
}
