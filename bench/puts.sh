# Measures latency and PUTs of object topics on a store as slow as a distant one. Sourced by bench.sh.
# BENCH_SECONDS is the time of each measurement, and BENCH_RATE the records a second. Each record goes to the next of 1,000 partitions.

rate=${BENCH_RATE:-1000}

prepare_puts() { eng/test-tools.sh; }

round_puts() {
  bench/fleet/puts.sh "$rate" >"$work/puts"
  note_lines '' <"$work/puts"
}

# row_puts WHAT FIGURE FORMAT DEFAULT-TARGET ECONOMICAL-TARGET
row_puts() { echo "| $1 | $(summary "default_$2" "$3") | $4 | $(summary "economical_$2" "$3") | $5 |"; }

table_puts() {
  heading "1,000 partitions, $rate records/s" default target economical target
  row_puts "produce p50, ms" p50 %.0f "≤ 130" "≤ 220"
  row_puts "produce p99, ms" p99 %.0f "≤ 380" "≤ 450"
  row_puts "PUTs a second, of all kinds" store_perSecond %.1f "≤ 16" "≤ 4"
  row_puts "PUT p50, ms" store_p50 %.0f 60 60
  row_puts "PUT p99, ms" store_p99 %.0f 250 250
  row_puts "mean commit in PostgreSQL, ms" commit %.1f "" ""
}
