import { describe, expect, it } from 'vitest';
import { HOUR_MS } from '#base';
import { toHex } from '#crypto';
import {
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
  labResultSeries,
  renderPhrase,
} from '#client/clinical';
import { resourceRecord } from '#client/sdk';
import { OTHER_PATIENT_TAG } from '../../../../client/clinical/identity/undone-merge.ts';
import { openResultsToReview } from '../../../../dashboard/app/worker/alerts/results-to-review.ts';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { benchWorkerContext as pageOf } from '../../../bench/dashboard/worker-context.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { everyNth } from '../../../tier.ts';
import { add, ago } from '../../sdk/worklist/support.ts';

const text = (phrase = '') => renderPhrase(phrase, ENGLISH_DISPLAY_MESSAGES);
const range = (low, high, more = {}) => ({
  referenceRange: [{ low: { value: low }, high: { value: high }, ...more }],
});
const potassium = (effectiveDateTime, value, { comparator, ...more } = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ code: 'laboratory' }] }],
  code: { coding: [{ system: 'http://loinc.org', code: '2823-3' }] },
  effectiveDateTime,
  valueQuantity: { value, unit: 'mmol/L', comparator },
  ...more,
});
const USUAL = [3.5, 5.1];

it.each([
  [5.9, {}, ['high'], USUAL],
  [3.2, {}, ['low'], USUAL],
  [5.1, {}, [], undefined],
  [5.9, { comparator: '<' }, [], undefined],
  [5.1, { comparator: '>' }, ['high'], USUAL],
  [7, {}, ['critical', 'high'], undefined],
  [5.5, range(4, 5.6), [], [4, 5.6]],
  [5.5, { interpretation: [{ coding: [{ code: 'N' }] }] }, [], undefined],
  [5.9, { interpretation: [{ coding: [{ code: 'N' }] }], ...range(...USUAL) }, ['high'], USUAL],
  [4.2, { interpretation: [{ coding: [{ code: 'H' }] }] }, ['high'], undefined],
])('a potassium of %d with %j has the flags %j beside the range %j', (value, more, flags, shown) => {
  const resources = [potassium('2026-01-05', 4, range(...USUAL)), potassium('2026-02-05', value, more)];
  const records = resources.map((resource, i) => ({
    recordId: `${i}`,
    writer: '',
    isAmended: false,
    resource,
  }));
  const [{ current }] = labResultSeries(records, createRecordContext(resources, { nowMs: Date.now() }));
  expect([current[0].flags, current[0].range]).toEqual([flags, shown]);
});

it('marks a patient’s result by an earlier range in every view, says so, and lists it for review', async () => {
  using world = await World.open();
  const pat = await world.as('pat');
  await world.assign('alice');
  const patient = toHex(world.patient);
  await pat.chart().create(potassium('2025-03-04', 4.2, range(...USUAL)));
  const effective = new Date(world.now).toISOString().slice(0, 10);
  const entry = { kind: 'result', test: 'Potassium', value: 5.9, unit: 'mmol/L', flag: '', effective };
  const { id: record } = await entryCalls['entry.addChartEntry'](pageOf(pat, 'patient'), {
    patient: '',
    entry,
  });
  const isMarked = (flags, remark) =>
    expect([flags, text(remark)]).toEqual([['high'], expect.stringMatching(/by the range of .*2025/)]);
  const device = async () => pageOf(await world.fresh('alice'));

  const page = await device();
  const { results } = await recordCalls['record.getLatestMeasurements'](page, { patient });
  const shown = results.find((one) => one.record === record);
  expect(shown.course.range).toEqual(USUAL);
  isMarked(shown.flags, shown.status);
  const { rows } = await recordCalls['record.buildRecordList'](page, { patient, count: 1 });
  const { found } = await recordCalls['record.getTrend'](page, { patient, record });
  expect([...found[0].lines[0].levels]).toEqual([0, 1]);

  const { items } = await (await world.as('alice')).worklist.list({ kinds: ['results'] });
  const review = await openResultsToReview(await device(), {
    patient,
    records: items[0].records.map((id) => toHex(id)),
  });
  const own = await recordCalls['record.recordView'](await device(), { patient, record });
  for (const { read } of [rows.find(({ id }) => id === record), review.results[0], own])
    isMarked(read.flags, read.rangeNote);
});

it('offers the last range in the unit of the new result, and none for another test', async () => {
  using world = await World.open();
  await world.assign('alice');
  const [page, patient] = [pageOf(await world.as('alice')), toHex(world.patient)];
  const enter = (entry) =>
    entryCalls['entry.addChartEntry'](page, { patient, entry: { kind: 'result', flag: '', ...entry } });
  await enter({ test: 'Creatinine', value: 1, unit: 'mg/dL', low: 0.6, high: 1.2, effective: '2025-03-04' });
  await enter({ test: 'Creatinine', value: 2, unit: 'mg/dL', effective: '2025-06-04' });
  await enter({ test: 'Copeptin', value: 4, unit: 'pmol/L', high: 12, effective: '2025-03-04' });
  const offered = (test, unit) => recordCalls['record.getLastRange'](page, { patient, test, unit });
  expect(await offered('Creatinine', 'mg/dL')).toEqual({ low: 0.6, high: 1.2, time: { date: '2025-03-04' } });
  expect(await offered('Creatinine', 'umol/L')).toMatchObject({ low: 53, high: 106 });
  expect(await offered('Copeptin', 'pmol/L')).toMatchObject({ low: undefined, high: 12 });
  expect([await offered('Copeptin', 'mg'), await offered('Sodium', 'mmol/L')]).toEqual([null, null]);
});

