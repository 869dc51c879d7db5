#!/usr/bin/env bash
# Builds the programs artifacts/streamhouse (the server) and artifacts/streamctl: Release, compiled ahead of time (ReadyToRun).
# Does nothing if they are up to date.
set -euo pipefail
cd "$(dirname "$0")"

case $(uname -m) in
  x86_64) runtime=linux-x64 ;;
  aarch64) runtime=linux-arm64 ;;
  *) echo "build.sh: .NET runtimes exist for x86_64 and aarch64, not for $(uname -m)" >&2; exit 1 ;;
esac
command -v dotnet >/dev/null || { echo "build.sh: dotnet is missing. Install the .NET 10 SDK." >&2; exit 1; }

. eng/stamp.sh
stamp=artifacts/.built
mkdir -p artifacts
# Two builds at the same time would overwrite each other's files.
exec 9>artifacts/.lock
flock 9
state=$(build_state src proto docs)
if is_built "$stamp" "$state"; then exit 0; fi

echo "Building the server and streamctl (about a minute the first time) ..." >&2
rm -f "$stamp"
for project in StreamHouse.Server StreamHouse.Cli; do
  # This reuses the libraries of "dotnet build --configuration Release". The compiler's background processes must not inherit the lock.
  dotnet publish "src/$project/$project.csproj" --configuration Release --runtime "$runtime" --self-contained false \
    --output artifacts --nologo --verbosity quiet \
    "-p:SingleFileProject=$project" -p:PublishReadyToRun=true -p:PublishReferencesDocumentationFiles=false -p:PublishDocumentationFiles=false \
    -p:RunAnalyzers=false 9>&-
done
mark_built "$stamp" "$state" artifacts/streamhouse artifacts/streamctl
echo "Built in $SECONDS s." >&2
