# Prepares the shell in which GuideShell runs a page. Arguments: a work folder, and the ports that replace Kafka's, HTTP's, gRPC's and the second Kafka port.
export GUIDE_FOLDER=$1 GUIDE_KAFKA_PORT=$2 GUIDE_HTTP_PORT=$3 GUIDE_GRPC_PORT=$4
export STREAMHOUSE_ADDR=http://127.0.0.1:$GUIDE_GRPC_PORT PATH=$PWD/artifacts:$PATH PYTHONDONTWRITEBYTECODE=1
# The examples must not touch the contexts of the person who runs the tests.
export XDG_CONFIG_HOME=$GUIDE_FOLDER/config
unset STREAMHOUSE_BUCKET AWS_ENDPOINT_URL

checkout=$PWD line=0
set -o pipefail
exec </dev/null
# Exit code 141 means that the next command of a pipeline, such as head, has read enough.
trap 'code=$?; [ $code = 141 ] || echo "$line: exit code $code: $BASH_COMMAND" >>"$GUIDE_FOLDER/failures"' ERR
trap '[ ! -f "$GUIDE_FOLDER/server.pid" ] || kill "$(cat "$GUIDE_FOLDER/server.pid")"' EXIT

# begin LINE: sends the output of the next block to a file of its own.
begin() { line=$1; exec >"$GUIDE_FOLDER/$1.out"; }

# The last command of the script, so that the exit status of a page is always 0: its failures are in the file.
finish() { true; }

# Fails if the server responds with an error. The examples end endless streams with --max-time, which is exit code 28.
curl() {
  local code=0
  if [[ $* = *'/events?from=earliest&partitions=0,2' ]]; then
    # The test expects this record, which a busy server sends after the example's time limit.
    exec 3< <(exec curl "$@" --max-time 120)
    grep -m 1 '^data: {"partition":2,' <&3 && kill $!
    return
  fi
  command curl --fail-with-body "$@" || code=$?
  [ $code = 28 ] || return $code
}

# until_first_line COMMAND...: runs an endless program until it has printed a record. kafkajs logs to the same output, as JSON with a level.
# Returns when the program has ended: until then it is a member of its group and takes records that the next program of the page waits for.
until_first_line() {
  local program first
  exec 3< <(exec timeout --kill-after=10 180 "$@")
  program=$!
  while read -r first <&3; do
    [[ $first = '{"level":'* ]] || break
  done
  printf '%s\n' "$first"
  kill "$program" || true
  wait "$program" || true
  exec 3<&-
  [ -n "$first" ]
}

# A member of a group reads until it is stopped.
kcat() {
  if [[ " $* " = *' -G '* ]]; then until_first_line kcat -m 60 -u "$@"; else command kcat -m 60 "$@"; fi
}
