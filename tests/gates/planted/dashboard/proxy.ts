// expected: eslint(no-restricted-imports)
export { thing } from '#node/proxy/resharer.ts';
