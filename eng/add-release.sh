#!/usr/bin/env bash
# Records the interfaces and the data of the latest release in tests/releases, and makes it the version that the tests upgrade from.
#   eng/add-release.sh COMMIT [PROGRAMS]
# It builds the commit from the git history, and needs the tools of eng/test-tools.sh.
# PROGRAMS is a folder with that commit's programs and packages, if they are built already.
set -euo pipefail
programs=${2:+$(realpath "$2")}
cd "$(dirname "$0")/.."
# shellcheck source=eng/harness.sh
. eng/harness.sh

[[ $# = [12] ]] || { echo "usage: eng/add-release.sh COMMIT [PROGRAMS]" >&2; exit 2; }
commit=$(git rev-parse --quiet --verify --short=8 "$1^{commit}") || { echo "This clone has no commit '$1'." >&2; exit 2; }
version=$(git show "$commit:Directory.Build.props" | sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p')
baseline=tests/releases/$version-$commit

work=$(mktemp -d)
trap 'eng/postgres.sh remove "$work/postgres"; eng/s3-server.sh stop "$work/s3"; rm -rf "$work"' EXIT
# PostgreSQL runs as another user.
chmod 755 "$work"
mkdir "$work/source"
git archive "$commit" | tar -x -C "$work/source"

build() { eng/dotnet.sh build "$@" --configuration Release --verbosity quiet -p:RunAnalyzers=false; }
if [ -z "$programs" ]; then
  programs=$work/programs
  for project in Server Cli Raft.Hosting Testing Client.Schemas Client.EntityFrameworkCore Aspire.Client Aspire.Hosting; do
    build "$work/source/src/StreamHouse.$project" --output "$programs" "-p:SourceRevisionId=$commit"
  done
fi
build eng/release-guard

database=$(eng/postgres.sh start "$work/postgres")
port=$(free_port)
eng/s3-server.sh start "$work/s3" "$port" >/dev/null

# Record into a copy, so that a failure leaves no half baseline. The copy keeps the files that the tool does not write.
[ ! -d "$baseline" ] || cp -r "$baseline" "$work/baseline"
eng/release-guard/bin/Release/net11.0/release-guard "$work/source" "$programs" "$work/baseline" "$database" "http://127.0.0.1:$port"
mkdir -p "$baseline"
cp -r "$work/baseline/." "$baseline"

# Earlier releases keep only their data.
for release in tests/releases/*; do
  [ "$release" = "$baseline" ] || rm -f "$release"/{answers,api,calls,commands,exit-codes,metrics,openapi,protos,settings}.txt
done
sed -i "s/^commit=.*/commit=$commit/" eng/previous-version.sh
echo "Recorded $baseline."
