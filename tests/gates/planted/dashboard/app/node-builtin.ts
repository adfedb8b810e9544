// expected: import(no-nodejs-modules)
export { thing } from 'node:fs';
