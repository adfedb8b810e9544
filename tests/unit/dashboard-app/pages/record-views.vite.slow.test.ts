// @vitest-environment happy-dom
import { expect, it, onTestFinished, vi } from 'vitest';
import { createRecordContext, HEART_RATE, measure, seriesOf, statedRange } from '#client/clinical';
import { resourceDisplayView } from '../../../../dashboard/app/worker/record/resource-view.ts';
import { PatientSummarySheet } from '../../../../dashboard/app/pages/record/patient-summary.tsx';
import { RecordsByDay } from '../../../../dashboard/app/pages/record/records-by-day.tsx';
import { ObservationTable } from '../../../../dashboard/app/pages/record/measurements/observation-table.tsx';
import { RecordActions } from '../../../../dashboard/app/pages/record/record-actions.tsx';
import { Receipts } from '../../../../dashboard/app/pages/record/receipts.tsx';
import { isPrinting } from '../../../../dashboard/app/i18n/relative-time.ts';
import { RemovedEntries } from '../../../../dashboard/app/pages/record/removed-entries.tsx';
import { referenceRangeRow } from '../../../../dashboard/app/pages/record/measurements/reference-range.ts';
import { useRecordPages } from '../../../../dashboard/app/pages/record/use-record-pages.ts';
import { Page as SeriesPage } from '../../../../dashboard/app/pages/record/measurements/series.tsx';
import { observationSets } from '../../../../dashboard/app/worker/record/measurements/observation-sets.ts';
import { TaggedValue } from '../../../../dashboard/app/pages/record/resource-row.tsx';
import { EpisodeLines } from '../../../../dashboard/app/pages/alerts/episode-lines.tsx';
import { episodeView } from '../../../../dashboard/app/worker/alerts/alert-view.ts';
import { settle, show, textOf, worker } from './dom.ts';
import { mountHook } from './hooks.ts';

vi.mock('../../../../dashboard/app/design/patient-banner.tsx', () => ({ PatientBanner: () => null }));

const shown = async (component, props): Promise<string> => (await show(component, props)).text();
const viewOf = (resource) =>
  resourceDisplayView(resource, createRecordContext([resource], { nowMs: Date.UTC(2026, 0) }));
const result = (text: string, value: number, flag = 'N') => ({
  code: { text },
  valueQuantity: { value, unit: 'mmol/L' },
  interpretation: [{ coding: [{ code: flag }] }],
});
const observation = { resourceType: 'Observation', status: 'final', effectiveDateTime: '2019-03-04' };

it('dates and flags the results of a summary', async () => {
  const others = [viewOf({ ...observation, ...result('Potassium', 6.9, 'HH') })];
  const summary = { asOf: null, banner: {}, sections: [], others };
  expect(await shown(PatientSummarySheet, { summary, isAlone: false })).toMatch(/6\.9.*04-Mar-2019.*Urgent/);
});

const listed = (row: object) =>
  shown(RecordsByDay, {
    base: '',
    rows: [{ id: '1', category: 'laboratory', series: null, excerpt: '', writerName: '', ...row }],
  });

it('puts the flag of a panel beside the value that has it', async () => {
  const component = [result('Potassium', 6.9, 'HH'), result('Sodium', 140)];
  const text = await listed({ read: viewOf({ ...observation, code: { text: 'Electrolytes' }, component }) });
  expect(text).toMatch(/Urgent.*6\.9 mmol\/L \([^)]*high\); Sodium: 140/);
  expect(text).not.toMatch(/140.*high/);
  const read = viewOf({ ...observation, component });
  expect(await shown(TaggedValue, { read, isExcerpt: false })).toMatch(/Urgent.*140 mmol\/L\s*$/);
});

