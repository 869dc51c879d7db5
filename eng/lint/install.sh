#!/usr/bin/env bash
# Installs the linters of package.json into eng/lint/node_modules. Does nothing if they are up to date.
set -euo pipefail
cd "$(dirname "$0")"

if ! cmp -s package-lock.json node_modules/.installed; then
  command -v npm >/dev/null || { echo "The linters need Node.js and npm. Run eng/test-tools.sh." >&2; exit 1; }
  npm ci --loglevel=error --no-audit --no-fund --ignore-scripts >&2
  cp package-lock.json node_modules/.installed
fi
