#!/usr/bin/env bash
# Twenty workers empty a queue on three nodes, through faults. Called by demo.sh.
set -euo pipefail
[ $# = 0 ] || { echo "usage: ./demo.sh queue" >&2; exit 2; }

. demo/harness.sh
trap clean_up EXIT

queue=topics/jobs/queues/workers

say "Starting three nodes"
node node-1; node node-2; node node-3
ready node-1 node-2 node-3
servers=$(address node-1 http),$(address node-2 http),$(address node-3 http)

say "Creating a queue with key order, backoff and dead letters"
ctl node-1 topic create jobs --partitions 6
ctl node-1 topic create jobs.dead --partitions 1 --config errors.deadletterqueue.group.enable=true
curl -fsS -X PUT "$(address node-1 http)/v1/$queue" --json '{"settings":{
  "streamhouse.order":"key", "streamhouse.retry.backoff.ms":"100",
  "errors.deadletterqueue.topic.name":"jobs.dead", "errors.deadletterqueue.copy.record.enable":"true"}}' >/dev/null

say "Sending 40 jobs for each of 50 keys. One job kills every worker that gets it"
/usr/bin/python3 demo/workers.py send "$(address node-1 kafka)"

say "Starting twenty workers. Four are slow, and five will be killed"
client workers /usr/bin/python3 demo/workers.py work "$servers" "$folder/journal"
await node-1 $queue '.lag < 1400'

victim=$(leader_of node-1 jobs/0)
say "Killing $victim, which leads jobs/0"
crash "$victim"
[ "$victim" = node-1 ] && survivor=node-2 || survivor=node-1
await_end workers
ctl "$survivor" queue describe jobs workers

say "Auditing the workers' journal and the dead letters"
/usr/bin/python3 demo/workers.py audit "$servers" "$folder/journal"
