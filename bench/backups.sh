# shellcheck shell=bash disable=SC2154
# A first backup beside rclone, from a single server into a folder of the same disk. Sourced by bench.sh.

backups_add() { # GB
  "$programs/streamctl" bench produce large --count $(($1 * 100000)) --size 10000 --compression none >/dev/null 2>&1
  "$programs/streamctl" checkpoint create >/dev/null
}

backups_copy() { # name, command...
  timed "$@"
  rm -r "$work/vault"
  sync
}
backups_ours() { backups_copy "backup${size:-5}" "$programs/streamctl" backup create --to "$work/vault"; }

# A backup syncs each file. rclone compares checksums too, but leaves its copies in the page cache.
backups_peer() { backups_copy rclone sh -c "rclone copy --include '*.seg' '$work/backups/objects' '$work/vault' && sync"; }

prepare_backups() {
  start_server "$work/backups"
  "$programs/streamctl" topic create large --partitions 4 >/dev/null
  backups_add 1
  size=1 backups_ours
  backups_add 4
}

round_backups() {
  in_turn "$1" backups_ours backups_peer
  note backup_speed "$(ratio rclone backup5)"
}

table_backups() {
  backups_add 5
  size=10 backups_ours
  cat <<T
| first backup of 5 GB | $(summary backup5 %.1f) s |
| rclone copy and sync | $(summary rclone %.1f) s |
| speed, as a share of rclone's | $(summary backup_speed %.2f) |
| peak memory of streamctl at 1, 5 and 10 GB | $(last backup1_mib), $(summary backup5_mib) and $(last backup10_mib) MiB |
| peak memory of the server | $(peak_mib) MiB |
T
}
