'use strict';
// Preloaded by every npm script (`node -r ./scripts/runtime.cjs x.ts`), so that an old Node re-runs the
// script with the bundled Node instead of failing on TypeScript. It is CommonJS in old syntax, because it
// must run on any Node.
var childProcess = require('child_process');
var path = require('path');
var runtime = require('./package/supported-runtime.cjs');

if (!runtime.isSupported) {
  var bundled = runtime.bundledNode();
  if (bundled === undefined || process.env.PHR_RUNTIME_TRIED) {
    process.stderr.write(
      runtime.problem +
        ' Update Node, or run `npm ci` without --omit=optional, which installs it on Linux, macOS and Windows (x64).\n',
    );
    process.exit(1);
  }
  process.env.PHR_RUNTIME_TRIED = '1';
  // Put the bundled Node first on the PATH, so that the tools that a script starts use it too.
  process.env.PATH = path.dirname(bundled) + path.delimiter + process.env.PATH;
  // Ctrl-C reaches the child from the terminal. Windows kills a child when its parent ends, so there this process waits.
  if (process.platform === 'win32') process.on('SIGINT', function () {}).on('SIGHUP', function () {});
  var run = childProcess.spawnSync(bundled, process.argv.slice(1), { stdio: 'inherit' });
  if (run.error) process.stderr.write(runtime.cannotStart + '\n');
  process.exit(run.status === null ? 1 : run.status);
}
