#!/usr/bin/env bash
# Four disasters strike a fleet while a Kafka client writes. An audit follows each recovery. Called by demo.sh.
set -euo pipefail
[ $# = 0 ] || { echo "usage: ./demo.sh recovery" >&2; exit 2; }

. demo/harness.sh
trap clean_up EXIT

streamctl() { echo "\$ streamctl $*" >&2; artifacts/streamctl "$@" </dev/null; }
ledger() { /usr/bin/python3 demo/ledger.py "$1" "$(address agent-1 kafka)" "$folder/ledger" "${@:2}"; }
now() { date -u +%FT%T.%3NZ; }

# A rebuild waits for four milestone intervals. With the default, that is four minutes.
start_fleet() {
  for name in agent-1 agent-2; do start $name --set Mode=Distributed --set Lifecycle:MilestoneInterval=2s; done
  ready agent-1 agent-2
  STREAMHOUSE_ADDR=$(address agent-1 grpc)
}
start_load() {
  client load /usr/bin/python3 demo/ledger.py write "$(address agent-1 kafka)" "$folder/ledger"
  ledger wait
}
new_bucket() {
  new_s3
  curl -fsS -X PUT "${AWS_ENDPOINT_URL:?}/$STREAMHOUSE_BUCKET" --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    --user "${AWS_ACCESS_KEY_ID:?}:${AWS_SECRET_ACCESS_KEY:?}"
}

say "Starting PostgreSQL, an S3 server, two agents, and a producer"
export STREAMHOUSE_ADDR
new_database
new_bucket
start_fleet
# Otherwise the producer would create an empty topic in the place of the deleted one.
streamctl cluster config set auto.create.topics.enable=false >/dev/null
streamctl topic create orders --partitions 3
start_load
streamctl group reset-offsets billing --topic orders --to-offset 7 --execute >/dev/null

say "1. The topic is deleted by mistake, and undeleted"
streamctl topic delete orders
streamctl topic undelete orders
ledger audit

say "2. Bad records arrive. The topic goes back to the time before them"
before=$(now)
streamctl checkpoint create
good=$(now)
streamctl produce orders bad-1 bad-2 bad-3
streamctl topic restore orders --at "$good"
ledger give-up "$before"
ledger audit

say "3. The servers are killed, and the database is destroyed. The bucket alone rebuilds it"
streamctl checkpoint create
ledger wait
crash agent-1 agent-2 load
new_database
streamctl cluster rebuild || {
  [ $? = 5 ]
  echo "The kill has left an upload behind a gap. The audit shows that it was never acknowledged."
  streamctl cluster rebuild --accept-loss
}
start_fleet
start_load
ledger audit

say "4. After a backup, servers, database and bucket are destroyed. The backup restores them"
before=$(now)
streamctl backup create --to "$folder/vault"
streamctl cluster drill --from "$folder/vault"
crash agent-1 agent-2 load
new_database
new_bucket
streamctl cluster restore --from "$folder/vault" --at "$(now)"
ledger give-up "$before"
start_fleet
start_load
ledger audit

say "All four audits have passed"
