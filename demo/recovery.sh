#!/usr/bin/env bash
# Four disasters strike a fleet while a Kafka client writes. An audit follows each recovery. Called by demo.sh.
set -euo pipefail
[ $# = 0 ] || { echo "usage: ./demo.sh recovery" >&2; exit 2; }

# shellcheck source=/dev/null
. demo/servers.sh
: "${folder:?}"
declare -A pids
stop_stores() {
  eng/s3-server.sh stop "$folder/s3" || true
  eng/postgres.sh remove "$folder/postgres" || true
}
trap 'stop_servers; stop_stores; rm -rf "$folder"' EXIT

streamctl() { echo "\$ streamctl $*" >&2; artifacts/streamctl "$@" </dev/null; }
ledger() { /usr/bin/python3 demo/ledger.py "$1" "$(address agent-1 kafka)" "$folder/ledger" "${@:2}"; }
now() { date -u +%FT%T.%3NZ; }

# A rebuild waits for four milestone intervals. With the default, that is four minutes.
start_fleet() {
  for name in agent-1 agent-2; do start $name --set Mode=Distributed --set Lifecycle:MilestoneInterval=2s; done
  ready agent-1 agent-2
  STREAMHOUSE_ADDR=$(address agent-1 grpc)
}
kill_now() {
  for name in "$@"; do
    kill -9 "${pids[$name]}"
    wait "${pids[$name]}" 2>/dev/null || true
    unset "pids[$name]"
  done
}
start_load() {
  /usr/bin/python3 demo/ledger.py write "$(address agent-1 kafka)" "$folder/ledger" &
  pids[load]=$!
  ledger wait
}
new_database() {
  [ ! -d "$folder/postgres" ] || eng/postgres.sh remove "$folder/postgres"
  DATABASE_URL=$(eng/postgres.sh start "$folder/postgres")
}

# In two steps, so that a failure ends the script. Otherwise the servers would turn to Amazon S3.
new_bucket() {
  [ ! -d "$folder/s3" ] || eng/s3-server.sh stop "$folder/s3"
  variables=$(eng/s3-server.sh start "$folder/s3" "$(free_port)")
  for variable in $variables; do export "${variable?}"; done
  curl -fsS -X PUT "${AWS_ENDPOINT_URL:?}/$STREAMHOUSE_BUCKET" --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    --user "${AWS_ACCESS_KEY_ID:?}:${AWS_SECRET_ACCESS_KEY:?}"
}

say "Starting PostgreSQL, an S3 server, two agents, and a producer"
export DATABASE_URL STREAMHOUSE_ADDR STREAMHOUSE_BUCKET=demo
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
kill_now agent-1 agent-2 load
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
kill_now agent-1 agent-2 load
new_database
new_bucket
streamctl cluster restore --from "$folder/vault" --at "$(now)"
ledger give-up "$before"
start_fleet
start_load
ledger audit

say "All four audits have passed"
