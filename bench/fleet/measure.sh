#!/usr/bin/env bash
# Measures how a fleet of servers over PostgreSQL and S3 moves partitions. Prints "name value" lines. Called by bench/fleet.sh.
set -euo pipefail
. bench/lib.sh
start_stores
node() { start "$1" --set Mode=Distributed --create-bucket; }

now() { date +%s%N; }
since() { awk -v a="$1" -v b="$(now)" 'BEGIN { printf "%.2f", (b - a) / 1e9 }'; }
# until_status FILTER: waits until jq's filter is true for the cluster's status.
until_status() {
  for _ in $(seq 1200); do
    [ "$(ctl cluster status --output json 2>/dev/null | jq "$1" 2>/dev/null)" != true ] || return 0
    sleep 0.05
  done
  echo "The cluster has not reached: $1" >&2
  exit 1
}

node node-1
ready node-1
ctl topic create small --partitions 9 >/dev/null
began=$(now)
node node-2; node node-3
ready node-2 node-3
joined=$(now)
until_status '[.agents[].partitions] == [3, 3, 3]'
echo "rebalance_9 $(since "$joined")"

# Every server logs how long a hand-over took, from the last append before it to the first possible one after it.
for i in $(seq 40); do ctl partition move "small/$((i % 9))" --to "node-$((i % 3 + 1))" >/dev/null; done
sed -nE 's/.* moved to agent .* in ([0-9]+) ms$/\1/p' "$work"/node-*.log >"$work/handovers"
for p in 50 99; do echo "handover_p$p $(percentile $p <"$work/handovers")"; done
ctl cluster rebalance >/dev/null

query() { "$(ls -d /usr/lib/postgresql/*/bin | tail -1)/psql" "$DATABASE_URL" -qAtc "$1"; }
query 'CREATE EXTENSION pg_stat_statements'
sleep 8
query 'SELECT pg_stat_statements_reset()' >/dev/null
sleep 30
echo "rest $(query "SELECT round(sum(calls) / 30 / 3, 2) FROM pg_stat_statements WHERE query !~ '^(BEGIN|COMMIT)'")"

ctl topic create wide --partitions 3000 >/dev/null
until_status '(.leaderless | length) == 0 and .partitions == 3009'
sleep 5
began=$(now)
kill -9 "${pids[node-3]}"
until_status '(.leaderless | length) == 0 and (.agents | length) == 2'
echo "killed $(since "$began")"
node node-3
ready node-3
until_status '[.agents[].partitions] | min > 950'
sleep 5
began=$(now)
kill -STOP "${pids[node-3]}"
until_status '(.leaderless | length) == 0 and (.agents | length) == 2'
echo "frozen $(since "$began")"
kill -CONT "${pids[node-3]}"

ctl topic create huge --partitions 6991 >/dev/null
until_status '(.leaderless | length) == 0 and .partitions == 10000 and ([.agents[].partitions] | min) > 3200'
sleep 5
node node-4
ready node-4
began=$(now)
until_status '(.leaderless | length) == 0 and ([.agents[].partitions] | min) > 2400'
echo "rebalance_10000 $(since "$began")"
