#!/usr/bin/env bash
# Three agents and two API servers over one PostgreSQL database and one S3 bucket, all on loopback. Called by demo.sh.
set -euo pipefail

keep=
case "$#:${1:-}" in
  0:) ;;
  1:--keep) keep=1 ;;
  *) echo "usage: ./demo.sh distributed [--keep]" >&2; exit 2 ;;
esac

. demo/harness.sh
trap clean_up EXIT
agent() { start "$1" --set Mode=Distributed --set Role=Agent --set Kafka:Leaders=Api --create-bucket; }
api() { start "$1" --set Mode=Distributed --set Role=Api --set Kafka:Leaders=Api; }

say "Starting PostgreSQL, an S3 server, three agents and two API servers of StreamHouse"
new_database
new_s3
agent agent-1; agent agent-2; agent agent-3
ready agent-1 agent-2 agent-3
api api-1; api api-2
ready api-1 api-2

say "Creating the topics orders and users"
STREAMHOUSE_ADDR=$(address api-1 grpc)
export STREAMHOUSE_ADDR
artifacts/streamctl topic create orders --partitions 6 --config compression.type=lz4
artifacts/streamctl topic create users --partitions 3 --config compression.type=lz4
/usr/bin/python3 demo/load.py leaders "$(address api-2 kafka)"
artifacts/streamctl cluster status

say "Writing and reading through both API servers, by gRPC and HTTP"
artifacts/streamctl topic create notes --partitions 1
notes=()
for server in api-1 api-2; do
  artifacts/streamctl produce notes "by gRPC through $server" -a "$(address $server grpc)"
  curl -fsS "$(address $server http)/v1/topics/notes/records" --json "{\"records\":[{\"value\":\"by HTTP through $server\"}]}"
  echo
  notes+=("by gRPC through $server" "by HTTP through $server")
done
expect_notes() { diff - <(printf '%s\n' "${notes[@]}"); }
for server in api-1 api-2; do
  artifacts/streamctl consume notes --output raw -a "$(address $server grpc)" | expect_notes
  curl -fsS "$(address $server http)/v1/topics/notes/partitions/0/records?offset=0" | jq -r '.records[].value' | expect_notes
  echo "$server returns all ${#notes[@]} records by gRPC and by HTTP"
done

say "Writing with Kafka clients through both API servers, while an agent and an API server are killed (SIGKILL), and another agent stops"
client audit /usr/bin/python3 demo/load.py audit "$(address api-1 kafka),$(address api-2 kafka)" "$folder/stop" orders=6 users=3
sleep 3
crash agent-2
sleep 3
agent agent-2
ready agent-2
sleep 2
crash api-1
sleep 2
kill "${pids[agent-3]}"
await_end agent-3 || { echo "agent-3 did not stop cleanly." >&2; exit 1; }
sleep 2
agent agent-3; api api-1
ready agent-3 api-1
sleep 2
touch "$folder/stop"
await_end audit
/usr/bin/python3 demo/load.py leaders "$(address api-1 kafka)"

if [ -n "$keep" ]; then
  trap - EXIT
  say "The servers keep running"
  cat <<END
  Kafka      $(address api-1 kafka), $(address api-2 kafka)
  streamctl  export STREAMHOUSE_ADDR=$STREAMHOUSE_ADDR; artifacts/streamctl topic list
  logs       $folder/*.log
  stop       kill ${pids[*]}; eng/s3-server.sh stop $folder/s3; eng/postgres.sh remove $folder/postgres; rm -r $folder
END
fi
