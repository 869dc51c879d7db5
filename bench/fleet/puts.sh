#!/usr/bin/env bash
# Measures the latency of 1,000 partitions on one agent over a slow store. Prints "name value" lines. Called by bench/puts.sh.
set -euo pipefail
. bench/lib.sh
rate=$1 seconds=${BENCH_SECONDS:-40}
# The runtime optimizes a method after 60 calls. At four uploads a second that takes 15 s, and compiling takes some more.
warm_up=25

start_stores
start_proxy slow-store

# measure NAME ARGUMENT...
measure() {
  local name=$1
  start agent --set Mode=Distributed --create-bucket "${@:2}"
  ready agent
  STREAMHOUSE_ADDR=$(address agent grpc)
  export STREAMHOUSE_ADDR
  artifacts/streamctl topic create "$name" --partitions 1000 >/dev/null
  artifacts/streamctl bench produce "$name" --rate "$rate" --count $((rate * (warm_up + seconds))) --warm-up $((rate * warm_up)) --output json \
    >"$work/produce.json" 2>"$work/produce.log" &
  pids[producer]=$!
  sleep "$warm_up"
  curl -fsS "$AWS_ENDPOINT_URL/puts" >/dev/null
  sleep "$seconds"
  curl -fsS "$AWS_ENDPOINT_URL/puts" | jq -r --arg name "$name" 'to_entries[] | "\($name)_store_\(.key) \(.value)"'
  wait "${pids[producer]}" || { tail -3 "$work/produce.log" >&2; exit 1; }
  jq -r --arg name "$name" '.latencyMs | "\($name)_p50 \(.p50)", "\($name)_p99 \(.p99)"' "$work/produce.json"
  curl -fsS "$(address agent http)/metrics" | awk -v name="$name" '
    /^streamhouse_commit_duration_seconds_sum/ { sum += $NF } /^streamhouse_commit_duration_seconds_count/ { count += $NF }
    END { print name "_commit", 1000 * sum / count }'
  artifacts/streamctl topic delete "$name" >/dev/null
  kill "${pids[agent]}"
  wait "${pids[agent]}"
  unset 'pids[agent]' 'pids[producer]'
}

measure default
measure economical --set ObjectUploads:PerSecondMax=4
