# Compares appends by reference with forwarding: the prototype of docs/adr/0013-appends-by-reference.md over a real PostgreSQL.
# A round takes a minute. Sourced by bench.sh.

workloads=(small wide many)

prepare_zones() {
  eng/test-tools.sh
  dotnet build bench/AppendsByReference --configuration Release --output "$work/prototype" --nologo --verbosity quiet -p:RunAnalyzers=false >&2
  database_folder=$(mktemp -d)
  trap 'eng/postgres.sh remove "$database_folder"; cleanup' EXIT
  database=$(eng/postgres.sh start "$database_folder")
}

round_zones() {
  local name value
  "$work/prototype/AppendsByReference" "$database" 8 "$1" >"$work/figures"
  while read -r name value; do note "$name" "$value"; done <"$work/figures"
  for name in "${workloads[@]}"; do
    # The traffic grows with the load, and the requests do not.
    note "${name}_even" "$(awk -v rate="$(last "${name}_forward_load")" \
      -v added="$(difference "${name}_reference_requests" "${name}_forward_requests")" \
      -v saved="$(difference "${name}_forward_traffic" "${name}_reference_traffic")" 'BEGIN { print (added > 0 ? rate * added / saved : 0) }')"
  done
}

# zones_row TITLE FIGURE [FORMAT]
zones_row() {
  local name
  printf '| %s |' "$1"
  for name in "${workloads[@]}"; do printf ' %s → %s |' "$(summary "${name}_forward_$2" "${3:-}")" "$(summary "${name}_reference_$2" "${3:-}")"; done
  echo
}

table_zones() {
  echo "| forwarding → by reference | small | wide | many |"
  echo "| --- | --- | --- | --- |"
  zones_row "bytes across zones, %" crossed %.1f
  zones_row "PUTs/s" puts
  zones_row "commits/s" commits
  zones_row "of these, for split slices" splits %.1f
  zones_row "manifest rows/s" rows
  zones_row "dead bytes in objects, %" dead %.1f
  zones_row "p50, ms" p50
  zones_row "p99, ms" p99
  zones_row 'requests, $/month' requests
  zones_row 'traffic, $/month' traffic
  echo "| break-even, MB/s | $(summary small_even %.1f) | $(summary wide_even %.1f) | $(summary many_even %.1f) |"
}
