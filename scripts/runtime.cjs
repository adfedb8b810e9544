'use strict';
// Preloaded by every npm script (`node -r ./scripts/runtime.cjs x.ts`), so that an old Node re-runs the
// script with the bundled Node instead of failing on TypeScript. It is CommonJS in old syntax, because it
// must run on any Node.
var childProcess = require('child_process');
var path = require('path');
var runtime = require('./package/supported-runtime.cjs');

if (!runtime.isSupported) {
  var bundled = runtime.bundledNode();
  var run = { error: new Error('no bundled runtime') };
  if (bundled !== undefined && !process.env.PHR_RUNTIME_TRIED) {
    process.env.PHR_RUNTIME_TRIED = '1';
    // Put the bundled Node first on the PATH, so that the tools that a script starts use it too.
    process.env.PATH = path.dirname(bundled) + path.delimiter + process.env.PATH;
    // Ctrl-C reaches the child from the terminal, so this process only waits for it.
    run = childProcess.spawnSync(bundled, process.argv.slice(1), { stdio: 'inherit' });
  }
  if (run.error) {
    process.stderr.write(
      runtime.problem +
        ' Update Node, or run `npm ci` without --omit=optional, which installs it on Linux (x64, arm64) and Windows (x64).\n',
    );
    process.exit(1);
  }
  process.exit(run.status === null ? 1 : run.status);
}
