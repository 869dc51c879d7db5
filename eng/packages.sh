#!/usr/bin/env bash
# Installs the packages of a list into ~/.cache/streamhouse, once for all checkouts, and prints their folder.
#   eng/packages.sh (PATH/package-lock.json | PATH/environment.yml)
set -euo pipefail
[ -f "${1:-}" ] || { sed -n '2,3p' "$0" >&2; exit 2; }

folder=${XDG_CACHE_HOME:-$HOME/.cache}/streamhouse/packages-$(sha256sum <"$1" | cut -c1-16)
mkdir -p "${folder%/*}"
exec 9>"$folder.lock"
flock 9
if [ ! -e "$folder/.installed" ]; then
  rm -rf "$folder"
  if [[ $1 = *.yml ]]; then
    micromamba create -qy -p "$folder" --override-channels -c conda-forge -f "$1" >&2
  else
    mkdir "$folder"
    cp "$1" "$(dirname "$1")/package.json" "$folder"
    (cd "$folder" && npm ci --ignore-scripts --no-audit --no-fund >&2)
  fi
  touch "$folder/.installed"
fi
echo "$folder"
