#!/usr/bin/env node
'use strict';
// The installed `phr`. It is CommonJS, so that an older Node can load it and say what is wrong.
const fs = require('node:fs');
const path = require('node:path');
const { engines, version } = require('../package.json');

/** Node's own rule for colour support, which also holds for a pipe with FORCE_COLOR. */
function hasColors() {
  if (!process.stdout.isTTY && process.env.FORCE_COLOR === undefined) return false;
  return require('node:tty').WriteStream.prototype.hasColors();
}

const words = process.argv.slice(2).join(' ');
const isWide = !process.stdout.isTTY || process.stdout.columns >= 80;
const nodeMin = Number(engines.node.replace('>=', ''));
if (Number.parseInt(process.versions.node, 10) < nodeMin) {
  process.stderr.write(
    `phr needs Node ${nodeMin} or newer, but this is Node ${process.versions.node}. Update Node.\n`,
  );
  process.exitCode = 1;
} else if (isWide && /^(?:--help|-h|help)$/.test(words)) {
  // The build pre-renders the help text, because loading the program takes several times as long.
  const help = fs.readFileSync(path.join(__dirname, 'help.txt'), 'utf8');
  // In `phr --help | head`, the reader may close the pipe early.
  process.stdout.on('error', () => {});
  process.stdout.write(hasColors() ? help : require('node:util').stripVTControlCharacters(help));
} else if (words === '--version') process.stdout.write(`${version}\n`);
else void import(require('node:url').pathToFileURL(path.join(__dirname, 'main.js')).href);