it("warns of device readings that may be another patient's", async () => {
  const extremes = [[{ value: 60 }, { value: 170 }]];
  const series = [{ day: '2019-03-04', code: '8867-4', readings: 2, extremes, flags: [] }];
  const read = viewOf(observation);
  expect(await listed({ series, read })).toContain('Device readings');
  const doubted = { ...read, head: { word: 'other-patient' }, mayBeOtherPatient: true };
  expect(await listed({ series, read: doubted })).toContain('another patient');
});

it('shows the early warning score of a set that has only one number', async () => {
  const values = [{ code: '9279-1', record: '1', numbers: [{ value: 30 }], flags: [] }];
  const news2 = { total: 8, isComplete: false, findings: ['unresponsive', 'oxygen'] };
  const sets = [{ when: 0, values, news2 }];
  expect(await shown(ObservationTable, { sets, earlier: 0, latest: [], base: '' })).toContain('at least 8');
});

it.each([
  ['MedicationAdministration', 'medication', true],
  ['MedicationDispense', 'medication', true],
  ['ImagingStudy', 'document', true],
  ['Consent', 'document', true],
  ['Consent', 'administrative', false],
])('offers to strike a %s filed under %s: %s', async (resourceType, category, isOffered) => {
  const read = viewOf({ resourceType });
  const view = { id: '1', rights: { canCorrect: true }, category, read };
  const text = await shown(RecordActions, {
    chart: { reader: 'doctor', chartRef: {}, base: '' },
    view,
    read,
  });
  expect(text.includes('entered in error')).toBe(isOffered);
  expect(viewOf({ resourceType, status: 'entered-in-error' }).struck).not.toBeNull();
});

it('stamps a printed share with the time of printing', async () => {
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.UTC(2020, 5, 15));
  onTestFinished(() => (now.mockRestore(), void (isPrinting.value = false)));
  const known = { issuer: 'a', issuerName: 'Alice', home: 'North', threshold: 2 };
  const opened = { count: 1, height: 1, receipts: [], liars: [], refusals: [] };
  await show(Receipts, { share: known, opened });
  now.mockReturnValue(Date.UTC(2021, 5, 15));
  await settle(() => (isPrinting.value = true));
  expect(textOf()).toContain('Jun-2021');
});

it('lists the erased note of a treating colleague among the documents', async () => {
  const author = { kind: 'doctor', name: 'Bob' };
  worker.answer('record.listRemovedEntries', [{ author, category: 'emergency', writtenMs: 0, count: 1 }]);
  const chart = { chartRef: { patient: '' } };
  expect(await shown(RemovedEntries, { chart, category: 'document' })).toMatch(/ocuments.*1 entry/);
});

it.each([
  [{}, 'Usual range≥ 2 ng/mL'],
  [{ type: { coding: [{ code: 'normal' }] } }, 'Usual range≥ 2 ng/mL'],
  [{ type: { text: 'Toxic' } }, 'Range≥ 2 ng/mL (Toxic)'],
  [{ appliesTo: [{ text: 'Pregnant' }] }, 'Range≥ 2 ng/mL (Pregnant)'],
  [{ age: { high: { value: 12, unit: 'years' } } }, '12 years)'],
])('says what a range with %j is for', async (more, expected) => {
  const resource = { ...observation, referenceRange: [{ low: { value: 2, unit: 'ng/mL' }, ...more }] };
  const row = referenceRangeRow({ range: statedRange(resource, 'en') });
  expect(row && row.label + row.text).toContain(expected);
});

it('keeps the rows while earlier ones load, and asks for more records than are open', async () => {
  worker.answer('record.buildRecordList', { rows: ['report'], reached: 300, left: 5, coming: 0 });
  const hook = await mountHook(() => useRecordPages({ patient: '' }, 60));
  await settle();
  const answer = worker.hold('record.buildRecordList');
  await settle(hook.current.showEarlier);
  expect(worker.inputs('record.buildRecordList')[1]).toMatchObject({ count: 360 });
  expect(hook.current.state).toMatchObject({ value: { rows: ['report'], coming: 5 } });
  await answer({ rows: ['report', 'older'], coming: 0 });
  expect(hook.current.state).toMatchObject({ value: { rows: ['report', 'older'], coming: 0 } });
});

