'use strict';
// Preloaded by `prepare`. With `npm install -g <git address>`, npm passes -g on to the inner install that should fetch
// the build tools (npm/cli#8440), and then reports success without installing a program.
const fs = require('fs');
const path = require('path');

const isGlobal = process.env.npm_config_global === 'true' || process.env.npm_config_location === 'global';
if (isGlobal && !fs.existsSync(path.join(__dirname, '../../node_modules/rolldown'))) {
  process.stderr.write(
    'npm cannot build PHR Mesh during a global install. Pack it first, then install the packed file:\n\n' +
      '  npm pack --allow-git=all <git address>\n' +
      `  npm install -g ./phr-mesh-${require('../../package.json').version}.tgz\n\n`,
  );
  process.exit(1);
}
