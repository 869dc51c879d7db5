#!/usr/bin/env bash
# Lets a script skip a build if nothing has changed since the last one. Run it from the root of the repository.
#   eng/stamp.sh state FOLDER...               prints a hash of the folders, the files that configure the build, and the SDK's version
#   eng/stamp.sh check STAMP STATE             succeeds if the stamp's build had this state and its outputs are unchanged
#   eng/stamp.sh mark STAMP STATE OUTPUT...    writes the stamp of a successful build
set -euo pipefail

# File names count, so it also notices deleted files. Compute it before the build: then a file that changes during the build causes another one.
build_state() {
  {
    eng/dotnet.sh --version
    uname -m
    {
      find "$@" \( -name bin -o -name obj -o -name node_modules -o -name __pycache__ \) -prune \
        -o -type f \( -not -name '*.md' -o -path 'docs/*' \) -print0
      find . -maxdepth 1 -type f \( -iname '*.props' -o -iname '*.targets' -o -iname nuget.config -o -name global.json -o -name .editorconfig \
        -o -name '*.slnx' -o -name BannedSymbols.txt -o -name build.sh -o -name simulate.sh \) -print0
    } | LC_ALL=C sort -z | xargs -0 sha256sum
  } | sha256sum | cut -d' ' -f1
}

is_built() {
  local state=$2 built outputs
  [ -s "$1" ] || return 1
  { read -r built; mapfile -t outputs; } <"$1"
  [ "$built" = "$state" ] && printf '%s\n' "${outputs[@]}" | diff -q - <(describe_outputs "${outputs[@]##* }") >/dev/null
}

mark_built() {
  local stamp=$1 state=$2
  shift 2
  { echo "$state"; describe_outputs "$@"; } >"$stamp.new"
  mv "$stamp.new" "$stamp"
}

describe_outputs() { stat -L -c '%s %.Y %n' "$@" 2>&1 || true; }

case ${1:-} in
  state) build_state "${@:2}" ;;
  check) is_built "${@:2}" ;;
  mark) mark_built "${@:2}" ;;
  *) echo "usage: eng/stamp.sh (state | check | mark) ARGUMENT..." >&2; exit 2 ;;
esac