it('borrows no range from a copy whose merge was undone', () => {
  const resources = [
    potassium('2026-01-05', 4, range(...USUAL)),
    potassium('2026-01-20', 4, { ...range(3.7, 5.9), meta: { tag: [OTHER_PATIENT_TAG] } }),
    potassium('2026-02-05', 5.5),
  ];
  const records = resources.map((resource, i) => ({
    recordId: `${i}`,
    writer: '',
    isAmended: false,
    resource,
  }));
  const [series] = labResultSeries(records, createRecordContext(resources, { nowMs: Date.now() }));
  expect([series.current[0].flags, series.range]).toEqual([['high'], USUAL]);
});

describe('a range from before the past year', () => {
  async function chartWith(world, ...resources) {
    await world.assign('alice');
    for (const resource of resources) await add(world, 'alice', resource);
    const patient = toHex(world.patient);
    return async (name, input = {}) =>
      recordCalls[name](pageOf(await world.fresh('alice')), { patient, ...input });
  }

  it('is not offered without its remark', async () => {
    using world = await World.open();
    const call = await chartWith(
      world,
      potassium(ago(500), 4, { referenceRange: [{ text: '3.3-5.0 (pregnancy)' }] }),
    );
    expect(await call('record.getLastRange', { test: 'Potassium', unit: 'mmol/L' })).toBeNull();
  });

  it('marks a test called K in lists too', async () => {
    using world = await World.open();
    const code = { text: 'K' };
    const call = await chartWith(
      world,
      potassium(ago(500), 4, { code, ...range(...USUAL) }),
      potassium(ago(1), 5.3, { code }),
    );
    const { results } = await call('record.getLatestMeasurements');
    const { rows } = await call('record.buildRecordList', { categories: ['laboratory'], count: 1 });
    expect([results[0].flags, rows[0].read.flags]).toEqual([['high'], ['high']]);
  });

  it('adds no row for the other tests of its panel', async () => {
    using world = await World.open();
    const { code, valueQuantity, ...panel } = potassium(ago(500), 4);
    const component = [
      { code, valueQuantity, ...range(...USUAL) },
      { code: { text: 'Sodium' }, valueQuantity: { value: 140, unit: 'mmol/L' } },
    ];
    const call = await chartWith(
      world,
      { ...panel, code: { text: 'Electrolytes' }, component },
      potassium(ago(1), 5.5),
    );
    const { rows } = await call('record.getResultTable', { isWhole: false });
    expect(rows.map(({ name, results }) => [text(name), results.map(({ flags }) => flags)])).toEqual([
      ['Potassium', [['high']]],
    ]);
  });
});

describe('the search for a lender', () => {
  const RANGE = range(...USUAL);
  const plain = (...days) => days.map((day) => potassium(ago(day), 4));

  /** Stores the results at once, and returns the potassium's flags on the first screen and in the newest rows. */
  async function flagsOf(world, resources) {
    const records = resources.map((resource) => resourceRecord(resource));
    await (await world.as('alice')).records.upload({ patient: world.patient, records });
    const call = async (name, input) =>
      recordCalls[name](pageOf(await world.fresh('alice')), { patient: toHex(world.patient), ...input });
    const { results } = await call('record.getLatestMeasurements');
    const { rows } = await call('record.buildRecordList', { categories: ['laboratory'], count: 1 });
    return [results.flatMap(({ flags }) => flags), rows[0].read.flags];
  }

  it.each(
    everyNth(2, [
      ['the eighth newest result of the last days', [2, 3, 4, 5, 6, 7], 8, ['high']],
      ['not the ninth', [2, 3, 4, 5, 6, 7, 8], 9, []],
      ['the eighth newest of a quarterly test', [90, 180, 270, 360, 450, 540], 630, ['high']],
      ['a result from years ago, if the test is rare', [2, 400, 900], 2_000, ['high']],
    ]),
  )('finds %s, in whatever order they were written', async (_, between, lenderDays, flags) => {
    using world = await World.open();
    await world.assign('alice');
    const older = plain(...Array.from({ length: 12 }, (_day, i) => lenderDays + 1 + i));
    const lender = potassium(ago(lenderDays), 4, RANGE);
    const resources = [lender, potassium(ago(1), 5.5), ...plain(...between), ...older];
    expect(await flagsOf(world, resources)).toEqual([flags, flags]);
  });

  it('finds a lender that is dated half a day after its anchor', async () => {
    using world = await World.open();
    await world.assign('alice');
    const at = (hours) => new Date(world.now + hours * HOUR_MS).toISOString();
    await add(world, 'alice', potassium(at(12), 4, RANGE));
    world.wait(1);
    const older = Array.from({ length: 12 }, (_, i) => potassium(at(-13 - i), 4));
    expect(await flagsOf(world, [potassium(at(0), 5.5), potassium(at(-1), 4), ...older])).toEqual([
      ['high'],
      ['high'],
    ]);
  });

  it('does not count results in a unit that cannot be converted', async () => {
    using world = await World.open();
    await world.assign('alice');
    const others = Array.from({ length: 12 }, (_, i) =>
      potassium(ago(3 + i), 4, { valueQuantity: { value: 4, unit: 'units' } }),
    );
    const resources = [potassium(ago(400), 4, RANGE), ...others, ...plain(2), potassium(ago(1), 5.5)];
    expect(await flagsOf(world, resources)).toEqual([['high'], ['high']]);
  });
});
