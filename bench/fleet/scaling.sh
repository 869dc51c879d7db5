#!/usr/bin/env bash
# Measures what 4, 2 and 1 servers of a role (Agent or Api) carry with 15 % of a core each. Prints "name value" lines. Called by bench/scaling.sh.
set -euo pipefail
. bench/fleet/stores.sh
role=$1 seconds=${BENCH_SECONDS:-12}
servers=(node-1 node-2 node-3 node-4)

# The runtime optimizes hot code in the background, which would take most of such a small share for minutes. So the precompiled code stays.
export DOTNET_TieredCompilation=0

# API servers forward to one agent without a limit. It uploads less often, so that it leaves the processor to them.
if [ "$role" = Api ]; then
  start agent --set Mode=Distributed --create-bucket --set ObjectUploads:PerSecondMax=10
  ready agent
fi
for name in "${servers[@]}"; do start "$name" --set Mode=Distributed --set "Role=$role" --create-bucket; done
ready "${servers[@]}"

# saturate TOPIC SECONDS PERCENT: each server gets 16 partitions, and each partition one request at a time.
saturate() {
  local partitions=$((16 * ${#servers[@]})) files=("${servers[@]/#/$folder/}")
  curl -fsS "$(address node-1 http)/v1/topics" --json "{\"name\": \"$1\", \"partitions\": $partitions}" >/dev/null
  sleep 2 # until all servers know the topic
  bench/fleet/saturate.py "$1" "$partitions" "$2" "$3" "${files[@]/%/.json}"
  curl -fsS -X DELETE "$(address node-1 http)/v1/topics/$1" >/dev/null
}

saturate warm-up 5 100 >/dev/null
for count in 4 2 1; do
  for name in "${servers[@]:count}"; do
    kill "${pids[$name]}"
    wait "${pids[$name]}"
    unset "pids[$name]"
  done
  servers=("${servers[@]:0:count}")
  saturate "servers-$count" "$seconds" 15 | awk -v name="${role}_$count" '{ print name, $1; print name "_used", $2 }'
done
