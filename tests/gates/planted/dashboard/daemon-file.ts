// expected: eslint(no-restricted-imports)
export { thing } from '#node/startup/data-loss-check.ts';
