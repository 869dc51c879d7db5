// Runs Ruff on the Python files of the command line. Debian 12 has no Ruff, and the build that its makers publish on npm is a library.
const fs = require('node:fs');
const { PositionEncoding, Workspace } = require('@astral-sh/ruff-wasm-nodejs');

// pycodestyle, Pyflakes, the order of imports, likely bugs, and outdated syntax.
const rules = ['E', 'W', 'F', 'I', 'B', 'UP'];
const linter = select => new Workspace({ 'line-length': 150, 'target-version': 'py311', lint: { select } }, PositionEncoding.Utf32);
const forTests = linter(rules);
// Without annotations, the type checker would have little to check.
const forSources = linter([...rules, 'ANN']);

for (const file of process.argv.slice(2)) {
  for (const { code, message, start_location: at } of (file.startsWith('tests/') ? forTests : forSources).check(fs.readFileSync(file, 'utf8'))) {
    console.log(`${file}:${at.row}:${at.column}: ${code} ${message}`);
    process.exitCode = 1;
  }
}
