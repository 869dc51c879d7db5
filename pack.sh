#!/usr/bin/env bash
# Builds what users install: the NuGet packages, and archives of the programs that need no .NET. docs/use/install.md lists them.
set -euo pipefail
root=$(cd "$(dirname "$0")" && pwd)

usage="usage: ./pack.sh [OPTION...] [PART...]
Without a part, it builds all of them.
  tools               the packages of 'dotnet tool install': streamhouse and streamctl
  libraries           all other packages
  packages            tools and libraries
  archives            an archive for each system
  SYSTEM              one archive: linux-x64, linux-arm64, osx-x64, osx-arm64, win-x64 or win-arm64
  --output FOLDER     where the files go. Default: artifacts/packages
  --no-build          use the Release build that exists
  --no-ready-to-run   skip the archives' compilation ahead of time. It is faster, but the programs start more slowly"
refuse() { echo "pack.sh: $1" >&2; exit 2; }

all_systems=(linux-x64 linux-arm64 osx-x64 osx-arm64 win-x64 win-arm64)
output=$root/artifacts/packages build=true ready_to_run=true tools=false libraries=false systems=()
while [ $# -gt 0 ]; do
  case $1 in
    tools) tools=true ;;
    libraries) libraries=true ;;
    packages) tools=true libraries=true ;;
    archives) systems=("${all_systems[@]}") ;;
    --output) [ -n "${2:-}" ] || refuse "--output needs a folder."; output=$2; shift ;;
    --no-build) build=false ;;
    --no-ready-to-run) ready_to_run=false ;;
    -h | --help) echo "$usage"; exit 0 ;;
    linux-x64 | linux-arm64 | osx-x64 | osx-arm64 | win-x64 | win-arm64) systems+=("$1") ;;
    *) refuse "'$1' is no part and no option. See ./pack.sh --help." ;;
  esac
  shift
done
$tools || $libraries || [ ${#systems[@]} -gt 0 ] || tools=true libraries=true systems=("${all_systems[@]}")
command -v dotnet >/dev/null || refuse "dotnet is missing. Install the .NET 11 SDK."
[[ ${systems[*]:-} != *win-* ]] || command -v zip >/dev/null || refuse "zip is missing. The archives for Windows need it."

mkdir -p "$output"
output=$(cd "$output" && pwd)
cd "$root"
version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' Directory.Build.props)
programs=(src/StreamHouse.Server/StreamHouse.Server.csproj src/StreamHouse.Cli/StreamHouse.Cli.csproj)
mkdir -p artifacts
work=$(mktemp -d "$root/artifacts/pack.XXXXXX")
trap 'rm -rf "$work"' EXIT

# on VERB PROJECT... -- OPTION...: runs dotnet once for several projects, so that they share the work on their references.
on() {
  local verb=$1
  {
    echo '<Solution>'
    while shift && [ "$1" != -- ]; do echo "<Project Path=\"../../$1\" />"; done
    echo '</Solution>'
  } >"$work/projects.slnx"
  dotnet "$verb" "$work/projects.slnx" --configuration Release --nologo --verbosity quiet "${@:2}"
}

packed=()
for project in src/*/*.csproj; do
  if [[ " ${programs[*]} " = *" $project "* ]]; then wanted=$tools; else wanted=$libraries; fi
  ! $wanted || packed+=("$project")
done

if $build; then
  echo "Building ..." >&2
  if $libraries; then built=(src/*/*.csproj); else built=("${programs[@]}"); fi
  # MSBuild would build references outside the solution as Debug.
  on build "${built[@]}" -- -p:ShouldUnsetParentConfigurationAndPlatform=false -p:RunAnalyzers=false -clp:NoSummary
fi
if [ ${#packed[@]} -gt 0 ]; then
  echo "Packing ..." >&2
  on pack "${packed[@]}" -- -p:ShouldUnsetParentConfigurationAndPlatform=false --no-build -m:1 --output "$work/done" "-p:NuspecOutputPath=$work/"
fi

mkdir -p "$work/done"
for system in ${systems[@]+"${systems[@]}"}; do
  echo "Building the archive for $system ..." >&2
  name=streamhouse-$version-$system
  for project in "${programs[@]}"; do
    # The libraries are the same on all systems, so only the program itself is compiled again. A composite image would compile all
    # of .NET again, which takes minutes for each program.
    dotnet publish "$project" --configuration Release --runtime "$system" --self-contained --output "$work/$name" --nologo --verbosity quiet \
      -p:BuildProjectReferences=false -p:PublishSingleFile=true -p:PublishReadyToRun=$ready_to_run -p:PublishReadyToRunComposite=false \
      -p:RunAnalyzers=false
  done
  # Only IIS loads this one.
  rm -f "$work/$name/aspnetcorev2_inprocess.dll"
  cp LICENSE "$work/$name"
  cp docs/use/install.md "$work/$name/README.md"
  chmod 755 "$work/$name"
  chmod 644 "$work/$name"/*
  if [[ $system = win-* ]]; then
    (cd "$work" && zip -qrX "done/$name.zip" "$name")
  else
    chmod 755 "$work/$name/streamhouse" "$work/$name/streamctl"
    tar -czf "$work/done/$name.tar.gz" -C "$work" --owner=0 --group=0 --numeric-owner "$name"
  fi
  rm -r "${work:?}/$name"
done

# The files arrive only now, so a failed run leaves no half set. The checksums also cover the files of earlier runs.
mv -f "$work"/done/* "$output"
cd "$output"
shopt -s nullglob
if command -v sha256sum >/dev/null; then sum=(sha256sum); else sum=(shasum -a 256); fi
"${sum[@]}" -- [Ss]tream*.nupkg streamhouse-*.tar.gz streamhouse-*.zip >SHA256SUMS
echo "Wrote to $output in $SECONDS s." >&2
