// expected: eslint(no-restricted-imports)
export { thing } from '#node/network/network.ts';
