// expected: nothing
export type { NodeStatus } from '#client/sdk';
export { view } from './view.ts';
