#!/usr/bin/env bash
# Three nodes find a skewed load and even it out. Then a hot topic is split under librdkafka and .NET clients. Called by demo.sh.
set -euo pipefail
[ $# = 0 ] || { echo "usage: ./demo.sh elastic" >&2; exit 2; }

. demo/harness.sh
trap clean_up EXIT
brokers=127.0.0.1:${kafka_port[node-1]}

# By default, these steps take minutes.
settings=(--set Balance:ReportInterval=1s --set Balance:HotAfter=2s --set Balance:RelieveAfter=3s --set Balance:HotBytesPerSecond=100000)

show() { echo "\$ streamctl $*"; ctl node-1 "$@" </dev/null; }
clients() { exec /usr/bin/python3 demo/elastic.py "$1" "$brokers" "$folder" "${@:2}"; }

say "Starting three nodes, with shortened times of the balancer"
for name in node-1 node-2 node-3; do node $name "${settings[@]}"; done
ready node-1 node-2 node-3
show topic create clicks --partitions 9 --durability object
await node-1 cluster/assignments '[.assignments[] | select(.state == "active") | .leader] | group_by(.) | map(length) == [3, 3, 3]'

say "1. Each node leads three partitions, but those of node-1 get most records"
read -ra busy < <(get node-1 'cluster/assignments?agent=node-1' | jq -r '[.assignments[].partition] | join(" ")')
client skew clients skew "${busy[@]}"
await node-1 'cluster/loads?hot=true' '[.partitions[] | select(.largestKeyShare)] | length == 3'
show partition list --hot
await node-1 cluster/balance '.planned != []'
show cluster balance --dry-run

say "2. The balancer evens the load out"
show cluster config set balance=load | sed -n '1p; /^balance /p'
await node-1 cluster/loads '[.agents[].bytesPerSecond] | length == 3 and min > 100000 and max <= 1.2 * add / 3'
show cluster balance
touch "$folder/stop-clicks"
await_end skew

say "3. librdkafka and .NET producers make a quorum topic hot. A consumer group of each kind reads it"
show topic create orders --partitions 2
dotnet_producer() { exec artifacts/streamctl produce orders --key-separator : -a "$(address node-2 grpc)" < <(clients lines); }
dotnet_consumer() { exec artifacts/streamctl consume orders --group dotnet --follow -o raw -a "$(address node-3 grpc)" >"$folder/read-dotnet"; }
client kafka-producer clients write
client dotnet-producer dotnet_producer
client kafka-consumer clients read librdkafka
client dotnet-consumer dotnet_consumer
await node-1 'cluster/loads?hot=true&topic=orders' '[.partitions[] | select(.largestKeyShare)] | length == 2'
show partition list --hot --topic orders

say "4. The topic is split under this load"
show topic split orders --partitioner murmur2
await node-1 'cluster/loads?topic=orders' '[.partitions[] | select(.bytesPerSecond > 0)] | length == 4'
sleep 2
touch "$folder/stop-orders"
await_end kafka-producer
await_end dotnet-producer
get node-1 topics/orders/splits | jq -r '.children[] | "Partition \(.partition) continues keys of partition \(.parent), after its offset \(.splitOffset)."'

say "5. Two more consumers start from the beginning. The audit checks the order of each key for all four"
client late-consumer clients read late-librdkafka
ctl node-1 consume orders -o raw >"$folder/read-late-dotnet"
(clients audit librdkafka dotnet late-librdkafka late-dotnet)

say "All audits have passed"
