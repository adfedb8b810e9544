import { describe, expect, it } from 'vitest';
import {
  createRecordContext,
  encodeSamples,
  labResultSeries,
  LOINC,
  measure,
  measureBloodPressure,
  seriesOf,
  vitalSignOf,
  type SeriesRecord,
} from '#client/clinical';
import { besidePanel, coded, northCode, result, VITAL } from '../results.ts';

const HEART_RATE = vitalSignOf('8867-4')!;
const START = '2026-11-22T08:00:00Z';
const START_MS = Date.parse(START);
const context = { subject: 'Patient/1', effective: START };
const [alice, mallory] = ['aa'.repeat(32), 'ee'.repeat(32)];

const record = (recordId: string, resource: unknown, init: Partial<SeriesRecord> = {}): SeriesRecord => ({
  recordId,
  writer: alice,
  isAmended: false,
  resource,
  ...init,
});
const row = (values: readonly number[], init: object = {}) => ({
  resourceType: 'Observation',
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
  effectivePeriod: { start: START },
  device: { display: 'watch' },
  valueSampledData: encodeSamples(
    HEART_RATE,
    values.map((_, i) => START_MS + i * 5000),
    values,
  ),
  ...init,
});
const covering = (...ids: string[]) => ({
  derivedFrom: ids.map((value) => ({ identifier: { system: 'urn:phr-mesh:record', value } })),
});

describe('series of readings', () => {
  it('orders the single readings and sampled data of a vital sign by time, in one unit', () => {
    const typed = measure(
      HEART_RATE,
      { value: 1.5, unit: 'Hz' },
      { ...context, effective: '2026-11-22T08:00:07Z' },
    );
    const [series, ...others] = seriesOf([record('01', typed), record('02', row([60, 61, 62]))]);
    expect(others).toEqual([]);
    expect(series!.sign).toBe(HEART_RATE);
    expect(series!.readings.map(({ timeMs, value, origin }) => [timeMs - START_MS, value, origin])).toEqual([
      [0, 60, 'sensed'],
      [5000, 61, 'sensed'],
      [7000, 90, 'entered'],
      [10_000, 62, 'sensed'],
    ]);
  });

  it('includes both components of a blood pressure', () => {
    const pressure = measureBloodPressure({ value: 120 }, { value: 80 }, context);
    const series = seriesOf([record('01', pressure)]);
    expect(series.map(({ sign, readings }) => [sign.code, readings[0]!.value])).toEqual([
      ['8480-6', 120],
      ['8462-4', 80],
    ]);
  });

  it('shows a daily record instead of the segments that it covers, and a new version instead of the old', () => {
    const records = [
      record('01', row([58])),
      record('02', row([60, 61], covering('01')), { isAmended: true }),
      record('03', row([60, 61, 62], covering('01'))),
    ];
    expect(seriesOf(records)[0]!.readings.map(({ value }) => value)).toEqual([60, 61, 62]);
    // Control: without the daily record's coverage, a segment with another value still appears.
    expect(seriesOf([records[0]!, record('03', row([59, 61, 62]))])[0]!.readings).toHaveLength(4);
  });

  it("does not let one writer's daily record hide readings from another writer", () => {
    const records = [record('01', row([60])), record('02', row([61], covering('01')), { writer: mallory })];
    expect(
      seriesOf(records)[0]!
        .readings.map(({ value }) => value)
        .toSorted(),
    ).toEqual([60, 61]);
  });

  it("keeps the gateway's flags, and handles gaps, factors and limits in other systems' sampled data", () => {
    const foreign = row([], {
      meta: {
        tag: [
          { system: 'urn:phr-mesh:reading', code: 'day' },
          { system: 'urn:phr-mesh:reading', code: 'clock' },
        ],
      },
      valueSampledData: {
        origin: { value: 50, code: '/min' },
        period: 1000,
        factor: 0.5,
        dimensions: 1,
        data: '2 E U L 4',
      },
    });
    const [series] = seriesOf([record('01', foreign)]);
    expect(series!.readings.map(({ timeMs, value, flags }) => [timeMs - START_MS, value, flags])).toEqual([
      [0, 51, ['clock']],
      [4000, 52, ['clock']],
    ]);
  });

  it.each([
    ['no date', { ...row([60]), effectivePeriod: {} }],
    ['another quantity’s unit', measureLike('kg')],
    ['two dimensions', { ...row([60]), valueSampledData: { ...row([60]).valueSampledData, dimensions: 2 } }],
    ['no period', { ...row([60]), valueSampledData: { ...row([60]).valueSampledData, period: 0 } }],
    ['a text', 'Observation'],
    [
      'a code that is not a vital sign',
      { ...row([60]), code: { coding: [{ system: 'http://loinc.org', code: '1-1' }] } },
    ],
  ])('omits a resource that has %s', (_, resource) => {
    expect(seriesOf([record('01', resource)])).toEqual([]);
  });
});

