# Compares two servers, "off" and "on", where the difference is small. The speed of a machine changes by far more from one run to the next. So both
# take the same records at the same time, and a round compares their processor time. Sourced by parts of bench.sh. Needs kcat.
# TOGETHER_RECORDS sets the size of a measurement.

together_records=${TOGETHER_RECORDS:-2000000}
declare -A together_pid together_kcat_options
awk -v n="$together_records" 'BEGIN { while (n--) printf "%0100d\n", n }' >"$work/lines"

# together_start SIDE SETTING...
together_start() {
  # The optimizing compiler would work for minutes, and take more time than the code that is measured.
  DOTNET_TieredCompilation=0 start_server "$work/$1" "${@:2}"
  together_pid[$1]=$server_pid
}

# together_round LOAD...: measures each load. A load is a function that takes a side.
together_round() {
  local load
  for load in "$@"; do
    together_pair "$load" "$load"
    note "ratio_$load" "$(ratio "on_$load" "off_$load")"
  done
}

# together_pair LOAD NAME: sends a load to both servers, and notes the processor time of each under the name.
together_pair() {
  local side clients=()
  local -A before
  for side in off on; do "$programs/streamctl" topic create bench --partitions 1 -a "$(endpoint grpc "$work/$side")" >/dev/null; done
  for side in $(shuf -e off on); do
    before[$side]=$(server_pid=${together_pid[$side]} processor_seconds)
    "$1" "$side" &
    clients+=($!)
  done
  for side in "${clients[@]}"; do wait "$side"; done
  for side in off on; do
    note "${side}_$2" "$(server_pid=${together_pid[$side]} processor_seconds | awk -v before="${before[$side]}" '{ print $1 - before }')"
  done
  for side in off on; do "$programs/streamctl" topic delete bench -a "$(endpoint grpc "$work/$side")" >/dev/null; done
}

load_native() {
  "$programs/streamctl" bench produce bench --count "$together_records" --batch-records 10000 --batch-bytes 1000000 \
    -a "$(endpoint grpc "$work/$1")" >/dev/null 2>&1
}
load_kafka() { together_kcat "$1" "$together_records"; }

# together_kcat SIDE COUNT OPTION...
together_kcat() {
  # shellcheck disable=SC2086
  timeout 120 kcat -P -b "$(endpoint kafka "$work/$1")" -t bench -c "$2" -X acks=all -X queue.buffering.max.messages=1000000 \
    ${together_kcat_options[$1]:-} "${@:3}" -l "$work/lines"
}

# together_row LOAD TITLE
together_row() { echo "| $2 | $(summary "off_$1" %.2f) | $(summary "on_$1" %.2f) | $(summary "ratio_$1" %.3f) |"; }
