// expected: nothing
export { thing } from './thing.ts';
