// expected: eslint(no-restricted-imports)
import * as fc from 'fast-check';
import { expect, it } from 'vitest';

it('draws other cases in every run', () => {
  expect(fc.sample(fc.nat(), 1)).toHaveLength(1);
});
