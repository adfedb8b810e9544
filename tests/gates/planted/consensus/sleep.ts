// expected: eslint(no-restricted-imports)
export { sleep } from '#base';
