#!/usr/bin/env bash
# Refreshes the pictures in docs/use/pictures from the screenshots of the browser tests. The picture NAME.png is the screenshot
# artifacts/screenshots/NAME.png, which ConsoleTab.InspectAsync saves. The pictures that need a cluster under load come from
# console-cluster.cjs, which saves them in artifacts/screenshots/cluster. Needs pngquant, which makes them a third as large.
#   eng/console-pictures.sh [--no-tests]
# With --no-tests, it takes the screenshots of the last run.
set -euo pipefail
cd "$(dirname "$0")/.."
command -v pngquant >/dev/null || { echo "console-pictures.sh: pngquant is missing. Install Debian's package of that name." >&2; exit 1; }

if [ "${1:-}" != --no-tests ]; then
  ./test.sh --long StreamHouse.IntegrationTests -namespace 'StreamHouse.IntegrationTests.Browser*'
  node eng/console-cluster.cjs artifacts tests/StreamHouse.IntegrationTests/bin/Release/net11.0/.playwright/package
fi
for picture in docs/use/pictures/*.png; do
  name=${picture##*/}
  shot=artifacts/screenshots/cluster/$name
  [ -e "$shot" ] || shot=artifacts/screenshots/$name
  [ -e "$shot" ] || { echo "console-pictures.sh: no test has saved $name. The old picture stays." >&2; continue; }
  pngquant --force --strip --nofs --speed 1 --output "$picture" 128 "$shot"
done
