#!/usr/bin/env bash
# Checks C# with "dotnet format", shell with ShellCheck, Python with Ruff and Pyright, and JavaScript with ESLint. The build runs C#'s analyzers.
# Files that release 0.3.0 already had are exempt, also after a move.
#   --fix   formats the C# files instead of checking them
set -euo pipefail
cd "$(dirname "$0")/.."

case "$*" in
  '') verify=(--verify-no-changes) ;;
  --fix) verify=() ;;
  *) echo "usage: eng/lint.sh [--fix]" >&2; exit 2 ;;
esac
exempt=85c5dc05
git cat-file -e "$exempt^{commit}" 2>/dev/null || { echo "This clone lacks the commit $exempt. Run: git fetch --unshallow" >&2; exit 1; }
command -v shellcheck >/dev/null || { echo "ShellCheck is missing. Run eng/test-tools.sh." >&2; exit 1; }
eng/lint/install.sh

csharp=() shell=() python=() typed=() javascript=()
while IFS= read -r -d '' file; do
  case $file in
    *.cs) csharp+=("$file") ;;
    *.sh) shell+=("$file") ;;
    tests/*.py) python+=("$file") ;;
    *.py) python+=("$file") typed+=("$file") ;;
    *.js | *.cjs | *.mjs) javascript+=("$file") ;;
    *) [[ ${file##*/} = *.* || -d $file ]] || ! head -n 1 "$file" | grep -qE '^#!.*\b(ba)?sh\b' || shell+=("$file") ;;
  esac
done < <(git diff -z --name-only --find-renames -l0 --diff-filter=A $exempt --; git ls-files -z --others --exclude-standard)

failed=()
# check NAME COUNT COMMAND...: runs a linter if it has files. Without any, most of them would take the whole folder.
check() { [ "$2" = 0 ] || "${@:3}" || failed+=("$1"); }
tools=eng/lint/node_modules/.bin
# dotnet format takes as long as all other linters together, so it runs beside them.
[ ${#csharp[@]} = 0 ] || eng/dotnet.sh format whitespace --folder "${verify[@]}" --include "${csharp[@]}" &
format=$!
check ShellCheck ${#shell[@]} shellcheck --external-sources "${shell[@]}"
check Ruff ${#python[@]} node eng/lint/ruff.cjs "${python[@]}"
# The scripts run with Debian's Python, which has their modules.
check Pyright ${#typed[@]} $tools/pyright --warnings --pythonpath /usr/bin/python3 "${typed[@]}"
check ESLint ${#javascript[@]} $tools/eslint --max-warnings 0 --config eng/lint/eslint.config.cjs "${javascript[@]}"
check "dotnet format (eng/lint.sh --fix mends it)" 1 wait $format

[ ${#failed[@]} = 0 ] || { printf 'Failed: %s\n' "${failed[@]}" >&2; exit 1; }
echo "Linted ${#csharp[@]} C#, ${#shell[@]} shell, ${#python[@]} Python and ${#javascript[@]} JavaScript files."
