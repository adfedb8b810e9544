// expected: nothing
import { expect, it } from 'vitest';
import { quorum } from '../../consensus/control.ts';

it('may import any folder by path', () => {
  expect(quorum(4)).toBe(3);
});
