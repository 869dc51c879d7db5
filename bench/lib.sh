# The harness of the benchmarks. Sourced, from the root of the repository.
# It creates the folder $work. When the script ends, it stops the processes in $pids and the stores, and deletes the folder.

programs=$PWD/artifacts
work=$(mktemp -d)
declare -A pids=() ports=()
cleanup() {
  stop "${!pids[@]}"
  [ ! -d "$work/s3" ] || eng/s3-server.sh stop "$work/s3" || true
  [ ! -d "$work/postgres" ] || eng/postgres.sh remove "$work/postgres" || true
  rm -rf "$work"
}
trap cleanup EXIT

# build_load kload|qload: compiles that client into $work.
build_load() { gcc -O2 -march=native "bench/kafka/$1.c" -o "$work/$1" -lssl -lcrypto; }

# --- Processes

# spawn NAME COMMAND...: starts a process that writes to $work/NAME.log.
spawn() { "${@:2}" >>"$work/$1.log" 2>&1 & pids[$1]=$!; }

# await PID LOG COMMAND...: waits until the command succeeds. Ends the script if the process ends first, or after five minutes.
await() {
  local deadline=$((SECONDS + 300))
  until "${@:3}"; do
    kill -0 "$1" 2>/dev/null && [ $SECONDS -lt $deadline ] || { echo "A process did not start. The end of $2:" >&2; tail -20 "$2" >&2; exit 1; }
    sleep "${poll_seconds:-0.1}"
  done
}

# end_processes SIGNAL NAME...
end_processes() {
  local name
  for name in "${@:2}"; do kill "-$1" "${pids[$name]}" || true; done
  for name in "${@:2}"; do wait "${pids[$name]}" || true; unset "pids[$name]"; done
} 2>/dev/null
stop() { end_processes TERM "$@"; }
crash() { end_processes KILL "$@"; }

