#!/usr/bin/env bash
# Builds the programs artifacts/streamhouse (the server) and artifacts/streamctl: Release, compiled ahead of time (ReadyToRun), each one file.
# Does nothing if they are up to date.
#   --quick   leaves out the compilation ahead of time. The programs then start more slowly, and are links into artifacts/quick
set -euo pipefail
cd "$(dirname "$0")"

case "$*" in
  "") kind=published ;;
  --quick) kind=quick ;;
  -h | --help) sed -n '2,4s/^# //p' build.sh; exit 0 ;;
  *) echo "usage: ./build.sh [--quick]" >&2; exit 2 ;;
esac
case $(uname -m) in
  x86_64) runtime=linux-x64 ;;
  aarch64) runtime=linux-arm64 ;;
  *) echo "build.sh: .NET runtimes exist for x86_64 and aarch64, not for $(uname -m)" >&2; exit 1 ;;
esac

stamp=artifacts/.built
programs=(artifacts/streamhouse artifacts/streamctl)
mkdir -p artifacts
# Two builds at the same time would overwrite each other's files.
exec 9>artifacts/.lock
flock 9
# The server shows the pages behind this link, so an edited page needs no build.
ln -sfnT ../docs artifacts/streamhouse-guides
state=$(eng/stamp.sh state src proto eng/kafka-codec)
if eng/stamp.sh check "$stamp" "$state published" || eng/stamp.sh check "$stamp" "$state $kind"; then exit 0; fi

progress() { printf '%5d s  %s\n' $SECONDS "$1" >&2; }

# Runs a verb of dotnet, and prints each finished project and all errors. It reuses the libraries of "dotnet build --configuration Release".
compile() {
  local line project
  eng/dotnet.sh "$@" --configuration Release --verbosity minimal -clp:NoSummary -p:RunAnalyzers=false | while read -r line; do
    project=${line%% -> *}
    case $line in
      *" -> "*.dll) progress "compiled $project" ;;
      *" -> "*) progress "compiled $project ahead of time" ;;
      "Determining projects"*) progress "fetching packages" ;;
      "" | Restored* | *"up-to-date for restore." | "Build succeeded." | *"Warning(s)" | *"Error(s)" | "Time Elapsed"*) ;;
      *) echo "$line" >&2 ;;
    esac
  done
}

# link PROJECT PROGRAM: runs the program from a copy, because the next build of the project would change it while it runs.
link() {
  cp -r "src/$1/bin/Release/net11.0" "artifacts/quick/$2"
  ln -s "quick/$2/$2" "artifacts/$2"
}

rm -f "$stamp"
if [ $kind = quick ]; then
  echo "Building the server and streamctl. The first build takes about 100 s on two cores." >&2
  compile build src/programs.slnf
  rm -rf artifacts/quick "${programs[@]}"
  mkdir artifacts/quick
  link StreamHouse.Server streamhouse
  link StreamHouse.Cli streamctl
  ln -s ../../../docs artifacts/quick/streamhouse/streamhouse-guides
else
  echo "Building the server and streamctl ahead of time. The first build takes about 3 minutes on two cores." >&2
  rm -f "${programs[@]}"
  for project in StreamHouse.Server StreamHouse.Cli; do
    compile publish "src/$project/$project.csproj" --runtime "$runtime" --self-contained false --output artifacts \
      "-p:SingleFileProject=$project" -p:PublishReadyToRun=true -p:PublishReferencesDocumentationFiles=false -p:PublishDocumentationFiles=false
  done
fi
eng/stamp.sh mark "$stamp" "$state $kind" "${programs[@]}"
echo "Built in $SECONDS s." >&2
