#!/usr/bin/env node
'use strict';
// The installed `phr`: runs the program on this Node, or on the bundled one if this is too old. It is CommonJS in old
// syntax, because it must run on any Node.
var fs = require('fs');
var path = require('path');
var runtime = require('./supported-runtime.cjs');
var main = path.join(__dirname, 'main.js');

/** Replicates Node's own rule for colour support, which older releases do not export. */
function hasColors() {
  if (!process.stdout.isTTY && process.env.FORCE_COLOR === undefined) return false;
  return require('tty').WriteStream.prototype.hasColors();
}

var isWide = !process.stdout.isTTY || process.stdout.columns >= 80;
if (isWide && /^(?:--help|-h|help)$/.test(process.argv.slice(2).join(' '))) {
  // The build pre-renders the help text, because loading the program takes several times as long.
  var help = fs.readFileSync(path.join(__dirname, 'help.txt'), 'utf8');
  // In `phr --help | head`, the reader may close the pipe early.
  process.stdout.on('error', function () {});
  process.stdout.write(hasColors() ? help : require('util').stripVTControlCharacters(help));
} else if (process.argv.slice(2).join(' ') === '--version') {
  process.stdout.write(require('../package.json').version + '\n');
} else if (runtime.isSupported) {
  void import(require('url').pathToFileURL(main).href);
} else {
  var node = runtime.bundledNode();
  if (node === undefined) {
    process.stderr.write(runtime.problem + ' Update Node.\n');
    process.exit(1);
  }
  // A supervisor signals only this process, so forward its signals. Ctrl-C reaches both processes from the
  // terminal, and a second SIGINT would kill the child, so SIGINT is forwarded as SIGTERM. On Windows, any
  // signal would kill the child at once.
  ['SIGINT', 'SIGTERM', 'SIGHUP'].forEach(function (signal) {
    process.on(signal, function () {
      if (process.platform !== 'win32') child.kill(signal === 'SIGINT' ? 'SIGTERM' : signal);
    });
  });
  var child = require('child_process').spawn(node, [main].concat(process.argv.slice(2)), {
    stdio: 'inherit',
  });
  child.on('error', function () {
    process.stderr.write(runtime.cannotStart + '\n');
    process.exit(1);
  });
  child.on('exit', function (code) {
    process.exit(code === null ? 1 : code);
  });
}