# choose_ports NAME...: gives each name another free port in $ports.
choose_ports() {
  local port
  for port in $(eng/free-port.sh $#); do ports[$1]=$port; shift; done
}

# --- A single server. Clients use the last one that was started.

server_pid=
start_server() { # data folder, settings...
  local data=$1; shift
  rm -f "$data/endpoints.json"
  local began=$(milliseconds)
  "$programs/streamhouse" --data-dir "$data" --grpc-port 0 --http-port 0 --kafka-port 0 --log-level "${log_level:-warning}" "$@" \
    >"$work/server.log" 2>&1 &
  server_pid=$!; pids[server-$server_pid]=$server_pid
  poll_seconds=0.005 await "$server_pid" "$work/server.log" test -s "$data/endpoints.json"
  ready_ms=$(($(milliseconds) - began))
  STREAMHOUSE_ADDR=$(endpoint grpc "$data")
  kafka_address=$(endpoint kafka "$data")
  export STREAMHOUSE_ADDR
}
endpoint() { sed -nE "s/.*\"$1\": *\"([^\"]+)\".*/\1/p" "$2/endpoints.json"; }
stop_server() { kill -0 "$server_pid"; stop "server-$server_pid"; }
processor_seconds() { awk '{ print ($14 + $15) / 100 }' "/proc/$server_pid/stat"; }
peak_mib() { awk '/VmHWM/ { printf "%.0f", $2 / 1024 }' "/proc/$server_pid/status"; }
resident_mib() { awk '/VmRSS/ { print $2 / 1024 }' "/proc/$server_pid/status"; }

# --- Servers with names, and their stores

# start NAME ARGUMENT...: starts a server on free ports. NAME is also its AGENT_ID. ports[kafka-NAME] chooses Kafka's port.
start() {
  rm -f "$work/$1.json"
  AGENT_ID=$1 spawn "$1" setsid "$programs/streamhouse" --set "EndpointsFile=$work/$1.json" --grpc-port 0 --http-port 0 \
    --kafka-port "${ports[kafka-$1]:-0}" "${@:2}"
}
ready() {
  local name
  for name in "$@"; do await "${pids[$name]}" "$work/$name.log" test -s "$work/$name.json"; done
}

# address NAME LISTENER: prints the address of a server's listener: grpc, http or kafka.
address() { jq -r ".$2" "$work/$1.json"; }
ctl() { "$programs/streamctl" "$@" -a "$(address node-1 grpc)"; }

# start_node CLUSTER-NUMBER ARGUMENT...: starts a node of a Raft cluster. It and the seeds, CLUSTER-1 to CLUSTER-3, need their names in $ports.
start_node() {
  local cluster=${1%-*}
  [ -e "$work/secret" ] || od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$work/secret"
  start "$1" --set Mode=Cluster --set "Peers:SecretPath=$work/secret" --set "Peers:Port=${ports[$1]}" --data-dir "$work/$1" \
    --set "Cluster:Seeds=127.0.0.1:${ports[$cluster-1]},127.0.0.1:${ports[$cluster-2]},127.0.0.1:${ports[$cluster-3]}" "${@:2}"
}

# start_postgres SETTING...: prints the database's URL. PostgreSQL runs as another user.
start_postgres() { chmod 755 "$work"; eng/postgres.sh start "$work/postgres" "$(eng/free-port.sh)" "$@"; }

# start_s3 [PEM]: with a file that has a key and its certificate, the server talks HTTPS.
start_s3() {
  local variables
  # In two steps, so that a failure ends the script. Otherwise the servers would turn to Amazon S3.
  variables=$(eng/s3-server.sh start "$work/s3" "$(eng/free-port.sh)" "$@")
  export $variables
}

start_stores() {
  eng/test-tools.sh >&2
  DATABASE_URL=$(start_postgres shared_preload_libraries=pg_stat_statements)
  export DATABASE_URL STREAMHOUSE_BUCKET=bench
  start_s3 "$@"
}

# start_proxy slow-store|slow-reads: puts a proxy of bench/fleet before the S3 server. The servers that start later use it.
start_proxy() {
  choose_ports proxy
  node "bench/fleet/$1.cjs" "${ports[proxy]}" "$AWS_ENDPOINT_URL" &
  pids[proxy]=$!
  AWS_ENDPOINT_URL=http://127.0.0.1:${ports[proxy]}
}

# --- Figures

milliseconds() { echo $(($(date +%s%N) / 1000000)); }

# metric ADDRESS NAME: prints the sum of a server's metric.
metric() { curl -s "$1/metrics" | awk -v name="streamhouse_$2" 'index($1, name) == 1 { sum += $NF } END { printf "%.0f", sum }'; }
field() { tr -d '\n' | sed -E "s/.*\"$1\": *([0-9.eE+-]+).*/\1/"; }

declare -A results
note() { results[$1]+="$2 "; }
last() { awk '{ print $NF }' <<<"${results[$1]}"; }
ratio() { awk -v a="$(last "$1")" -v b="$(last "$2")" 'BEGIN { print (b > 0 ? a / b : 1) }'; }
difference() { awk -v a="$(last "$1")" -v b="$(last "$2")" 'BEGIN { print a - b }'; }
noted() { tr ' ' '\n' <<<"${results[$1]:-}" | sed '/^$/d'; }
summary() { noted "$1" | sort -g | awk -v f="${2:-%.0f}" '
  { v[NR] = $1 } END { if (NR == 0) print "not measured"; else { m = NR % 2 ? v[(NR + 1) / 2] : (v[NR / 2] + v[NR / 2 + 1]) / 2
  printf f " (" f " to " f ")\n", m, v[1], v[NR] } }'; }

# percentile PERCENT [FORMAT]: of the numbers on the standard input.
percentile() { sort -g | awk -v p="$1" -v f="${2:-%s}" '{ v[NR] = $1 } END { printf NR ? f : "not measured", v[int((NR * p + 99) / 100)] }'; }

# note_lines PREFIX: notes the "name value" lines of the standard input.
note_lines() {
  local name value
  while read -r name value; do note "$1$name" "$value"; done
}

# heading TITLE...: prints the first two lines of a table.
heading() { printf '| %s ' "$@"; echo '|'; printf '| --- %.0s' "$@"; echo '|'; }
processor_name() { sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -1; }
runtime_version() { dotnet --list-runtimes | awk '/NETCore.App/ { v = $2 } END { print v }'; }

# run SERVER ARGUMENT...: prints the result of one run of streamctl bench.
run() {
  local server=$1
  shift
  timeout -s INT 30 artifacts/streamctl bench "$@" -a "$(address "$server" grpc)" --output json 2>/dev/null
}

# keep NAME SERVER: notes a result with its latencies.
keep() {
  local out value
  out=$(cat)
  for value in p50 p95 p99; do note "$1_$2_$value" "$(field $value <<<"$out")"; done
  note "$1_$2" "$(field recordsPerSecond <<<"$out")"
}

# timed NAME COMMAND...: notes the command's seconds as NAME, and its peak memory as NAME_mib.
timed() {
  local figures
  figures=$(/usr/bin/python3 bench/recovery/client.py time "${@:2}")
  note "$1" "${figures% *}"
  note "$1_mib" "${figures#* }"
  echo "  $1: $figures" >&2
}

# in_turn ROUND ONE OTHER: runs two functions, in the opposite order of the last round.
in_turn() { if (($1 % 2)); then "$2"; "$3"; else "$3"; "$2"; fi; }

# --- etcd, the peer of a cluster

start_etcd() {
  local n members=
  choose_ports etcd-{1,2,3} etcd-client-{1,2,3}
  for n in 1 2 3; do members+=,etcd-$n=http://127.0.0.1:${ports[etcd-$n]}; done
  for n in 1 2 3; do
    spawn "etcd-$n" etcd --name "etcd-$n" --data-dir "$work/etcd-$n" --initial-cluster "${members#,}" \
      --listen-peer-urls "http://127.0.0.1:${ports[etcd-$n]}" --initial-advertise-peer-urls "http://127.0.0.1:${ports[etcd-$n]}" \
      --listen-client-urls "$(etcd_url $n)" --advertise-client-urls "$(etcd_url $n)"
  done

  # A gRPC frame with a PutRequest: the key is "k", and the value has 8 bytes.
  printf '\0\0\0\0\015\012\001k\022\01012345678' >"$work/put"
}

etcd_url() { echo "http://127.0.0.1:${ports[etcd-client-$1]}"; }
etcd_status() { curl -fsS "$(etcd_url "$1")/v3/maintenance/status" --data '{}' | jq -r "$2"; }

# The cluster and etcd both get 256 requests in flight.
run_commits() { "$work/kload" commit "$(address node-1 kafka | sed 's/.*://')" bench groups=256 "duration=$1" | field commitsPerSecond; }

# h2load does not read the status of gRPC. The revision counts the puts that have succeeded.
measure_puts() {
  local n before
  for n in 1 2 3; do [ "$(etcd_status $n '.leader == .header.member_id')" = false ] || break; done
  before=$(etcd_status "$n" .header.revision)
  h2load -c 4 -m 64 -D "$seconds" -d "$work/put" -H 'content-type: application/grpc' -H 'te: trailers' \
    "$(etcd_url "$n")/etcdserverpb.KV/Put" >/dev/null
  note puts $((($(etcd_status "$n" .header.revision) - before) / seconds))
}

# --- Pairs of servers

# Compares two servers, "off" and "on", where the difference is small. The speed of a machine changes by far more from one run to the next. So both
# take the same records at the same time, and a round compares their processor time. Needs kcat.
# TOGETHER_RECORDS sets the size of a measurement.

together_records=${TOGETHER_RECORDS:-2000000}
declare -A together_pid together_kcat_options

# together_start SIDE SETTING...
together_start() {
  [ -e "$work/lines" ] || awk -v n="$together_records" 'BEGIN { while (n--) printf "%0100d\n", n }' >"$work/lines"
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
