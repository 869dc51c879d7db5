#!/usr/bin/env bash
# Prints different ports that nobody listens on, on one line.
#   eng/free-port.sh [COUNT]     COUNT: 1 by default, at most 99
set -euo pipefail
# shellcheck source=eng/harness.sh
. "$(dirname "$0")/harness.sh"

[[ ${1:-1} =~ ^[1-9][0-9]?$ ]] || { sed -n '2,3p' "$0" >&2; exit 2; }
ports=()
while [ ${#ports[@]} -lt "${1:-1}" ]; do ports[$(free_port)]=1; done
echo "${!ports[@]}"
