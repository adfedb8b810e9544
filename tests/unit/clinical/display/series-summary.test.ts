import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import {
  convertUnit,
  DIASTOLIC,
  displayResource,
  encodeSamples,
  ENGLISH_DISPLAY_MESSAGES,
  GLUCOSE,
  HEART_RATE,
  LOINC,
  measure,
  measureBloodPressure,
  READING_TAG,
  renderPhraseInline,
  seriesOf,
  summariseSeries,
  SYSTOLIC,
  type VitalSign,
} from '#client/clinical';
import { abnormalValues } from '../../../../servers/gateway/intake/device-reading.ts';
import { fc } from '../../../seeded.ts';

const START_MS = Date.UTC(2026, 2, 27);
const iso = (timeMs: number): string => new Date(timeMs).toISOString();
const fromMg = (value: number): number => convertUnit(value, 'mg/dL', 'mmol/L')!;
const seriesIn = (...resources: object[]) =>
  seriesOf(
    resources.map((resource, i) => ({ recordId: `${i}`, writer: `${i}`, isAmended: false, resource })),
  );
const summaryOf = (resources: object[], zone = 'UTC') => summariseSeries(seriesIn(...resources)[0]!, zone)!;

const sampled = (sign: VitalSign, values: number[], stepMs: number, startMs = START_MS) => ({
  resourceType: 'Observation',
  code: { coding: [{ system: LOINC, code: sign.code }] },
  effectivePeriod: { start: iso(startMs) },
  device: { display: 'sensor' },
  valueSampledData: encodeSamples(
    sign,
    values.map((_, i) => startMs + i * stepMs),
    values,
  ),
});
const repeated = (value: number, length: number): number[] => Array.from({ length }, () => value);
const cuff = (systolic: number, diastolic: number, effective: string) =>
  measureBloodPressure(
    { value: systolic },
    { value: diastolic },
    { subject: 'Patient/1', effective, device: 'Device/1' },
  );

describe('glucose', () => {
  it.each([
    [53, 2.9, 'very-low', 'low'],
    [54, 3, 'low', 'low'],
    [69, 3.8, 'low', 'low'],
    [70, 3.9, 'target', undefined],
    [180, 10, 'target', undefined],
    [181, 10.1, 'high', 'high'],
    [250, 13.9, 'high', 'high'],
    [251, 14, 'very-high', 'high'],
  ])('of %s mg/dL or %s mmol/L is %s', (mg, mmol, range, side) => {
    // Health Connect converts with a factor of 18.
    for (const value of [fromMg(mg), mg / 18, mmol]) {
      const sensor = sampled(GLUCOSE, repeated(value, 13), 5 * MINUTE_MS);
      expect(summaryOf([sensor]).ranges!.filter(({ share }) => share > 0)).toEqual([{ range, share: 1 }]);
      const single = measure(GLUCOSE, { value }, { subject: 'Patient/1', effective: iso(START_MS) });
      for (const one of [sensor, single]) expect(seriesIn(one)[0]!.readings[0]!.outside.at(-1)).toBe(side);
      expect(abnormalValues({ code: GLUCOSE.code, values: [value], flags: [] })[0]?.side).toBe(side);
    }
  });

  it.each([
    [{ value: 54, unit: 'mg/dL' }, '3.0 mmol/L (54 mg/dL)'],
    [{ value: 50 / 18 }, '2.8 mmol/L'],
    [{ value: 40, unit: 'mg/dL', comparator: '<' as const }, '< 2.2 mmol/L'],
    [{ value: 5.55 }, '5.55 mmol/L'],
  ])('of %j reads "%s"', (reading, text) => {
    const { value } = displayResource(
      measure(GLUCOSE, reading, { subject: 'Patient/1', effective: iso(START_MS) }),
    );
    expect(renderPhraseInline(value, ENGLISH_DISPLAY_MESSAGES)).toBe(text);
  });
});

