# shellcheck shell=bash disable=SC2034,SC2154
# Functions that start regions of one server each, with a distant network between them. Source demo/servers.sh first.
declare -gA wan_ports=()

# wan COMMAND...: sends a command to demo/wan.cjs, and leaves its answer in $REPLY.
wan() {
  echo "$*" >&"${WAN[1]}"
  read -r <&"${WAN[0]}"
}

# start_wan MILLISECONDS REGION...: starts a network with that round trip.
start_wan() {
  local name
  coproc WAN { exec node demo/wan.cjs "$1"; }
  pids["wan"]=$WAN_PID
  for name in "${@:2}"; do
    wan open "$name"
    wan_ports[$name]=$REPLY
  done
}

# start_region NAME ARGUMENT...: starts a server with a link to each other region.
# A link connects to the address that its source advertises. So links get a listener of their own, which advertises the network's port.
start_region() {
  local other links=()
  for other in "${!wan_ports[@]}"; do
    [ "$other" = "$1" ] || links+=(--set "Links:$other:Address=127.0.0.1:${wan_ports[$other]}")
  done
  start "$1" --data-dir "$folder/$1" --set "Regions:Name=$1" "${links[@]}" \
    --set Kafka:Listeners=wan://127.0.0.1:0 --set "Kafka:AdvertisedListeners=wan://127.0.0.1:${wan_ports[$1]}" "${@:2}"
}

# connect_regions NAME...: waits for the servers, and connects them to the network.
connect_regions() {
  local name listener
  ready "$@"
  for name in "$@"; do
    listener=$(address "$name" kafkaListeners.wan)
    wan route "$name" "${listener##*:}"
  done
}
