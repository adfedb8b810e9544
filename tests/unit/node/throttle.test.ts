import { expect, it } from 'vitest';
import { throttle } from '../../../node/runtime/throttle.ts';
import { ManualClock } from '../dashboard/harness.ts';

it('runs the first call immediately, and coalesces calls made during the interval into one at its end', () => {
  const clock = new ManualClock();
  let looks = 0;
  const look = throttle(clock, 250, () => void (looks += 1));
  for (let i = 0; i < 10; i += 1) look();
  expect(looks).toBe(1);
  clock.advance(250);
  expect(looks).toBe(2);
  clock.advance(1_000);
  expect([looks, clock.timers]).toEqual([2, 0]);
  look();
  expect(looks).toBe(3);
});

it('runs a call immediately once the interval has passed, and starts a new interval', () => {
  const clock = new ManualClock();
  let looks = 0;
  const look = throttle(clock, 250, () => void (looks += 1));
  look();
  look();
  clock.advance(200);
  look(true);
  look();
  clock.advance(249);
  expect([looks, clock.timers]).toEqual([2, 1]);
  clock.advance(1);
  expect(looks).toBe(3);
});
