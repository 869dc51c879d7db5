#!/usr/bin/env bash
# Runs three small servers as in production, with churn and kills. It fails if a record is wrong, or if memory, files, disk or metadata keep growing.
#   ./soak.sh [cluster|fleet] [MINUTES]     a Raft cluster for 60 minutes by default. It needs root, to mount the small disks
# The samples, the plots and the logs stay in artifacts/soak/cluster or artifacts/soak/fleet. demo/soak/README.md has the method.
set -euo pipefail
cd "$(dirname "$0")"

kind=${1:-cluster} minutes=${2:-60}
[[ $# -le 2 && $kind =~ ^(cluster|fleet)$ && $minutes =~ ^[1-9][0-9]{0,3}$ ]] || { sed -n '2,4s/^# //p' soak.sh >&2; exit 2; }
[ "$(id -u)" = 0 ] || { echo "soak.sh: run it as root. It mounts disks that only its own processes see." >&2; exit 1; }
eng/test-tools.sh
./build.sh
exec unshare --mount demo/soak/site.sh "$kind" "$minutes"
