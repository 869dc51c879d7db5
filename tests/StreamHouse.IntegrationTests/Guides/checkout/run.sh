#!/usr/bin/env bash
# Replaces run.sh: starts the server without a build and in the background, on the ports of the page, and returns when it is ready. Stops the server of
# the previous call, as a reader would do.
set -euo pipefail
cd "$(dirname "$0")"
pid_file=$GUIDE_FOLDER/server.pid
if [ -f "$pid_file" ]; then
  kill "$(cat "$pid_file")"
  while kill -0 "$(cat "$pid_file")" 2>/dev/null; do sleep 0.05; done
fi
# Retention runs often, so that an example whose records are too old fails.
artifacts/streamhouse --kafka-port "$GUIDE_KAFKA_PORT" --http-port "$GUIDE_HTTP_PORT" --grpc-port "$GUIDE_GRPC_PORT" \
  --set Lifecycle:RetentionInterval=100ms "$@" >>"$GUIDE_FOLDER/server.log" 2>&1 &
echo $! >"$pid_file"
until grep -qs "\"pid\": $!," data/endpoints.json; do
  kill -0 $! || { wait $!; exit; }
  sleep 0.2
done
