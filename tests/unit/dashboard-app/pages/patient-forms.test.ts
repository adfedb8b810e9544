import { describe, expect, it } from 'vitest';
import {
  EMPTY_OBSERVATIONS,
  typedReadings,
  validateObservations,
} from '../../../../dashboard/app/pages/entry/observation-fields.ts';
import {
  countShareCompartments,
  defaultShare,
  matchingPreset,
  PRESET_NAMES,
  FIRST_RECORD,
  presetScope,
  withCategories,
  withTreatment,
  type ShareValues,
  shareMonths,
  toShareInput,
  withRecipient,
} from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { DIASTOLIC, measureBloodPressure, seriesOf, SYSTOLIC, type SeriesReading } from '#client/clinical';
import { aggregateIntoBands, zoomSeries } from '../../../../dashboard/app/design/plot/plot-bands.ts';
import { minMax } from '../../../../dashboard/app/design/plot/min-max.ts';
import { nearestValue, sharedSpan, withGaps } from '../../../../dashboard/app/design/plot/plot-series.ts';
import { measurementPlots } from '../../../../dashboard/app/worker/record/measurements/series.ts';
import { localNow, withLocalOffset } from '../../../../dashboard/app/pages/common/parse-input.ts';

const nowMs = Date.UTC(2026, 10, 22, 12);

describe('a manually entered reading', () => {
  const fields = (part: object): string[] =>
    validateObservations({ ...EMPTY_OBSERVATIONS, ...part }).map(({ field }) => field);

  it('rejects physiologically impossible values, and requires both values of a blood pressure', () => {
    expect(fields({ temperature: '36,6' })).toEqual([]);
    expect(fields({ temperature: '366', pulse: '70' })).toEqual(['temperature']);
    expect(fields({ systolic: '120' })).toEqual(['diastolic']);
    expect(fields({ diastolic: '80' })).toEqual(['systolic']);
    expect(fields({ systolic: '84', diastolic: '138' })).toEqual(['diastolic']);
    expect(fields({ systolic: '138', diastolic: '84' })).toEqual([]);
  });

  it('skips empty fields, and needs at least one value', () => {
    expect(fields({ pulse: ' ' })).toEqual(['systolic']);
    expect(typedReadings({ ...EMPTY_OBSERVATIONS, systolic: '138', diastolic: '84', oxygen: '٩٦' })).toEqual([
      { code: '85354-9', value: 138, second: 84 },
      { code: '2708-6', value: 96 },
    ]);
  });

  it('keeps the time zone in which the reading was taken', () => {
    expect(withLocalOffset('2026-11-22T10:30')).toMatch(/^2026-11-22T10:30:00[+-]\d{2}:\d{2}$/);
    expect(new Date(withLocalOffset('2026-11-22T10:30')).getTime()).toBe(
      new Date('2026-11-22T10:30').getTime(),
    );
    expect(new Date(localNow(nowMs)).getTime()).toBe(nowMs);
  });
});

describe('the share form', () => {
  it.each(PRESET_NAMES)(
    'includes allergies, medicines, conditions and new records in the preset %s',
    (name) => {
      const values = { ...defaultShare(nowMs), ...presetScope(name, nowMs) };
      expect(matchingPreset(values, nowMs)).toBe(name);
      expect(toShareInput(values, undefined, nowMs)).toMatchObject({
        categories: expect.arrayContaining(['allergy', 'medication', 'condition']),
        ...(name === 'cover' && { mayTreat: true }),
        purpose: 'TREAT',
        includeNew: true,
        includeEarlier: name !== 'opinion',
      });
      expect(toShareInput(values, undefined, nowMs).months).toEqual(
        name === 'opinion' ? expect.arrayContaining(['2026-11', 'all']) : undefined,
      );
    },
  );

  it('ticks the categories of the key information for treatment, but none that the user has cleared', () => {
    const opinion = defaultShare(nowMs);
    expect(opinion.categories).toEqual(expect.arrayContaining(['device', 'procedure', 'immunization']));
    const added = (values: ShareValues): string[] =>
      withTreatment(values, nowMs).categories.filter((name) => !values.categories.includes(name));
    const tick = (values: ShareValues, ...names: string[]): ShareValues => ({
      ...values,
      ...withCategories(values, names),
    });
    expect(withTreatment(opinion, nowMs)).toMatchObject({ from: FIRST_RECORD, mayTreat: true });
    expect(added(opinion)).toEqual(['demographics', 'social-history']);
    expect(added(tick(tick(opinion, 'social-history'), 'allergy', 'condition'))).toEqual([
      'medication',
      'vital-signs',
      'demographics',
    ]);
  });

  it('shows no preset once the scope no longer matches one', () => {
    for (const change of [{ categories: ['allergy'] }, { includeNew: false }, { to: '2026-10' }])
      expect(matchingPreset({ ...defaultShare(nowMs), ...change }, nowMs)).toBeUndefined();
  });

  it('keeps the scope for another doctor, and preselects nothing for a researcher', () => {
    const people = [
      { id: 'd', role: 'doctor' },
      { id: 'r', role: 'researcher' },
    ];
    const all = { ...defaultShare(nowMs), ...presetScope('everything', nowMs) };
    expect(withRecipient(all, people, 'd', nowMs)).toEqual({ ...all, delegate: 'd' });
    expect(withRecipient(all, people, 'r', nowMs)).toMatchObject({
      categories: [],
      from: '2026-10',
      purpose: 'HRESCH',
      includeCurrent: false,
      includeNew: false,
    });
  });

  it("counts a grant's compartments across a year's end, including undated records", () => {
    const values = {
      ...defaultShare(nowMs),
      withUndated: false,
      categories: ['laboratory', 'allergy'],
      from: '2025-12',
      to: '2026-02',
    };
    expect(shareMonths(values)).toEqual(['2025-12', '2026-01', '2026-02']);
    expect(shareMonths({ ...values, withUndated: true }).at(-1)).toBe('all');
    expect(countShareCompartments({ ...values, withUndated: true })).toBe(8);
    expect(shareMonths({ ...values, to: '2025-11' })).toEqual([]);
  });
});

