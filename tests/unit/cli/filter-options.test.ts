import { expect, it } from 'vitest';
import { monthRangeOption } from '../../../cli/filter-options.ts';
import { Options } from '../../../cli/options.ts';

it.each([
  [{ from: '2024-01' }, '2024-01', '2034-12'],
  [{ from: '2025-02' }, '2025-02', '2035-12'],
  [{ from: '1925-01' }, '1925-01', '2034-12'],
  [{ from: '2024-01', to: '2024-03' }, '2024-01', '2024-03'],
  [{ to: '2024-03' }, '1925-03', '2024-03'],
])('reads %o as the months from %s to %s', (values, first, last) => {
  const { months } = monthRangeOption(new Options(values, '.'), Date.UTC(2024, 5, 1));
  expect([months[0], ...months.slice(-2)]).toEqual([first, last, 'all']);
});
