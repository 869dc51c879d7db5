#!/usr/bin/env bash
# Builds the server and runs it in the foreground. Arguments go to the server: ./run.sh --help
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
"$here/build.sh" --quick
exec "$here/artifacts/streamhouse" "$@"
