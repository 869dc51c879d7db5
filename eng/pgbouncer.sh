#!/usr/bin/env bash
# A real PgBouncer for tests, on loopback, in front of a server of eng/postgres.sh.
#   eng/pgbouncer.sh start DIR SERVER_PORT [SETTING=VALUE ...]   starts it in transaction mode and prints its port
#   eng/pgbouncer.sh remove DIR                                  stops it and deletes DIR
# Needs Debian's package pgbouncer.
set -euo pipefail
# shellcheck source=eng/harness.sh
. "$(dirname "$0")/harness.sh"

usage() { sed -n '2,5p' "$0" >&2; exit 2; }
[ $# -ge 2 ] || usage
dir=$2

start() {
  local port server=$1 user=()
  shift
  port=$(free_port)
  mkdir -p "$dir"
  dir=$(cd "$dir" && pwd)
  echo '"streamhouse" ""' >"$dir/users.txt"
  printf '%s\n' '[databases]' "* = host=127.0.0.1 port=$server" '[pgbouncer]' listen_addr=127.0.0.1 "listen_port=$port" unix_socket_dir= \
    auth_type=trust "auth_file=$dir/users.txt" "pidfile=$dir/pid" "logfile=$dir/log" pool_mode=transaction server_login_retry=1 "$@" >"$dir/pgbouncer.ini"
  if [ "$(id -u)" = 0 ]; then
    # PgBouncer refuses to run as root.
    chown -R postgres "$dir"
    user=(--user postgres)
  fi
  /usr/sbin/pgbouncer --daemon --quiet "${user[@]}" "$dir/pgbouncer.ini" >&2
  { await 30 '' test -s "$dir/pid" && await 30 '' listens "$port"; } || { tail -5 "$dir/log" >&2; exit 1; }
  echo "$port"
}

case $1 in
  start) [ $# -ge 3 ] || usage; start "${@:3}" ;;
  remove) [ ! -s "$dir/pid" ] || end_processes KILL "$(cat "$dir/pid")"; rm -rf "$dir" ;;
  *) usage ;;
esac
