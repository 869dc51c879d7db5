#!/usr/bin/env bash
# Prints the path of the server that the tests upgrade from. The first call builds it from the git history into ~/.cache/streamhouse.
set -euo pipefail
cd "$(dirname "$0")/.."

# The latest release. eng/add-release.sh changes this line.
commit=ae64d227

folder=${XDG_CACHE_HOME:-$HOME/.cache}/streamhouse/version-$commit
if [ ! -d "$folder" ]; then
  git cat-file -e "$commit^{commit}" || { echo "This clone lacks the commit $commit. Run: git fetch --unshallow" >&2; exit 1; }
  mkdir -p "$(dirname "$folder")"
  source=$(mktemp -d "$folder.XXXXXX")
  trap 'rm -rf "$source"' EXIT
  git archive "$commit" | tar -x -C "$source"
  # That release has asked for an older SDK and runtime than this checkout needs.
  rm "$source/global.json"
  dotnet build "$source/src/StreamHouse.Server" --configuration Release --output "$source/built" --nologo --verbosity quiet -m:1 \
    -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -p:RollForward=Major "-p:SourceRevisionId=$commit" >&2
  # Another run may have been faster.
  mv -T "$source/built" "$folder" || [ -d "$folder" ]
fi
echo "$folder/streamhouse"
