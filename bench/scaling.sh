# Measures how throughput grows with the number of agents, and of API servers. Sourced by bench.sh. BENCH_SECONDS is the time of each measurement.
# Each server gets 15 % of a core, so that four of them fit on a small machine beside PostgreSQL, the S3 server and the client.
# Each role and number of servers is an agent group of its own. The groups take turns, because the speed of a machine changes.
# BENCH_ROLES=Agent BENCH_COUNTS="1 10" BENCH_PERCENT=8 measures ten agents.

roles=${BENCH_ROLES:-Agent Api} counts=${BENCH_COUNTS:-1 2 4}

prepare_scaling() {
  start_stores
  # The optimizing compiler would use up such a small share for minutes. So the precompiled code stays.
  local -x DOTNET_TieredCompilation=0
  local role count number group
  for role in $roles; do
    for count in $counts; do
      group=${role,}-$count
      # API servers forward to one agent without a limit. It uploads less often, so that it leaves the processor to them.
      [ $role = Agent ] || scaling_server "$group-leader" --set ObjectUploads:PerSecondMax=10
      # In a container with this share, the runtime would see one processor too.
      for number in $(seq $count); do DOTNET_PROCESSOR_COUNT=1 scaling_server "$group-$number" --set Role=$role; done
      curl -fsS "$(address "$group-1" http)/v1/topics" --json "{\"name\": \"$group\", \"partitions\": $((16 * count))}" >/dev/null
      sleep 2 # until all servers know the topic
      saturate $role $count 1 100 >/dev/null
    done
  done
}

# scaling_server NAME ARGUMENT...: starts a server of the group in $group.
# It does not merge, because it would do that during the turn of another group.
scaling_server() {
  start "$@" --set Mode=Distributed --set "Cluster:AgentGroup=$group" --set Merging:Enabled=false --create-bucket
  ready "$1"
}

# saturate ROLE COUNT SECONDS PERCENT: each server has 16 partitions, and each partition one request at a time.
saturate() { bench/fleet/saturate.py "${1,}-$2" $((16 * $2)) "$3" "$4" "$work/${1,}-$2"-[0-9]*.json; }

round_scaling() {
  local role count result
  for role in $roles; do
    for count in $(xargs -n1 <<<"$counts" | if (($1 % 2)); then tac; else cat; fi); do
      result=$(saturate $role "$count" "${BENCH_SECONDS:-12}" "${BENCH_PERCENT:-15}")
      note "${role}_$count" "${result% *}"
      note "${role}_${count}_used" "${result#* }"
    done
    for count in $counts; do note "${role}_${count}_times" "$(ratio "${role}_$count" "${role}_1")"; done
  done
}

table_scaling() {
  local role count name targets=([1]="" [2]="≥ 1.8" [4]="≥ 3.6" [10]="10")
  heading role servers "JSON records/s of 20 B over HTTP" "times one server" target "% of a core that each used"
  for role in $roles; do
    for count in $counts; do
      name=${role}_$count
      echo "| $role | $count | $(summary "$name") | $(summary "${name}_times" %.2f) | ${targets[count]:-} | $(summary "${name}_used" %.1f) |"
    done
  done
}
