#!/usr/bin/env bash
# Refreshes the pictures of docs/use/console.md from the screenshots of the browser tests. The picture pictures/NAME.png is the screenshot
# artifacts/screenshots/NAME.png, which ConsoleTab.InspectAsync saves. Needs pngquant, which makes them a third as large.
#   eng/console-pictures.sh [--no-tests]
# With --no-tests, it takes the screenshots of the last run.
set -euo pipefail
cd "$(dirname "$0")/.."
command -v pngquant >/dev/null || { echo "console-pictures.sh: pngquant is missing. Install Debian's package of that name." >&2; exit 1; }

if [ "${1:-}" != --no-tests ]; then
  ./test.sh --long StreamHouse.IntegrationTests -namespace 'StreamHouse.IntegrationTests.Browser*'
fi
mkdir -p docs/use/pictures
for name in $(grep -oP '\]\(pictures/\K[^)]+' docs/use/console.md); do
  [ -e "artifacts/screenshots/$name" ] || { echo "console-pictures.sh: no test has saved $name. The old picture stays." >&2; continue; }
  pngquant --force --strip --nofs --speed 1 --output "docs/use/pictures/$name" 128 "artifacts/screenshots/$name"
done
