import { expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { HourlyRateLimit } from '#node/services/hourly-rate-limit.ts';

it.each([
  [HOUR_MS - 1, false],
  [HOUR_MS, true],
  [-1_000, false],
  [-DAY_MS, true],
])('a used-up hourly limit, after the clock has moved by %i ms, admits more: %s', (movedMs, isAdmitted) => {
  let nowMs = 2 * DAY_MS;
  const limit = new HourlyRateLimit(1, { now: () => nowMs });
  expect(limit.take('north', 1)).toBe(true);
  nowMs += movedMs;
  expect(limit.take('north', 1)).toBe(isAdmitted);
});
