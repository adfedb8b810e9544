import { expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { COURSE_STEPS, courseOf, recentCourse } from '#client/clinical';

const every = (intervalMs: number, count: number, value = 70) =>
  Array.from({ length: count }, (_, i) => ({ timeMs: i * intervalMs, value }));

it('breaks the line before a sudden value, even after only two readings', () => {
  for (const count of [2, 200]) {
    const before = every(5 * MINUTE_MS, count);
    const { runs } = courseOf([[...before, { timeMs: before.at(-1)!.timeMs + 6 * HOUR_MS, value: 162 }]])!;
    expect(runs.map((run) => run.at(-1)![2])).toEqual([70, 162]);
  }
  expect(courseOf([every(5 * MINUTE_MS, 200)])!.runs).toHaveLength(1);
});

it('keeps one peak among thousands of readings, in a bounded number of steps', () => {
  const readings = every(1000, 50_000).with(777, { timeMs: 777_000, value: 190 });
  const steps = courseOf([readings])!.runs.flat();
  expect(steps).toHaveLength(COURSE_STEPS + 1);
  expect(steps.filter(([, , high]) => high === 190)).toHaveLength(1);
});

it.each([
  ['a watch', 5 * MINUTE_MS, 1],
  ['a cuff', 12 * HOUR_MS, 7],
  ['a weekly weight', 7 * DAY_MS, 364],
])('chooses a period that suits %s', (_, intervalMs, days) => {
  const readings = every(intervalMs, 1000);
  const { fromMs, toMs } = recentCourse([readings], readings.at(-1)!.timeMs)!;
  expect((toMs - fromMs) / DAY_MS).toBe(days);
});

it('makes no course of two readings, or of readings that share their time', () => {
  expect([courseOf([every(DAY_MS, 2)]), courseOf([every(0, 5)]), courseOf([[]])]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});
