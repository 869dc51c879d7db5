# shellcheck shell=bash disable=SC2154
# The schema registry: look-ups on one core, the checks of produced records, and the memory of 100,000 versions. Sourced by bench.sh.
# Needs two cores, Debian's wrk, kcat and python3-kafka, and 4 GB in /dev/shm: a disk would hide the cost of the checks.

registry_subjects=10000
registry_folder=$(mktemp -d -p /dev/shm)
trap 'cleanup; rm -rf "$registry_folder"' EXIT

prepare_registry() {
  { hash wrk kcat && /usr/bin/python3 -c 'import kafka'; } \
    || { echo "Install it:  sudo apt-get install --no-install-recommends wrk kcat python3-kafka" >&2; exit 1; }
  local cores began=$SECONDS
  cores=$(/usr/bin/python3 -c 'import os; print(*sorted(os.sched_getaffinity(0)))')
  read -r server_core client_core _ <<<"$cores"
  [ -n "$client_core" ] || { echo "This part needs two cores." >&2; exit 1; }

  start_server "$registry_folder/full"
  versions register full
  stop_server
  echo "  registered in $((SECONDS - began)) s" >&2

  # This server stays for all rounds, because the optimizing compiler needs longer than a round.
  cp -a "$registry_folder/full" "$registry_folder/lookups"
  taskset -pc "$server_core" $$ >/dev/null
  start_server "$registry_folder/lookups"
  taskset -pc "${cores// /,}" $$ >/dev/null
  lookups_pid=$server_pid
  look_up_both warm-up 25
  echo "  prepared in $((SECONDS - began)) s" >&2
}

round_registry() {
  local began=$SECONDS
  look_up_both lookups 2
  check_all
  restart empty
  restart full
  echo "  took $((SECONDS - began)) s" >&2
}

# versions register|read FOLDER
versions() { /usr/bin/python3 -B bench/registry/versions.py "$1" "$(endpoint http "$registry_folder/$2")" "$registry_subjects"; }

# look_up_both NAME SECONDS
look_up_both() {
  look_up "$1_id" "$2" /schemas/ids/%d $((registry_subjects * 10))
  look_up "$1_latest" "$2" /subjects/orders-%d-value/versions/latest "$registry_subjects"
}

# look_up NAME SECONDS PATH HIGHEST
look_up() {
  local server_pid=$lookups_pid address before figures count rate
  address=$(endpoint http "$registry_folder/lookups")
  before=$(processor_seconds)
  figures=$(taskset -c "$client_core" wrk -t 1 -c 32 -d "$2" -s bench/registry/lookups.lua "http://${address#http://}" -- "$3" "$4" | tail -1)
  read -r count rate <<<"$figures"
  note "$1" "$rate"
  note "$1_core" "$(processor_seconds | awk -v before="$before" -v count="$count" '{ print count / ($1 - before) }')"
}

# Each round has a new server, because deleted records keep their space for five minutes. It optimizes each method at the first call.
check_all() {
  local producer size
  DOTNET_TieredCompilation=0 DOTNET_ReadyToRun=0 start_server "$registry_folder/checks"
  check payload streamhouse.value.payload.validation replay 150
  for producer in single kcat; do
    for size in 100 1000; do check "${producer}_$size" confluent.value.schema.validation "$producer" "$size"; done
  done
  stop_server
  rm -r "$registry_folder/checks"
}

# check NAME SETTING PRODUCER RECORD_BYTES
check() {
  local figures figure
  "$programs/streamctl" topic create "$1-off" --partitions 1 >/dev/null
  "$programs/streamctl" topic create "$1-on" --partitions 1 --config "$2=true" >/dev/null
  figures=$(/usr/bin/python3 -B bench/registry/produce.py "$kafka_address" "$(endpoint http "$registry_folder/checks")" "$server_pid" "$1" "$3" "$4")
  for figure in {off,on}_{rate,time,mb}; do
    note "$1_$figure" "${figures%% *}"
    figures=${figures#* }
  done
  for figure in rate time; do note "$1_$figure" "$(ratio "$1_on_$figure" "$1_off_$figure")"; done
}

# restart empty|full
restart() {
  start_server "$registry_folder/$1"
  note "$1_ready" "$ready_ms"
  [ "$1" = empty ] || versions read "$1"
  note "$1_resident" "$(resident_mib)"
  note "$1_peak" "$(peak_mib)"
  [ "$1" = empty ] || note added "$(difference full_resident empty_resident)"
  stop_server
}

# row_check TITLE NAME
row_check() {
  echo "| $1 | $(summary "$2_off_rate") | $(summary "$2_rate" %.3f) |" \
    "$(summary "$2_off_time") | $(summary "$2_on_time") | $(summary "$2_time" %.3f) |"
}

# row_restart TITLE FIGURE
row_restart() { echo "| $1 | $(summary "empty_$2") | $(summary "full_$2") |"; }

table_registry() {
  local producer size
  heading "look-ups on one core (target: 20,000/s)" "a second" "a second of the server's processor time"
  echo "| a schema by its id | $(summary lookups_id) | $(summary lookups_id_core) |"
  echo "| the latest version of a subject | $(summary lookups_latest) | $(summary lookups_latest_core) |"
  echo
  heading "check (target for ids: a rate above 0.98)" "records/s without" "ratio of the rates" "server's ns a record without" with ratio
  for producer in kcat single; do
    for size in 100 1000; do row_check "ids, $size bytes, $producer" "${producer}_$size"; done
  done
  row_check "Avro payloads, 150 bytes, replay" payload
  echo
  echo "Checked Avro payload for a second of the server's whole processor time (target: 100 MB): $(summary payload_on_mb) MB"
  echo
  heading "after a restart" "empty registry" "100,000 versions"
  row_restart "until the server is ready, ms" ready
  row_restart "resident after a look-up of all, MiB" resident
  row_restart "peak, MiB" peak
  echo "| resident above the empty registry, MiB (target: under 200) | | $(summary added) |"
}
