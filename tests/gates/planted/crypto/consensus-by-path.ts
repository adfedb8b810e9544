// expected: eslint(no-restricted-imports)
export { thing } from '../consensus/block.ts';