describe('a summary', () => {
  it('weights readings by time, and assumes nothing about a gap', () => {
    const summary = summaryOf([
      sampled(GLUCOSE, repeated(3.5, 60), MINUTE_MS),
      sampled(GLUCOSE, repeated(7.5, 12), 15 * MINUTE_MS, START_MS + 5 * DAY_MS),
    ]);
    expect(summary).toMatchObject({ mean: 6.5, count: 72, days: 2, coveredMs: 4 * HOUR_MS });
    expect(summary.ranges!.map(({ share }) => share)).toEqual([0, 0.25, 0.75, 0, 0]);
  });

  it('gives no time in range for finger pricks, even with a repeated check', () => {
    const summary = summaryOf([
      sampled(GLUCOSE, repeated(8, 8), 6 * HOUR_MS),
      sampled(GLUCOSE, repeated(3, 2), 15 * MINUTE_MS, START_MS + HOUR_MS),
    ]);
    expect(summary).toEqual({ mean: 7, count: 10, days: 2 });
  });

  it('leaves out doubted readings', () => {
    const doubted = {
      ...sampled(HEART_RATE, [200], 1),
      meta: { tag: [{ system: READING_TAG, code: 'clock' }] },
    };
    expect(summaryOf([sampled(HEART_RATE, [60, 0], HOUR_MS), doubted])).toMatchObject({ mean: 60, count: 1 });
    expect(summaryOf([doubted])).toBeUndefined();
  });

  it('never covers more time than has passed, and its ranges add up', async () => {
    const step = fc.record({ pauseMs: fc.nat(25 * MINUTE_MS), mg: fc.integer({ min: 40, max: 400 }) });
    const property = fc.property(fc.array(step, { minLength: 60, maxLength: 90 }), (steps) => {
      let timeMs = START_MS;
      const readings = steps.map(({ pauseMs, mg }) => ({
        timeMs: (timeMs += pauseMs),
        value: fromMg(mg),
        recordId: '',
        origin: 'sensed' as const,
        flags: [],
        outside: [],
      }));
      const { coveredMs, ranges } = summariseSeries({ sign: GLUCOSE, readings }, 'UTC')!;
      fc.pre(coveredMs !== undefined);
      expect(coveredMs).toBeLessThanOrEqual(timeMs - START_MS + 20 * MINUTE_MS + 1);
      expect(ranges!.reduce((sum, { share }) => sum + share, 0)).toBeCloseTo(1);
    });
    await fc.assert(property);
  });

  it("takes morning and evening from a reading's own zone, or else from the reader's", () => {
    const readings = [
      // 11:30 in Berlin, and 12:30 once summer time has begun.
      cuff(150, 90, '2026-03-28T10:30:00Z'),
      cuff(110, 70, '2026-03-29T10:30:00Z'),
      cuff(130, 80, '2026-03-29T18:00:00Z'),
      cuff(160, 100, '2026-03-30T07:00:00-08:00'),
      cuff(200, 100, '2026-03-31'),
    ];
    expect(summaryOf(readings, 'Europe/Berlin')).toEqual({
      mean: 150,
      count: 5,
      days: 4,
      morning: { mean: 155, count: 2 },
      evening: { mean: 130, count: 1 },
    });
    expect(summaryOf(readings, 'America/Los_Angeles')).toMatchObject({
      morning: { mean: 145, count: 2 },
      evening: undefined,
    });
  });
});

describe('readings that were sent again to a new address', () => {
  const valuesOf = (...resources: object[]) =>
    seriesIn(...resources).map(({ readings }) => readings.map(({ value }) => value));

  it('count once, unless they differ or are in one record', () => {
    const first = sampled(HEART_RATE, [70, 71], MINUTE_MS);
    expect(valuesOf(first, sampled(HEART_RATE, [70, 72, 73], MINUTE_MS), first)).toEqual([[70, 71, 72, 73]]);
    expect(valuesOf(sampled(HEART_RATE, [70, 70], 0))).toEqual([[70, 70]]);
  });

  it('are never represented by a doubted copy', () => {
    const real = sampled(HEART_RATE, [170], 1);
    const doubted = { ...real, meta: { tag: [{ system: READING_TAG, code: 'clock' }] } };
    expect(summaryOf([doubted, real]).mean).toBe(170);
  });

  it('are pressures with both parts equal, whether sampled or single', () => {
    const { valueSampledData: _, ...frame } = sampled(SYSTOLIC, [120], 1);
    const samples = {
      ...frame,
      code: { coding: [{ system: LOINC, code: '85354-9' }] },
      component: [sampled(SYSTOLIC, [205], 1), sampled(DIASTOLIC, [80], 1)].map(
        ({ code, valueSampledData }) => ({ code, valueSampledData }),
      ),
    };
    expect(valuesOf(samples, cuff(205, 80, iso(START_MS)), cuff(205, 85, iso(START_MS)))).toEqual([
      [205, 205],
      [80, 85],
    ]);
  });
});
