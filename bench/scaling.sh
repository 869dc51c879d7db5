# Measures how throughput grows with the number of agents, and of API servers. Sourced by bench.sh. BENCH_SECONDS is the time of each measurement.
# Each server gets 15 % of a core, so that four of them fit on a small machine beside PostgreSQL, the S3 server and the client.

prepare_scaling() { eng/test-tools.sh; }

round_scaling() {
  local role name value count
  for role in Agent Api; do
    bench/fleet/scaling.sh "$role" >"$work/scaling"
    while read -r name value; do note "$name" "$value"; done <"$work/scaling"
    for count in 1 2 4; do note "${role}_${count}_times" "$(ratio "${role}_$count" "${role}_1")"; done
  done
}

table_scaling() {
  local role count name targets=([1]="" [2]="≥ 1.8" [4]="≥ 3.6")
  echo "| role | servers | JSON records/s of 20 B over HTTP | times one server | target | % of a core that each used |"
  echo "| --- | --- | --- | --- | --- | --- |"
  for role in Agent Api; do
    for count in 1 2 4; do
      name=${role}_$count
      echo "| $role | $count | $(summary "$name") | $(summary "${name}_times" %.2f) | ${targets[count]} | $(summary "${name}_used" %.1f) |"
    done
  done
}
