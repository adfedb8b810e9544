// expected: eslint(no-restricted-imports)
export { thing } from '#node/runtime/clock.ts';
