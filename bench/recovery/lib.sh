# shellcheck shell=bash
# Functions for checkpoints.sh and backups.sh.

# timed NAME COMMAND...: notes the command's seconds as NAME, and its peak memory as NAME_mib.
timed() {
  local figures
  figures=$(/usr/bin/python3 bench/recovery/client.py time "${@:2}")
  note "$1" "${figures% *}"
  note "$1_mib" "${figures#* }"
  echo "  $1: $figures" >&2
}

# in_turn ROUND ONE OTHER: runs two functions, in the opposite order of the last round.
in_turn() { if (($1 % 2)); then "$2"; "$3"; else "$3"; "$2"; fi; }
