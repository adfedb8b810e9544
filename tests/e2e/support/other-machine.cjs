'use strict';
// Preloaded to imitate another machine. PHR_IMITATE says what it lacks: "proc", "glibc" or "passwd".
const fs = require('node:fs');

const lacks = process.env.PHR_IMITATE;
if (lacks === 'proc') {
  for (const name of ['existsSync', 'readFileSync']) {
    const original = fs[name];
    fs[name] = (path, ...rest) =>
      original(String(path).startsWith('/proc/') ? `/absent${path}` : path, ...rest);
  }
} else if (lacks === 'glibc') {
  process.dlopen = () => {
    throw new Error("libc.so.6: version `GLIBC_2.33' not found");
  };
} else if (lacks === 'passwd') {
  require('node:os').userInfo = () => {
    throw new Error('uv_os_get_passwd returned ENOENT');
  };
}
require('node:module').syncBuiltinESMExports();
