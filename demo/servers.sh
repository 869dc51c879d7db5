# Functions that start, find and stop servers. The demos source this file.
. eng/free-port.sh
folder=$(mktemp -d "${TMPDIR:-/tmp}/streamhouse-demo.XXXXXX")
chmod 755 "$folder"
declare -gA pids=()

say() { printf '\n\033[1m%s\033[0m\n' "$*"; }

# start NAME ARGUMENT...: starts a server on free ports. NAME is also its AGENT_ID. $fixed_kafka_port chooses Kafka's port.
start() {
  local name=$1
  shift
  rm -f "$folder/$name.json"
  AGENT_ID=$name setsid artifacts/streamhouse --set "EndpointsFile=$folder/$name.json" --grpc-port 0 --http-port 0 --kafka-port "${fixed_kafka_port:-0}" \
    "$@" >>"$folder/$name.log" 2>&1 &
  pids[$name]=$!
}

# ready NAME...: waits until servers serve clients.
ready() {
  local name
  for name in "$@"; do
    for _ in $(seq 600); do
      [ ! -e "$folder/$name.json" ] || continue 2
      kill -0 "${pids[$name]}" 2>/dev/null || break
      sleep 0.1
    done
    echo "$name did not start. The end of its log:" >&2
    tail -5 "$folder/$name.log" >&2
    exit 1
  done
}

# address NAME LISTENER: prints the address of a server's listener: grpc, http or kafka.
address() { jq -r ".$2" "$folder/$1.json"; }

stop_servers() {
  local pid
  for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null || true; done
  for pid in "${pids[@]}"; do wait "$pid" 2>/dev/null || true; done
}
