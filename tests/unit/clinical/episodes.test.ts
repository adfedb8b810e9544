import { describe, expect, it } from 'vitest';
import { MINUTE_MS } from '#base';
import {
  at,
  encodeSamples,
  episodeRule,
  episodesOf,
  GLUCOSE,
  HEART_RATE,
  LOINC,
  maySettle,
  OXYGEN_SATURATION,
  urgentResults,
  type UrgentSide,
  type WriterLimits,
} from '#client/clinical';
import { UrgentScreen } from '../../../servers/gateway/upload/urgent-screen.ts';
import { fc } from '../../seeded.ts';

const START_MS = Date.UTC(2026, 10, 22, 8);
const ADULT: WriterLimits = { limits: {} };

type Stretch = readonly [minutes: number, value: number | null];

/** One reading every `step` minutes. A stretch without a value is a gap. */
function trace(step: number, ...stretches: Stretch[]) {
  const values = stretches.flatMap(([minutes, value]) => Array.from({ length: minutes / step }, () => value));
  return values.flatMap((value, i) =>
    value === null ? [] : { timeMs: START_MS + i * step * MINUTE_MS, value },
  );
}

type Trace = ReturnType<typeof trace>;

const episodes = (code: string, side: UrgentSide, readings: Trace, limits = ADULT, laterMinutes = 0) =>
  episodesOf(
    readings,
    episodeRule({ code, side }, limits, START_MS)!,
    readings.at(-1)!.timeMs + laterMinutes * MINUTE_MS,
  );

const partOf = (code: string, readings: Trace, source = 'sensor') => ({
  source,
  readings: readings.map(({ timeMs, value }) => ({ code, timeMs, values: [value] })),
});

/** The minutes at which a gateway alerts, if each reading arrives by itself. */
function alertMinutes(code: string, readings: Trace, limits = ADULT, screen = new UrgentScreen()): number[] {
  return readings.flatMap((reading) => {
    const { findings, commit } = screen.screen([partOf(code, [reading])], limits, reading.timeMs);
    commit();
    return findings.flat().length > 0 ? (reading.timeMs - START_MS) / MINUTE_MS : [];
  });
}

describe('the alerts of an episode', () => {
  it.each([
    ['high glucose', GLUCOSE, 8, 21, [60, 180]],
    ['low glucose', GLUCOSE, 8, 2.9, [60, 90, 120, 150, 180, 210]],
    ['a fast pulse', HEART_RATE, 70, 158, [60, 90, 120, 150, 180, 210]],
    ['a slow pulse', HEART_RATE, 70, 38, [60, 90, 120, 150, 180, 210]],
  ])('come at once, and then at the interval for %s', (_, { code }, usual, urgent, minutes) => {
    expect(alertMinutes(code, trace(5, [60, usual], [180, urgent]))).toEqual(minutes);
  });

  it.each([
    ['a child', GLUCOSE, 8, 21, { limits: {}, birthDate: '2009-06-01' }],
    ["a doctor's own limit", GLUCOSE, 8, 21, { limits: { [GLUCOSE.code]: { low: 3, high: 18 } } }],
    ['saturation', OXYGEN_SATURATION, 97, 84, ADULT],
  ])('repeat every 15 minutes for %s', (_, { code }, usual, urgent, limits) => {
    expect(alertMinutes(code, trace(5, [60, usual], [50, urgent]), limits)).toEqual([60, 75, 90, 105]);
  });

  it('repeat after 15 minutes for spot readings', () => {
    expect(alertMinutes(GLUCOSE.code, trace(1, [3, 21], [13, null], [1, 21]))).toEqual([0, 16]);
  });

  it('come again when it is 5 % worse, or becomes severe', () => {
    const readings = trace(5, [60, 8], [5, 20.5], [5, 21], [5, 21.6], [5, 22.2], [5, 22.5]);
    expect(alertMinutes(GLUCOSE.code, readings)).toEqual([60, 70, 75]);
  });

  it('come again after a recovery or a gap, but not after a dip', () => {
    const around = (between: Stretch) =>
      alertMinutes(GLUCOSE.code, trace(5, [60, 8], [5, 21], between, [5, 21]));
    expect([around([20, 18]), around([35, null]), around([10, 18])]).toEqual([[60, 85], [60, 100], [60]]);
  });

  it('come again for another source, a late reading, new limits and an upload whose fate is unknown', () => {
    const [first, second, third] = trace(1, [3, 150]).map((reading) => [reading]);
    const alertsFor = (part: ReturnType<typeof partOf>, limits = ADULT, isLost = false): boolean => {
      const screen = new UrgentScreen();
      screen.screen([partOf(HEART_RATE.code, second)], ADULT, START_MS).commit();
      const dropped = screen.screen([partOf(HEART_RATE.code, third)], ADULT, START_MS);
      if (isLost) dropped.suspend();
      return screen.screen([part], limits, START_MS).findings.flat().length > 0;
    };
    const next = partOf(HEART_RATE.code, third);
    expect(alertsFor(next)).toBe(false);
    expect(alertsFor(partOf(HEART_RATE.code, third, 'cuff'))).toBe(true);
    expect(alertsFor(partOf(HEART_RATE.code, first))).toBe(true);
    expect(alertsFor(next, { limits: { [HEART_RATE.code]: { low: 40, high: 120 } } })).toBe(true);
    expect(alertsFor(next, ADULT, true)).toBe(true);
  });

  it('include the first reading of every episode that a reader finds, however the uploads are cut', async () => {
    const stretch = fc.tuple(
      fc.integer({ min: 1, max: 9 }).map((n) => 5 * n),
      fc.constantFrom(null, 2.2, 2.9, 8, 20.5, 23),
    );
    await fc.assert(
      fc.property(
        fc.array(stretch, { maxLength: 20 }),
        fc.integer({ min: 1, max: 40 }),
        (stretches, size) => {
          const [readings, screen] = [trace(5, [5, 8], ...stretches), new UrgentScreen()];
          const raised = new Set<string>();
          for (let i = 0; i < readings.length; i += size) {
            const some = readings.slice(i, i + size);
            const parts = some.map((reading) => partOf(GLUCOSE.code, [reading]));
            const { findings, commit } = screen.screen(parts, ADULT, START_MS);
            commit();
            for (const [j, found] of findings.entries())
              for (const { side } of found) raised.add(`${side}/${some[j].timeMs}`);
          }
          for (const side of ['low', 'high'] as const)
            for (const { startMs } of episodes(GLUCOSE.code, side, readings))
              expect(raised).toContain(`${side}/${startMs}`);
        },
      ),
    );
  });
});

