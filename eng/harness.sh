# shellcheck shell=bash
# Functions for the scripts of this folder: ports, waits, processes and the work folder. Sourced.

listens() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# Prints a port below the range for client connections that nobody listens on.
free_port() {
  local port
  while port=$((20000 + RANDOM % 12000)); listens "$port"; do :; done
  echo "$port"
}

# await SECONDS PID COMMAND...: waits until the command succeeds. Fails when the time is over or the process has ended. PID is empty for a daemon.
await() {
  local deadline=$((SECONDS + $1))
  until "${@:3}"; do
    [ $SECONDS -le $deadline ] || return 1
    [ -z "$2" ] || kill -0 "$2" 2>/dev/null || return 1
    sleep 0.1
  done
}

# end_processes SIGNAL PID...: signals processes, and waits for those that this script has started. It ignores an empty PID.
end_processes() {
  local pid
  for pid in "${@:2}"; do
    [ -z "$pid" ] || { kill "-$1" "$pid" && wait "$pid"; } 2>/dev/null || true
  done
}

# make_work COMMAND: creates the folder $work. When the script ends, it runs the command and deletes the folder, unless KEEP is set.
make_work() {
  work=$(mktemp -d) at_exit=$1
  # PostgreSQL runs as another user.
  chmod 755 "$work"
  trap '"$at_exit"; [ -n "${KEEP:-}" ] || rm -rf "$work"' EXIT
}
