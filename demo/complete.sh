#!/usr/bin/env bash
# One server on loopback: three topics, 90 records, and the objects that hold them. Called by demo.sh.
set -euo pipefail
[ $# = 0 ] || { echo "usage: ./demo.sh complete" >&2; exit 2; }
. demo/harness.sh
trap clean_up EXIT

say "Starting a server"
start server --data-dir "$folder/data"
ready server
STREAMHOUSE_ADDR=$(address server grpc)
export STREAMHOUSE_ADDR

say "Writing 30 records to each of three topics"
topics=(my-orders user-events metrics)
for topic in "${topics[@]}"; do
  # With durability object, a record is acknowledged when it is stored as an object.
  artifacts/streamctl topic create "$topic" --partitions 3 --durability object --config compression.type=lz4
  seq -f "$topic-%g" 30 >"$folder/$topic.sent"
  artifacts/streamctl produce "$topic" <"$folder/$topic.sent"
done

say "Reading them"
for topic in "${topics[@]}"; do
  artifacts/streamctl consume "$topic" --output raw >"$folder/$topic.read"
  diff <(sort "$folder/$topic.sent") <(sort "$folder/$topic.read") || { echo "The records of $topic differ from those that were written." >&2; exit 1; }
  echo "  $topic: $(wc -l <"$folder/$topic.read") records, the same as written"
done

say "The objects that hold them"
for topic in "${topics[@]}"; do
  echo "$topic"
  artifacts/streamctl segment list "$topic"
done