describe('a plot', () => {
  it('uses one time axis for all plots, covering the requested period and every value', () => {
    const spanMs = [1000, 9000] as const;
    expect(sharedSpan([{ timesMs: [5000], spanMs }])).toEqual([1000, 9000]);
    expect(sharedSpan([{ timesMs: [5000], spanMs }, { timesMs: [2000, 9500] }])).toEqual([1000, 9500]);
  });

  it('shows the value nearest to the pointer, and none where nothing was measured', () => {
    const nearest = (atMs: number) => nearestValue([10, 20, 30, 40], [1, Number.NaN, 3, Number.NaN], atMs);
    expect([0, 19, 21, Infinity].map(nearest)).toEqual([0, 0, 2, 2]);
    expect(nearestValue([10], [Number.NaN], 10)).toBeUndefined();
  });

  it('marks systolic and diastolic values by their own limits', () => {
    const resource = measureBloodPressure(
      { value: 145 },
      { value: 125 },
      { subject: 'Patient/p', effective: '2026-11-22T10:00:00Z' },
    );
    const [plot] = measurementPlots(seriesOf([{ recordId: '1', writer: '', isAmended: false, resource }]), {
      toMs: nowMs,
    });
    expect(plot?.lines.map(({ usual, levels }) => [usual, levels[0]])).toEqual([
      [[90, 139], 1],
      [[60, 89], 2],
    ]);
  });

  it('draws no line across a gap or to a missing value', () => {
    const minute = 60_000;
    const { times, columns } = withGaps({
      timesMs: [0, minute, 2 * minute, 30 * minute, 31 * minute],
      lines: [{ label: '', values: [1, 2, 3, Number.NaN, 5] }],
      unit: '',
      label: '',
    });
    expect(columns).toEqual([[1, 2, 3, null, null, 5]]);
    expect(times[3]).toBeGreaterThan(120);
    expect(times[3]).toBeLessThan(1800);
  });

  it('shows a long series as bands from minimum to maximum, and individual values when zoomed in', () => {
    const [hour, days] = [3_600_000, 40];
    const startMs = new Date(2026, 2, 1).getTime();
    const timesMs = Array.from({ length: days * 24 }, (_, i) => startMs + i * hour);
    const values = timesMs.map((_, i) => 60 + (i % 24));
    const whole = {
      timesMs,
      dates: [],
      lines: [{ label: '', values, isEntered: values.map(() => 1) }],
      unit: '',
      label: '',
    };
    const { lines, timesMs: middles } = aggregateIntoBands(whole);
    // The count may differ by one if the clocks change in that period.
    expect(Math.abs(middles.length - days)).toBeLessThanOrEqual(1);
    expect(lines[0]).toMatchObject({ label: '', values: expect.arrayContaining([71.5]) });
    expect([lines[0]?.lows?.[0], lines[0]?.highs?.[0]]).toEqual([60, 83]);
    const close = zoomSeries(whole, [startMs, startMs + 48 * hour]);
    expect(aggregateIntoBands(close)).toBe(close);
    expect(close.timesMs).toHaveLength(49);
  });

  it('aligns the systolic and diastolic values of a reading, and drops neither', () => {
    const reading = (timeMs: number, value: number): SeriesReading => ({
      timeMs,
      value,
      recordId: '',
      origin: 'entered',
      flags: [],
      outside: [],
    });
    const found = measurementPlots(
      [
        {
          sign: SYSTOLIC,
          usual: SYSTOLIC.usual,
          readings: [reading(1, 120), reading(2, 130), reading(2, 131)],
        },
        { sign: DIASTOLIC, usual: DIASTOLIC.usual, readings: [reading(2, 80), reading(3, 85)] },
      ],
      { toMs: 9 },
    );
    expect(found).toMatchObject([{ code: '85354-9', spanMs: [1, 9] }]);
    expect([...(found[0]?.timesMs ?? [])]).toEqual([1, 2, 2, 3]);
    expect(found[0]?.lines.map(({ values }) => [...values])).toEqual([
      [120, 130, 131, Number.NaN],
      [Number.NaN, 80, Number.NaN, 85],
    ]);
  });

  it('ignores missing values when finding its extremes', () => {
    expect(minMax([3, Number.NaN, -1])).toEqual({ low: -1, high: 3 });
    expect(minMax([Number.NaN])).toBeUndefined();
  });
});