describe('an episode', () => {
  it('has its start, duration, worst and latest value', () => {
    expect(
      episodes(HEART_RATE.code, 'high', trace(1, [10, 70], [5, 140], [1, 176], [5, 150], [3, 90])),
    ).toMatchObject([
      {
        state: 'continuing',
        startMs: START_MS + 10 * MINUTE_MS,
        endMs: START_MS + 20 * MINUTE_MS,
        worst: { value: 176 },
        latest: { value: 90 },
      },
    ]);
  });

  it.each<[string, boolean, Stretch[], WriterLimits?]>([
    [
      'brief and over',
      true,
      [
        [60, 70],
        [25, 170],
        [20, 80],
      ],
    ],
    [
      '30 minutes long',
      false,
      [
        [60, 70],
        [35, 170],
        [20, 80],
      ],
    ],
    [
      'severe',
      false,
      [
        [60, 70],
        [5, 180],
        [20, 80],
      ],
    ],
    [
      'within the limit for only 10 minutes',
      false,
      [
        [60, 70],
        [25, 170],
        [15, 80],
      ],
    ],
    [
      'interrupted for 20 minutes',
      false,
      [
        [60, 70],
        [5, 170],
        [15, null],
        [20, 80],
      ],
    ],
    [
      'followed by normal readings only after a gap',
      false,
      [
        [60, 70],
        [5, 170],
        [60, null],
        [60, 80],
      ],
    ],
    [
      'without readings before it',
      false,
      [
        [5, 170],
        [20, 80],
      ],
    ],
    [
      "a child's",
      false,
      [
        [60, 70],
        [5, 170],
        [20, 80],
      ],
      { limits: {}, birthDate: '2012-01-01' },
    ],
  ])('that is %s may settle: %s', (_, expected, stretches, limits = ADULT) => {
    expect(episodes(HEART_RATE.code, 'high', trace(5, ...stretches), limits).map(maySettle)).toEqual([
      expected,
    ]);
  });

  it('is silent, and not recovered, when its sensor stops', () => {
    const stateAfter = (minutes: number) =>
      episodes(GLUCOSE.code, 'low', trace(5, [60, 8], [5, 2.9]), ADULT, minutes)[0].state;
    expect([30, 31, 10_000].map(stateAfter)).toEqual(['continuing', 'silent', 'silent']);
  });
});

it("shows an interval's minimum for a low, although its maximum has the same time", () => {
  const observation = {
    resourceType: 'Observation',
    status: 'final',
    code: { coding: [{ system: LOINC, code: HEART_RATE.code }] },
    effectivePeriod: { start: new Date(START_MS).toISOString() },
    valueSampledData: encodeSamples(HEART_RATE, [START_MS, START_MS], [35, 80]),
  };
  const [{ resource }] = urgentResults(observation, ['alert:8867-4-low']);
  expect(at(resource, 'valueQuantity', 'value')).toBe(35);
});
