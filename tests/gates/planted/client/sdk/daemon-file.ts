// expected: eslint(no-restricted-imports)
export { thing } from '#node/version.ts';
