# shellcheck shell=bash disable=SC2154
# Compares an agent that has a cold server with one that has none, over a real PostgreSQL and an S3 server whose GETs take 30 ms. Sourced by bench.sh.
# The agents and the producer run on the first core. The cold server and the consumer run on the last one, as if they had another machine.

# 200 MB, three times the memory for blocks of objects.
backlog=200000
rate=10000

prepare_cold() {
  start_stores
  local side shared=(--set Mode=Distributed --set Fetch:ColdAfter=0s --set Merging:Enabled=false --set Tail:RetainedBytesMax=8388608)
  start_proxy slow-reads
  near=0 far=$(($(nproc) - 1))
  # The runtime would otherwise go on optimizing through all rounds. The precompiled code stays.
  export DOTNET_TieredCompilation=0
  start on "${shared[@]}" --set Cluster:AgentGroup=on --create-bucket
  ready on
  start off "${shared[@]}" --set Cluster:AgentGroup=off
  start cold "${shared[@]}" --set Cluster:AgentGroup=on --set Role=Cold --set "Cache:Folder=$work/cache"
  ready off cold
  for side in on off; do
    artifacts/streamctl topic create "$side" --partitions 4 -a "$(address "$side" grpc)" >/dev/null
    artifacts/streamctl topic create "$side-backlog" --partitions 4 -a "$(address "$side" grpc)" >/dev/null
    run "$side" produce "$side-backlog" --count "$backlog" --size 1000 >/dev/null
    taskset -apc "$near" "${pids[$side]}" >/dev/null
    write "$side" >/dev/null
    reread "$side" >/dev/null
  done
  taskset -apc "$far" "${pids[cold]}" >/dev/null
}

# on_core CORE COMMAND...
on_core() { (taskset -pc "$1" "$BASHPID" >/dev/null; shift; "$@"); }
write() { on_core "$near" run "$1" produce "$1" --count $((5 * rate / 2)) --warm-up $((rate / 2)) --rate "$rate"; }
reread() { on_core "$far" run "$1" consume "$1-backlog" --count "$backlog"; }

round_cold() {
  local side reader
  for side in $([ $(($1 % 2)) = 0 ] && echo on off || echo off on); do
    note "alone_$side" "$(write "$side" | field p99)"
    touch "$work/rereading"
    while [ -e "$work/rereading" ]; do reread "$side" >/dev/null; done &
    reader=$!
    note "beside_$side" "$(write "$side" | field p99)"
    rm "$work/rereading"
    wait "$reader"
    note "rise_$side" "$(ratio "beside_$side" "alone_$side")"

    curl -s "$AWS_ENDPOINT_URL/gets" >/dev/null
    note "read_$side" "$(reread "$side" | field recordsPerSecond)"
    note "gets_$side" "$(curl -s "$AWS_ENDPOINT_URL/gets")"
  done
  note beside_ratio "$(ratio beside_on beside_off)"
  note read_ratio "$(ratio read_on read_off)"
}

table_cold() {
  cat <<T
| 4 partitions, GETs of 30 ms | with a cold server | without | ratio of each pair | target |
| --- | --- | --- | --- | --- |
| produce $rate records/s, p99, ms | $(summary alone_on %.1f) | $(summary alone_off %.1f) | | |
| the same while a consumer rereads | $(summary beside_on %.1f) | $(summary beside_off %.1f) | $(summary beside_ratio %.2f) | |
| p99 with the consumer, divided by p99 without | $(summary rise_on %.2f) | $(summary rise_off %.2f) | | ≤ 1.2 |
| reread $backlog records of 1,000 bytes again, records/s | $(summary read_on) | $(summary read_off) | $(summary read_ratio %.2f) | ≥ 2 |
| GETs of that reading | $(summary gets_on) | $(summary gets_off) | | 0 |
T
}
