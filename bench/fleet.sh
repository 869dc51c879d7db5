# Measures how several servers move partitions, over a real PostgreSQL and a real S3 server on this machine. Sourced by bench.sh.

prepare_fleet() { eng/test-tools.sh; }

round_fleet() { note_lines fleet_ < <(bench/fleet/measure.sh); }

table_fleet() {
  cat <<T
| what | StreamHouse | target |
| --- | --- | --- |
| hand-over of a partition, p50 of 40 moves | $(summary fleet_handover_p50) ms | |
| hand-over of a partition, slowest of 40 moves | $(summary fleet_handover_p99) ms | ≤ 300 |
| 1,000 partitions of a killed server have new leaders after | $(summary fleet_killed %.1f) s | ≤ 2 |
| 1,000 partitions of a frozen server have new leaders after | $(summary fleet_frozen %.1f) s | ≤ 12 |
| 9 partitions are spread evenly after two servers have joined a third | $(summary fleet_rebalance_9 %.1f) s | < 5 |
| 10,000 partitions are spread evenly after a fourth server has joined | $(summary fleet_rebalance_10000 %.1f) s | < 10 |
| statements that each server at rest sends to PostgreSQL, without BEGIN and COMMIT | $(summary fleet_rest %.1f) a second | ≤ 2 |
T
}
