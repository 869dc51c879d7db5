# shellcheck shell=bash disable=SC2154
# A million slices in PostgreSQL: checkpoints, branches and rebuilds beside their peers. Sourced by bench.sh.
# BENCH_REBUILDS limits the rounds with a rebuild, which takes a minute.

client=(/usr/bin/python3 bench/recovery/client.py)

prepare_checkpoints() {
  database=$(start_postgres)
  DATABASE_URL=$database start_server "$work/data" --set Merging:Enabled=false --set Recovery:Interval=1d --set Topics:DurabilityDefault=Object
  kafka=$(endpoint kafka "$work/data")
  for topic in wide=1000 small=100 copy=100 probe=1; do "$programs/streamctl" topic create "${topic%=*}" --partitions "${topic#*=}" >/dev/null; done
  "${client[@]}" fill "$kafka" small 100 100 20000
  "${client[@]}" fill "$kafka" wide 1000 99 100

  # Branches multiply the rows faster than producers could.
  "$programs/streamctl" checkpoint create >/dev/null
  at=$(date -u +%FT%T.%3NZ)
  for n in $(seq 9); do "$programs/streamctl" topic branch wide "wide-$n" --at "$at" >/dev/null 2>&1; done
  psql -q "$database" -c 'VACUUM ANALYZE'
  "$programs/streamctl" checkpoint create --output json >"$work/checkpoint.json"
  mkdir "$work/lost"
  cp -al "$work/data/objects" "$work/lost"
}

# An export on request waits as long as the last one took.
checkpoints_ours() { sleep 8; timed checkpoint "$programs/streamctl" checkpoint create; }
checkpoints_dump() { timed dump pg_dump --format=custom --file="$work/dump" "$database"; }
checkpoints_branch() { timed branch "$programs/streamctl" topic branch small "small-$round" --at now; }
checkpoints_copy() { timed copy "${client[@]}" copy "$kafka" small copy 10000; }

checkpoints_load() { # name, command...
  psql -q "$database" -c 'CREATE DATABASE spare'
  timed "$@"
  psql -q "$database" -c 'DROP DATABASE spare'
}
checkpoints_rebuild() { DATABASE_URL=${database%/*}/spare checkpoints_load rebuild "$programs/streamctl" cluster rebuild --data-dir "$work/lost"; }
checkpoints_restore() { checkpoints_load restore pg_restore --dbname "${database%/*}/spare" "$work/dump"; }

checkpoints_quiet() { note quiet "$("${client[@]}" latency "$kafka" probe 4)"; }
checkpoints_busy() {
  curl -fsS -X POST "$(endpoint http "$work/data")/v1/checkpoints" >/dev/null &
  note busy "$("${client[@]}" latency "$kafka" probe 4)"
  wait $!
}

# The branch makes a checkpoint due, so the explicit one follows it.
round_checkpoints() {
  sleep 8
  in_turn "$1" checkpoints_quiet checkpoints_busy
  echo "  p99: $(last quiet) $(last busy)" >&2
  note p99_ratio "$(ratio busy quiet)"
  in_turn "$1" checkpoints_branch checkpoints_copy
  in_turn "$1" checkpoints_ours checkpoints_dump
  [ "$1" -gt "${BENCH_REBUILDS:-99}" ] || in_turn "$1" checkpoints_rebuild checkpoints_restore
}

table_checkpoints() {
  cat <<T
| checkpoint of $(field rows <"$work/checkpoint.json") rows, $(field bytes <"$work/checkpoint.json") bytes | $(summary checkpoint %.1f) s | pg_dump $(summary dump %.1f) s |
| produce p99 during an export | $(summary busy %.1f) ms | without one $(summary quiet %.1f) ms; ratio $(summary p99_ratio %.2f) |
| rebuild | $(summary rebuild %.1f) s, $(summary rebuild_mib) MiB | pg_restore $(summary restore %.1f) s |
| branch of 10,000 rows | $(summary branch %.2f) s | librdkafka copies the 200 MB in $(summary copy %.1f) s |
T
}
