// expected: eslint(no-restricted-imports)
export { DAY_MS } from '#base';
