import { describe, expect, it } from 'vitest';
import { FlushPolicy } from '../../../../servers/gateway/upload/flush-policy.ts';
import type { FlaggedReading } from '../../../../servers/gateway/intake/device-reading.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const PULSE = '8867-4';
const SECONDS = 1000;

const reading = (value: number, flags: FlaggedReading['flags'] = []): FlaggedReading => ({
  n: 1,
  timeMs: 0,
  code: PULSE,
  values: [value],
  claimedMs: null,
  flags,
});

/** Returns the minutes at which segments were created, given one reading per minute. */
function segments(
  hours: number,
  valueAt: (minute: number) => number,
  isWatched: (minute: number) => boolean = () => false,
) {
  const flushPolicy = new FlushPolicy({ segmentMs: 2 * MINUTE, quietMs: 6 * HOUR });
  flushPolicy.flush(0, () => undefined);
  const cut: number[] = [];
  for (let minute = 1; minute <= hours * 60; minute += 1) {
    flushPolicy.isWatched = isWatched(minute);
    flushPolicy.addReadings([reading(valueAt(minute))], minute * MINUTE);
    if (!flushPolicy.isDue(minute * MINUTE)) continue;
    flushPolicy.flush(minute * MINUTE, () => cut.push(minute));
  }
  return cut;
}

describe('the flush policy', () => {
  it('seals readings every few hours while nobody is watching and no value is abnormal', () => {
    expect(segments(24, () => 70)).toEqual([361, 722, 1083]);
  });

  it('seals readings immediately when somebody starts watching, and then every two minutes', () => {
    const looks = (minute: number): boolean => minute >= 100 && minute < 106;
    expect(segments(3, () => 70, looks)).toEqual([100, 102, 104]);
  });

  it('seals readings every two minutes while it is unknown whether somebody is watching', () => {
    const flushPolicy = new FlushPolicy({ segmentMs: 2 * MINUTE, quietMs: 6 * HOUR });
    flushPolicy.addReadings([reading(70)], 0);
    expect(flushPolicy.isDue(0)).toBe(true);
  });

  it('seals readings immediately when a value is abnormal or worsens, and hourly while it persists', () => {
    const rising = (minute: number): number => (minute < 60 ? 70 : Math.min(104, minute + 41));
    expect(segments(3, rising)).toEqual([60, 62, 64, 123]);
    expect(segments(9, (minute) => (minute < 60 ? 70 : 46))).toEqual([
      60, 120, 180, 240, 300, 360, 420, 480, 540,
    ]);
  });

  it('does not seal readings early for an impossible value', () => {
    const flushPolicy = new FlushPolicy({ segmentMs: 2 * MINUTE, quietMs: 6 * HOUR });
    flushPolicy.isWatched = false;
    flushPolicy.addReadings([reading(600, ['implausible'])], 0);
    expect(flushPolicy.isDue(MINUTE)).toBe(false);
    flushPolicy.addReadings([reading(180)], MINUTE);
    expect(flushPolicy.isDue(MINUTE)).toBe(true);
  });

  it('retries soon after a disk failure, but not every second', () => {
    const flushPolicy = new FlushPolicy({ segmentMs: 2 * MINUTE, quietMs: 6 * HOUR });
    flushPolicy.addReadings([reading(180)], 0);
    const full = (): void => {
      throw new Error('full');
    };
    expect(() => flushPolicy.flush(0, full)).toThrow('full');
    expect([flushPolicy.isDue(SECONDS), flushPolicy.isDue(15 * SECONDS)]).toEqual([false, true]);
  });
});
