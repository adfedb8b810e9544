// @vitest-environment happy-dom
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { HEART_RATE } from '#client/clinical';
import { Vitals } from '../../../../dashboard/app/pages/record/measurements/vitals.tsx';
import { withCourses } from '../../../../dashboard/app/worker/record/measurements/strip-courses.ts';
import { settle, show, textOf } from './dom.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date', 'setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

/** How long before the newest reading each reading was taken. */
const every = (intervalMs: number, count: number, fromMs = 0) =>
  Array.from({ length: count }, (_, i) => fromMs + i * intervalMs);
const WATCH = every(5 * MINUTE_MS, 288);
const CUFF = every(DAY_MS, 10).flatMap((dayMs) => every(2 * MINUTE_MS, 3, dayMs));
const METER = every(DAY_MS, 10).flatMap((dayMs) => every(2 * HOUR_MS, 2, dayMs));
const SCALE = every(7 * DAY_MS, 5);

async function showStrip(beforeMs: number[], ageMs: number, { origin = 'sensed', flags = [] } = {}) {
  const timeMs = Date.now() - ageMs;
  const readings = beforeMs.map((ms) => ({
    timeMs: timeMs - ms,
    value: 148,
    recordId: 'r',
    origin,
    flags: [],
  }));
  const series = [{ sign: HEART_RATE, readings: readings.toReversed() }];
  const newest = { code: HEART_RATE.code, value: '148 /min', when: timeMs, origin, flags, doubted: 0 };
  await show(Vitals, { view: { vitals: withCourses([newest], series, () => true), results: [] }, base: '' });
}
const mark = () =>
  /\d+ \w+ old/.exec([...document.querySelectorAll('.tag')].map(textOf).join().replaceAll(/\s/g, ' '))?.[0];

it.each([
  ['a watch that is charging', WATCH, 50 * MINUTE_MS, undefined],
  ['a watch of last night', WATCH, 14 * HOUR_MS, '14 h old'],
  [
    'a watch that was worn again after weeks',
    [...every(5 * MINUTE_MS, 48), ...every(5 * MINUTE_MS, 288, 21 * DAY_MS)],
    3 * HOUR_MS,
    '3 h old',
  ],
  ['a daily cuff that measures three times, after a weekend', CUFF, 3 * DAY_MS, undefined],
  ['that cuff after five days', CUFF, 5 * DAY_MS, '5 days old'],
  ['a meter that is used before and after breakfast, that evening', METER, 12 * HOUR_MS, undefined],
  ['that meter after five days', METER, 5 * DAY_MS, '5 days old'],
  ['a device that has measured only twice', every(DAY_MS, 2), 5 * DAY_MS, '5 days old'],
  ['a weekly scale after a holiday', SCALE, 20 * DAY_MS, undefined],
  ['that scale after a month', SCALE, 30 * DAY_MS, '30 days old'],
  ['a device with one reading, of this week', [0], 3 * DAY_MS, undefined],
  ['a device with one reading, of last month', [0], 30 * DAY_MS, '30 days old'],
])('judges %s by its own interval', async (_, beforeMs, ageMs, expected) => {
  await showStrip(beforeMs, ageMs);
  expect(mark()).toBe(expected);
});

it('expects no interval of typed values', async () => {
  await showStrip(every(HOUR_MS, 24), 3 * DAY_MS, { origin: 'entered' });
  expect(mark()).toBeUndefined();
});

it('marks a value that grows old on an open page, and keeps it urgent', async () => {
  await showStrip(WATCH, 0, { flags: ['critical', 'high'] });
  expect(mark()).toBeUndefined();
  await settle(() => vi.advanceTimersByTime(61 * MINUTE_MS));
  expect(mark()).toBe('61 min old');
  expect(textOf(document.querySelector('.vital-reading:has([data-level=urgent])'))).toContain('148');
});
