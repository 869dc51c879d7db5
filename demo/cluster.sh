#!/usr/bin/env bash
# Three nodes of a Raft cluster on loopback, without a database and without a bucket. Called by demo.sh.
set -euo pipefail

keep=
case "$#:${1:-}" in
  0:) ;;
  1:--keep) keep=1 ;;
  *) echo "usage: ./demo.sh cluster [--keep]" >&2; exit 2 ;;
esac

. demo/harness.sh
trap clean_up EXIT

brokers=$(printf '127.0.0.1:%s,' "${kafka_port[@]}")

say "Starting three nodes of StreamHouse, and nothing else"
node node-1; node node-2; node node-3
ready node-1 node-2 node-3
ctl node-1 node list

say "Creating quorum topics: a majority of three replicas syncs each record"
ctl node-1 topic create orders --partitions 6
ctl node-1 topic create payments --partitions 1 --replication-factor 3
leader=$(leader_of node-1 payments/0)
ctl node-1 partition replicas payments

say "Writing and reading at each level. Every response names the level that it reached"
for acks in 1 all; do
  curl -fsSL --retry 5 "$(address "$leader" http)/v1/topics/payments/records?acks=$acks" --json '{"records":[{"value":"paid"}]}' |
    jq -r --arg acks "$acks" '.records[0] | "  acks=\($acks): offset \(.offset), durability \(.durability)"'
done
for level in eventual strong linearizable; do
  curl -fsSL --retry 5 "$(address "$leader" http)/v1/topics/payments/partitions/0/records?consistency=$level" |
    jq -r '"  \(.consistency) read: \(.records | length) records"'
done

say "Writing with an idempotent Kafka producer from now on"
client audit /usr/bin/python3 demo/load.py audit "${brokers%,}" "$folder/stop" orders=6
sleep 2

leader=$(leader_of node-1 payments/0)
say "Killing $leader, which leads payments/0 (SIGKILL), and starting it again"
servers=("$(address node-1 http)" "$(address node-2 http)" "$(address node-3 http)")
{ /usr/bin/python3 demo/failover.py payments "${pids[$leader]}" "${servers[@]}" 2>&1; wait "${pids[$leader]}" || true; } 2>/dev/null
node "$leader"
ready "$leader"

leader=$(get node-1 cluster/nodes | jq -r .leader)
say "Killing $leader, which leads the metadata (SIGKILL), and starting it again"
crash "$leader"
sleep 2
node "$leader"
ready "$leader"

say "Killing node-2, deleting its folder, and starting it again"
crash node-2
rm -r "$folder/node-2"
node node-2
ready node-2
ctl node-1 node join node-2 --timeout 60s

say "Adding node-4, moving a replica of orders/0 to it, and rolling that back"
node node-4
ready node-4
leader_of node-1 orders/0 >/dev/null
ctl node-1 partition reassign orders/0 --to node-4,node-1,node-2 --timeout 60s
ctl node-1 partition rollback orders/0 --timeout 60s

say "Letting node-3 leave"
ctl node-1 node leave node-3 --timeout 60s
await_end node-3 || { echo "node-3 did not stop cleanly." >&2; exit 1; }

say "Killing all nodes at once, and starting them again"
crash node-1 node-2 node-4
node node-1; node node-2; node node-4
ready node-1 node-2 node-4
sleep 2
ctl node-4 node list

say "Reading everything back"
touch "$folder/stop"
await_end audit

if [ -n "$keep" ]; then
  trap - EXIT
  say "The nodes keep running"
  cat <<END
  Kafka      $(address node-1 kafka), $(address node-2 kafka), $(address node-4 kafka)
  streamctl  export STREAMHOUSE_ADDR=$(address node-1 grpc); artifacts/streamctl node list
  console    $(address node-1 http)
  logs       $folder/*.log
  stop       kill ${pids[*]}; rm -r $folder
END
fi
