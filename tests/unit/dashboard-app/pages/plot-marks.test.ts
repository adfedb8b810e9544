import { expect, it } from 'vitest';
import { thinMarks, type Mark } from '../../../../dashboard/app/design/plot/plot-marks.ts';

const mark = (x: number, level: number, excess: number): Mark => ({ x, y: -excess, level, bound: 0, excess });

it('keeps the most severe of crowded marks, and never lets a high value hide a low one', () => {
  const kept = [mark(1, 2, 50), mark(2, 1, -3), mark(40, 1, 1)];
  const crowded = [mark(0, 2, 40), ...kept, mark(3, 1, 60), mark(4, 1, -1)];
  expect(new Set(thinMarks(crowded))).toEqual(new Set(kept));
});
