import { describe, expect, it } from 'vitest';
import {
  decodeBloodPressure,
  decodeTemperature,
  encodeResource,
  HEART_RATE,
  measure,
  measureBloodPressure,
  TEMPERATURE,
  timeReading,
} from '#client/clinical';
import { fc } from '../../seeded.ts';

const view = (bytes: Iterable<number>) => new DataView(Uint8Array.from([0xee, ...bytes]).buffer, 1);
const hex = (text: string) => view(Buffer.from(text.replaceAll(' ', ''), 'hex'));
const nowMs = new Date(2026, 10, 22, 8, 30, 5).getTime();
const FULL = '1e be00 7d00 9300 ea070b16081e05 4800 02 0500';

describe('a cuff’s measurement', () => {
  it('has its time, pulse, user and status', () => {
    expect(decodeBloodPressure(hex(FULL))).toEqual({
      values: { systolic: 190, diastolic: 125, pulse: 72 },
      clockMs: nowMs,
      user: 2,
      warnings: ['movement', 'irregular'],
    });
  });

  it.each([
    ['in kilopascals', '01 a0f0 6bf0 ff07', { systolic: 120, diastolic: 80 }],
    ['with reserved flags and further bytes', 'e0 7800 5000 0000 abcd', { systolic: 120, diastolic: 80 }],
    ['in shock', '00 3700 0f00 0000', { systolic: 55, diastolic: 15 }],
    ['with its parts swapped', '00 5000 7800 0000', {}],
    ...['ff07', '0008', 'fe07', '0208', '0108'].map((special) => [
      `with the special value ${special}`,
      `04 ${special} 5000 0000 4800`,
      { pulse: 72 },
    ]),
  ])('is read %s', (_, bytes, values) => expect(decodeBloodPressure(hex(bytes)).values).toEqual(values));

  it('keeps its pressure, and asks only for the pulse, if that is in the wrong byte order', () => {
    expect(decodeBloodPressure(hex('04 7800 5000 0000 0048'))).toEqual({
      values: { systolic: 120, diastolic: 80 },
      warnings: ['no-pulse'],
    });
  });

  it('is invalid if it is cut off anywhere', () => {
    const bytes = Buffer.from(FULL.replaceAll(' ', ''), 'hex');
    for (const length of bytes.keys())
      expect(decodeBloodPressure(view(bytes.subarray(0, length)))).toEqual({
        values: {},
        warnings: ['invalid'],
      });
  });

  it.each(['00000b16081e05', 'ea070016081e05', 'ea07021e081e05', 'ea070b16083c05'])(
    'has no time for the date %s',
    (date) => {
      expect(decodeBloodPressure(hex(`0a 7800 5000 0000 ${date} ff`))).toMatchObject({
        clockMs: null,
        user: undefined,
      });
    },
  );
});

it.each([
  ['00 810100ff', 38.5],
  ['05 fe0300ff 02', 39],
  ['00 ffff7f00', undefined],
  ['00 7ffeffff', undefined],
  ['02 810100ff', undefined],
])('a thermometer’s %s is %s', (bytes, value) =>
  expect(decodeTemperature(hex(bytes)).values.temperature).toBe(value),
);

it('any bytes give either a warning or values that can be stored', async () => {
  const context = { id: 'a', subject: 'Patient/1', effective: '2026-11-22T08:00:00Z' };
  const byte = fc.oneof(fc.nat(255), fc.constantFrom(0, 0, 0, 1, 15, 0xf0, 0xff));
  let stored = 0;
  const check = (bytes: number[]): void => {
    for (const { values, warnings } of [decodeBloodPressure(view(bytes)), decodeTemperature(view(bytes))]) {
      const { systolic, diastolic, pulse, temperature } = values;
      if (systolic !== undefined)
        encodeResource(measureBloodPressure({ value: systolic }, { value: diastolic! }, context));
      if (pulse !== undefined) encodeResource(measure(HEART_RATE, { value: pulse }, context));
      if (temperature !== undefined) encodeResource(measure(TEMPERATURE, { value: temperature }, context));
      if (Object.keys(values).length > 0) stored += 1;
      else expect(warnings[0]).toBe('invalid');
    }
  };
  await fc.assert(fc.property(fc.array(byte, { maxLength: 24, size: 'max' }), check), { numRuns: 5_000 });
  expect(stored).toBeGreaterThan(20);
});

it.each([
  ['without a clock, after a pause', undefined, 30, undefined, 'live', 0],
  ['without a clock, on connecting', undefined, 0, undefined, 'recent', 0],
  ['of just now, after a pause', -5, 30, undefined, 'live', -5],
  ['that a fast clock makes look new', 60, 0, undefined, 'recent', 0],
  ['of ten minutes ago, after a pause', -600, 30, undefined, 'stored', -600],
  ['from a clock that is known to be slow', -3605, 0, 3600, 'live', -5],
  ['from a clock that is known to be fast', 0, 30, -3600, 'stored', -3600],
  ['from the future', 3600, 30, undefined, 'stored', undefined],
  ['from a clock that was never set', -3e8, 30, undefined, 'stored', undefined],
])('times a reading %s', (_, clock, pause, behind, age, time) => {
  const at = (seconds?: number) => (seconds === undefined ? undefined : nowMs + seconds * 1000);
  const reception = {
    askedMs: at(-40)!,
    receivedMs: nowMs,
    previousMs: at(-pause)!,
    behindMs: behind && behind * 1000,
  };
  const timed = timeReading({ values: {}, warnings: [], clockMs: at(clock) }, reception);
  expect([timed.age, timed.timeMs]).toEqual([age, at(time)]);
});

it.each([
  ['three minutes slow', -180, 30, undefined, 'recent', true],
  ['three minutes fast', 180, 30, undefined, 'recent', true],
  ['three minutes slow, on connecting', -200, 0, undefined, 'recent', true],
  ['three minutes fast, on connecting', 180, 0, undefined, 'recent', true],
  ['still on summer time', 3600, 30, undefined, 'stored', true],
  ['not set', null, 30, undefined, 'stored', true],
  ['ten minutes back, on connecting', -600, 0, undefined, 'stored', false],
  ['known to be right', -180, 30, 0, 'stored', false],
])(
  'says whether a reading can be confirmed if the clock is %s',
  (_, clock, pause, behindMs, age, isOffered) => {
    const timed = timeReading(
      { values: {}, warnings: [], clockMs: clock && nowMs + clock * 1000 },
      { askedMs: nowMs - 40_000, receivedMs: nowMs, previousMs: nowMs - pause * 1000, behindMs },
    );
    expect([timed.age, timed.arrivalMs]).toEqual([age, isOffered ? nowMs : undefined]);
  },
);
