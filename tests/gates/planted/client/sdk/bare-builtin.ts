// expected: import(no-nodejs-modules), unicorn(prefer-node-protocol)
export { thing } from 'http';