it.each<[object, string | undefined]>([
  [{ text: 'negative' }, 'negative'],
  [[], undefined],
  [[{ high: { value: 1 } }, { high: { value: 2 } }], undefined],
  [{ low: { value: 30, code: 'g/L' }, high: { value: 50, code: 'g/L' } }, '30–50 g/L'],
  [{ low: { value: 500, unit: 'mg/L' }, high: { value: 2, unit: 'g/L' } }, '500 mg/L–2 g/L'],
  [{ high: { value: 14, comparator: '<', unit: 'ng/L' } }, '< 14 ng/L'],
  [{ low: { value: 2, unit: 'ng/mL' }, text: 'Toxic above 2' }, '≥ 2 ng/mL (Toxic above 2)'],
  [{ high: { value: 5, unit: 'mmol/L' }, text: '0 to 5 mmol/L' }, '≤ 5 mmol/L'],
])('shows the range %j as the laboratory stated it', (range, expected) => {
  expect(referenceRangeRow({ range: statedRange({ referenceRange: [range].flat() }, 'en') })?.text).toBe(
    expected,
  );
});

it.each(['Goal', 'Composition'])('offers to strike a %s only if it was imported', async (resourceType) => {
  for (const isImported of [true, false]) {
    const read = { ...viewOf({ resourceType }), author: { isImported } };
    const view = { id: '1', rights: { canCorrect: true }, read };
    const text = await shown(RecordActions, { chart: { reader: 'doctor', chartRef: {} }, view, read });
    expect(text.includes('entered in error')).toBe(isImported);
  }
});

it('invents no day for observations that are dated by their month', async () => {
  const records = ['2026-03', '2026-03-01'].map((effectiveDateTime, i) => ({
    recordId: String(i),
    writer: 'w',
    isAmended: false,
    resource: {
      ...measure(HEART_RATE, { value: 60 + i }, { subject: 'Patient/p', effective: '2026-03-01T08:00:00Z' }),
      effectiveDateTime,
    },
  }));
  const sets = observationSets(seriesOf(records));
  const text = await shown(ObservationTable, { sets, earlier: 0, latest: [], base: '' });
  expect(text.match(/(?:01-)?Mar-2026/g)?.toSorted()).toEqual(['01-Mar-2026', 'Mar-2026']);
});

it('shows a set that has findings but no number', async () => {
  const news2 = { total: 5, isComplete: false, findings: ['unresponsive', 'oxygen'] };
  const sets = [{ when: 0, values: [], news2 }];
  expect(await shown(ObservationTable, { sets, earlier: 0, latest: [], base: '' })).toContain('at least 5');
});

it('does not say that a measure is unshared when only the chosen period is empty', async () => {
  worker.answer('record.loadSeriesPlots', { found: [], proof: { height: 1, timeMs: 0 }, isComplete: true });
  expect(await shown(SeriesPage, { parameters: { grant: '1', code: '8302-2' } })).toContain('this period');
});

it.each([
  ['2024-03-05', /^05-Mar-2024$/],
  ['2024-03-05T12:00:00Z', /\d\d:\d\d/],
])('gives an episode of %s a time of day only if its value has one', async (effectiveDateTime, expected) => {
  const pulse = measure(
    HEART_RATE,
    { value: 190 },
    { subject: 'Patient/1', effective: '2024-03-05T12:00:00Z' },
  );
  const timeMs = Date.parse(effectiveDateTime);
  const value = { resource: { ...pulse, effectiveDateTime }, timeMs, record: '' };
  const episode = episodeView({
    state: 'unknown',
    startMs: timeMs,
    endMs: timeMs,
    worst: value,
    latest: value,
  });
  expect((await shown(EpisodeLines, { episodes: [episode] })).trim()).toMatch(expected);
});
