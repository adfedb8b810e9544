// expected: eslint(no-restricted-imports)
export { thing } from '../../node/api/routes.ts';
