#!/usr/bin/env bash
# Kafka clients fail over between two regions and back. Then three regions write the same keys. An audit follows each step. Called by demo.sh.
set -euo pipefail
[ $# = 0 ] || { echo "usage: ./demo.sh regions" >&2; exit 2; }

. demo/harness.sh
trap clean_up EXIT
ledger=$folder/ledger
settings=(--set Regions:SyncInterval=1s)

# at REGION ARGUMENT...: shows and runs a command of streamctl.
at() { echo "$1\$ streamctl ${*:2}" >&2; ctl "$@" </dev/null; }
# orders COMMAND REGION ARGUMENT...
orders() { /usr/bin/python3 demo/orders.py "$1" "$(address "$2" kafka)" "$ledger" "${@:3}"; }
keys() { /usr/bin/python3 demo/keys.py "$1" "$(address east kafka)" "$(address west kafka)" "$(address south kafka)"; }
start_producer() {
  client producer /usr/bin/python3 demo/orders.py write "$(address "$1" kafka)" "$ledger"
  orders wait "$1"
}

# move FROM TO: a planned promotion under load. The consumer stops first. The producer runs until the seal refuses its records.
move() {
  start_producer "$1"
  orders read "$1"
  at "$2" mirror promote orders
  await_end producer
  orders audit "$2"
}

say "Starting the regions east, west and south, with a round trip of 80 ms between them"
start_wan 80 east west south
for region in east west south; do start_region $region "${settings[@]}"; done
connect_regions east west south
at east topic create orders --partitions 3
at west mirror create orders --link east

say "1. A planned failover moves a producer and a consumer group to west"
move east west

say "2. They come back. East becomes a mirror in place, and is promoted"
at east mirror failback orders --link west
move west east
at west mirror failback orders --link east
start_producer east
orders read east
orders follow west

say "3. The mirror falls behind, the network is cut, and east dies. A forced failover loses the newest records"
at west mirror limit orders --bytes-per-second 1KB
await west mirrors '.mirrors[0].lagOffsets > 100'
wan cut
orders wait east
kill "${pids[producer]}"
await_end producer
# From here on, the two regions have different histories.
cp "$ledger" "$folder/east-ledger"
ledger=$folder/east-ledger orders read east
crash east
at west mirror promote orders --force
lost=$(get west mirrors/orders | orders give-up west)
orders audit west

say "4. East returns. West counts the $lost lost records, and the failback keeps them in a branch"
start_region east "${settings[@]}"
connect_regions east
wan mend
await west mirrors ".mirrors[0].strayOffsets == $lost"
at west mirror status
at east mirror failback orders --link west
ledger=$folder/east-ledger orders audit-branch east
move west east

say "5. Three regions write the same keys of three active-active topics"
for region in east west south; do
  for topic in profiles=lww stock=counter carts=set; do
    at $region topic create "${topic%=*}" --partitions 3 --regions east,west,south --merge "${topic#*=}" >/dev/null
  done
done
keys together

say "6. They go on while the network is cut, and converge when it is mended"
wan cut
keys apart
wan mend
keys converge
for region in east west south; do await $region mirrors '[.regions[] | select(.state == "copying" and .lagOffsets == 0)] | length == 6'; done
keys show

say "All audits have passed"