const lab = (day: string, value: number, more: object = {}) => ({
  resourceType: 'Observation',
  category: [
    {
      coding: [{ system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' }],
    },
  ],
  code: { coding: [{ system: 'http://loinc.org', code: '4548-4', display: 'HbA1c' }] },
  effectiveDateTime: day,
  valueQuantity: { value, unit: '%' },
  ...more,
});

describe('laboratory results', () => {
  const of = (...resources: object[]) => {
    const records = resources.map((resource, i) => record(String(i), resource));
    return labResultSeries(records, createRecordContext(resources, { nowMs: START_MS }));
  };

  it('combines results into one chronological trend with the newest reference range', () => {
    const range = (low: number, high: number) => ({
      referenceRange: [{ low: { value: low }, high: { value: high } }],
    });
    const [course, ...others] = of(
      lab('2026-03-01', 7.1, range(4, 5.6)),
      lab('2024-03-01', 6.2, range(4, 6)),
      lab('2026-09-01', 5, { valueQuantity: { value: 5, comparator: '<', unit: '%' } }),
      lab('2025-03-01', 9.9, { status: 'entered-in-error' }),
    );
    expect(others).toEqual([]);
    expect(course).toMatchObject({ name: 'HbA1c', unit: '%', range: [4, 5.6] });
    expect(course!.keywords).toContain('loinc:4548-4');
    expect(course!.results.map(({ value, bound, flags }) => [value, bound, flags])).toEqual([
      [6.2, undefined, ['high']],
      [7.1, undefined, ['high']],
      [5, '<', []],
    ]);
  });

  it('keep their range after a result without a number', () => {
    const range = { referenceRange: [{ low: { value: 4 }, high: { value: 6 } }] };
    const failed = { ...range, valueQuantity: undefined, valueString: 'clotted' };
    expect(of(lab('2026-01-01', 5, range), lab('2026-02-01', 0, failed))[0]!.range).toEqual([4, 6]);
  });

  it('are split into separate trends by unconvertible unit, and by name if they have no code, even within a panel', () => {
    const named = (text: string, unit: string) => ({ code: { text }, valueQuantity: { value: 1, unit } });
    const panel = { code: { text: 'Blood count' }, component: [named('Platelets', 'G/L')] };
    const found = of(
      lab('2026-01-01', 1, named('Ferritin', 'mg/dl')),
      lab('2026-02-01', 1, named('ferritin', 'mg/dL')),
      lab('2026-02-01', 1, named('Ferritin', 'pmol/L')),
      lab('2026-02-01', 1, { ...panel, valueQuantity: undefined }),
    );
    expect(found.map(({ name, unit, results }) => [name, unit, results.length])).toEqual([
      ['Ferritin', 'mg/dL', 2],
      ['Ferritin', 'pmol/L', 1],
      ['Platelets', 'G/L', 1],
    ]);
  });

  it('are not joined by the panel code that a sender adds to every vital sign', () => {
    const codes = [coded(LOINC, '8287-5', 'Head'), coded(LOINC, '8280-0', 'Waist'), northCode('7', 'Calf')];
    const found = of(...codes.map((code) => result(besidePanel(code), [40, 'cm'], VITAL)));
    expect(found.map(({ name, keywords }) => [name, ...keywords])).toEqual([
      ['Head', 'loinc:8287-5'],
      ['Waist', 'loinc:8280-0'],
      ['Calf', 'calf'],
    ]);
  });

  it('exclude vital signs, unless a laboratory measured them', () => {
    const glucose = {
      code: { coding: [{ system: 'http://loinc.org', code: '15074-8' }] },
      valueQuantity: { value: 5, unit: 'mmol/L' },
    };
    expect(of(measureLike('/min'), lab('2026-01-01', 5, { ...glucose, category: [] }))).toEqual([]);
    expect(of(lab('2026-01-01', 5, glucose))).toHaveLength(1);
  });
});

function measureLike(unit: string) {
  return {
    resourceType: 'Observation',
    code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
    effectiveDateTime: START,
    valueQuantity: { value: 70, code: unit, system: 'http://unitsofmeasure.org' },
  };
}
