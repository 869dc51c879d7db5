#!/usr/bin/env bash
# A real PostgreSQL server for tests, on loopback.
#   eng/postgres.sh start DIR [PORT [SETTING=VALUE ...]]   starts a server and prints its DATABASE_URL. DIR may exist already
#   eng/postgres.sh standby DIR PORT [SETTING=VALUE ...]   starts a standby of the server on PORT, with the application_name standby. Prints its URL
#   eng/postgres.sh promote DIR                            makes a standby the primary
#   eng/postgres.sh stop DIR                               stops it like a crash, and keeps DIR
#   eng/postgres.sh remove DIR                             stops it and deletes DIR
# The server never syncs to disk, so it is fast but can lose data. Needs Debian's package postgresql.
set -euo pipefail
. "$(dirname "$0")/harness.sh"

usage() { sed -n '2,8p' "$0" >&2; exit 2; }
[ $# -ge 2 ] || usage
command=$1
dir=$2

# STREAMHOUSE_TEST_POSTGRES_BIN names the programs of another installation.
bin=${STREAMHOUSE_TEST_POSTGRES_BIN:-$(ls -d /usr/lib/postgresql/*/bin 2>/dev/null | sort -V | tail -1)}
[ -n "$bin" ] || { echo "PostgreSQL is missing. Install Debian's package postgresql." >&2; exit 3; }

# PostgreSQL refuses to run as root.
as_user() {
  if [ "$(id -u)" = 0 ]; then runuser -u postgres -- "$@"; else "$@"; fi
}

start() {
  local port=$1 setting options
  shift
  mkdir -p "$dir"
  dir=$(cd "$dir" && pwd)
  [ "$(id -u)" != 0 ] || chown postgres "$dir"
  cd "$dir"
  if [ ! -e data ]; then
    as_user "$bin/initdb" -D data -U streamhouse --auth=trust --no-sync --no-instructions -E UTF8 --locale=C.UTF-8 >initdb.log
  fi
  options="-c listen_addresses=127.0.0.1 -c port=$port -c unix_socket_directories= -c fsync=off -c full_page_writes=off -c max_connections=200"
  for setting in "$@"; do options+=" -c $setting"; done
  as_user "$bin/pg_ctl" -D data -w -t 30 -l server.log -o "$options" start >/dev/null || { tail -5 server.log >&2; exit 1; }
  echo "postgres://streamhouse@127.0.0.1:$port/postgres"
}

standby() {
  local primary=$1
  mkdir -p "$dir"
  dir=$(cd "$dir" && pwd)
  [ "$(id -u)" != 0 ] || chown postgres "$dir"
  (cd "$dir" && as_user "$bin/pg_basebackup" -D data -R --checkpoint=fast --no-sync -d "postgres://streamhouse@127.0.0.1:$primary?application_name=standby")
  start "$(free_port)" "${@:2}"
}

stop() {
  [ -e "$dir/data/postmaster.pid" ] || return 0
  (cd "$dir" && as_user "$bin/pg_ctl" -D data -w -m immediate stop >/dev/null) || true
}

case $command in
  start) start "${3:-$(free_port)}" "${@:4}" ;;
  standby) [ $# -ge 3 ] || usage; standby "${@:3}" ;;
  promote) cd "$dir"; as_user "$bin/pg_ctl" -D data -w promote >/dev/null ;;
  stop) stop ;;
  remove) stop; rm -rf "$dir" ;;
  *) usage ;;
esac
