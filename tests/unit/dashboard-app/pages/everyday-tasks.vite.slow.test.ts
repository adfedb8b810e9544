// @vitest-environment happy-dom
import { h } from 'preact';
import { expect, it, onTestFinished, vi } from 'vitest';
import { calendarDay, DAY_MS } from '#base';
import {
  button,
  choose,
  field,
  fill,
  press,
  screen,
  show,
  signIn,
  submit,
  tableRows,
  textOf,
  worker,
} from './dom.ts';
import { AcknowledgeButton } from '../../../../dashboard/app/pages/alerts/acknowledge-button.tsx';
import { CHART_FORMS } from '../../../../dashboard/app/pages/entry/chart-forms.ts';
import { Workspace } from '../../../../dashboard/app/pages/entry/workspace.tsx';
import { ResultTable } from '../../../../dashboard/app/pages/record/measurements/result-table.tsx';
import { Page as SeriesPage } from '../../../../dashboard/app/pages/record/measurements/series.tsx';
import { LengthenButton } from '../../../../dashboard/app/pages/sharing/lengthen-button.tsx';
import { shellDialog } from '../../../../dashboard/app/state/shell-dialog.ts';

// happy-dom has no canvas.
vi.mock('../../../../dashboard/app/design/plot/plot-canvas.tsx', () => ({ PlotCanvas: () => null }));

const SAVED = { id: 'r', height: 1, records: ['r'] };
const chartFor = (reader) => ({
  reader,
  chartRef: { patient: reader === 'patient' ? '' : 'p' },
  base: '/chart',
});

async function openForm(kind, reader) {
  await signIn({ role: reader });
  worker.answer('entry.addChartEntry', SAVED);
  worker.answer('patient.addObservations', SAVED);
  await show(Workspace, { chart: chartFor(reader), open: { form: CHART_FORMS[kind], record: '', row: '' } });
}

it.each([
  ['result', 'doctor', 'Sample taken', '2024-12-31T08:30', { Test: 'Potassium', Result: '4 mmol/L' }],
  ['result', 'patient', 'Sample taken', '31 Dec 2024', { Test: 'Potassium', Result: '4 mmol/L' }],
  ['vaccination', 'patient', 'Date given', '2024-12-31', { Vaccine: 'Tetanus' }],
  ['reading', 'patient', 'Date and time', '2024-12-31T08:30', { 'Heart rate': '70' }],
])('“Add another” keeps the date of a %s for a %s', async (kind, reader, label, date, values) => {
  await openForm(kind, reader);
  const save = async () => {
    for (const [name, value] of Object.entries(values)) await fill(name, value);
    await submit();
  };
  await fill(label, date);
  await save();
  await press('Add another');
  expect(field(label).value).toBe(date);
  expect(field(Object.keys(values)[0]).value).toBe('');
  const drafts = worker.inputs('draft.save').length;
  document.dispatchEvent(new Event('visibilitychange'));
  expect(worker.inputs('draft.save')).toHaveLength(drafts);
  await save();
  const sent = [...worker.inputs('entry.addChartEntry'), ...worker.inputs('patient.addObservations')];
  expect(sent.map((input) => JSON.stringify(input).includes('2024-12-31'))).toEqual([true, true]);
});

it('the result form stores the last range only on request, and only for its test', async () => {
  worker.answer('record.getLastRange', { low: 3.5, high: 5.1, time: { date: '2024-03-04' } });
  await openForm('result', 'doctor');
  await fill('Test', 'Sodium');
  await fill('Result', '5.9 mmol/L');
  await press(/^Use .*3.5.*5.1.*the range of .*2024/);
  await fill('Test', 'Potassium');
  expect(field('Upper reference limit').value).toBe('');
  await press(/^Use .*the range of/);
  await submit();
  expect(worker.inputs('entry.addChartEntry')).toMatchObject([
    { entry: { test: 'Potassium', value: 5.9, low: 3.5, high: 5.1 } },
  ]);
});

it('the form for wishes needs a living will or an answer about donation', async () => {
  await openForm('wishes', 'patient');
  await submit();
  expect(textOf()).toContain('Write your living will');
  await choose('I wish to donate');
  await submit();
  expect(worker.inputs('entry.addChartEntry')).toMatchObject([{ entry: { will: '', donation: 'yes' } }]);
});

it('a comment outlives its row, is saved once, and acknowledges only what was on the screen', async () => {
  await signIn({ role: 'doctor' });
  await show(() => h('div', {}, shellDialog.value));
  const props = {
    chart: { patient: 'p', person: { name: 'KELLER, Maria' }, grant: null },
    text: 'Acknowledge',
    about: 'Potassium 6.9',
    subject: { kind: 'value', when: 0 },
  };
  const row = await show(AcknowledgeButton, { ...props, records: ['seen'] });
  await press(/^Add a comment/);
  screen.getByRole('dialog', { name: 'Acknowledge: KELLER, Maria' });
  await fill('Comment', 'Phoned him');
  await row.update({ ...props, records: ['seen', 'new'] });
  await row.unmount();
  worker.answer('doctor.addNote', SAVED);
  worker.fail('alerts.acknowledge');
  await submit();
  expect(textOf()).toContain('Your comment is in the record');
  worker.answer('alerts.acknowledge', true);
  worker.answer('alerts.getWorklist', { charts: [], isWhole: true });
  await press('Acknowledge');
  expect(worker.inputs('doctor.addNote')).toMatchObject([
    { text: 'Phoned him', title: expect.not.stringContaining('Potassium') },
  ]);
  expect(worker.inputs('alerts.acknowledge').map(({ records }) => records)).toEqual([['seen'], ['seen']]);
  expect(screen.queryByRole('dialog')).toBeNull();
});

it('the table of results pages its dates, and compares the ticked tests on their own dates', async () => {
  const row = (name, ...days) => ({
    test: name,
    name,
    results: days.map((day) => ({ day: `2024-01-0${day}`, value: `${name}${day}`, flags: [], status: '' })),
  });
  worker.answer('record.getResultTable', { rows: [row('K', 9, 1), row('INR', 8, 7, 6, 5, 4)], proof: {} });
  await signIn({ role: 'doctor' });
  await show(ResultTable, { chart: chartFor('doctor'), isWhole: true });
  expect(tableRows()).toEqual([
    ['K', 'K9', '', '', '', ''],
    ['INR', '', 'INR8', 'INR7', 'INR6', 'INR5'],
  ]);
  await press('Earlier dates');
  expect(tableRows()).toEqual([
    ['K', '', 'K1'],
    ['INR', 'INR4', ''],
  ]);
  await choose('K');
  await press('Compare ticked tests');
  expect(tableRows()).toEqual([['K', 'K9', 'K1']]);
});

it('a share is extended only to a later day', async () => {
  await signIn();
  const share = { id: 'first', mayLengthen: true, expiresAtMs: Date.now() + 7 * DAY_MS };
  const onDone = vi.fn();
  worker.answer('share.lengthenShare', SAVED);
  await show(LengthenButton, { patient: '', share, name: 'Bob', onDone });
  await press('Extend access: Bob');
  for (const days of [7, 400, 8]) {
    await fill('New last day', calendarDay(Date.now(), days));
    await submit();
  }
  const sent = worker.inputs('share.lengthenShare');
  expect(sent.map(({ expiresAtMs }) => calendarDay(expiresAtMs))).toEqual([calendarDay(Date.now(), 8)]);
  expect(onDone).toHaveBeenCalledOnce();
});

it('the trends can be printed with their period, mark a new dose and lead to each entry', async () => {
  const spanMs = [Date.parse('2024-03-01T12:00'), Date.parse('2024-03-15T12:00')];
  const line = {
    code: '8867-4',
    usual: null,
    values: [70],
    isEntered: null,
    bounds: [0],
    levels: [0],
    records: { ids: ['ab'], indexes: [0] },
  };
  worker.answer('record.loadSeriesPlots', {
    banner: {
      name: '',
      identity: [],
      directives: [],
      allergies: [],
      allergyNotes: [],
      gap: null,
      noAllergies: '',
      omittedAllergies: '',
      omittedDirectives: '',
    },
    found: [
      {
        code: '8867-4',
        name: null,
        unit: '/min',
        spanMs,
        timesMs: [spanMs[0]],
        dates: [],
        lines: [line],
        doubted: 0,
      },
    ],
    proof: {},
  });
  const change = { kind: 'changed', name: 'Metoprolol', dose: 'Two daily', record: 'cd', when: spanMs[1] };
  worker.answer('record.getPlottedMedicines', { marks: [change], isPartial: false, sections: [], gap: null });
  vi.stubGlobal('print', vi.fn());
  onTestFinished(() => void vi.unstubAllGlobals());
  await signIn();
  await show(SeriesPage, { parameters: { code: 'all' } });
  await press(button('Print'));
  expect(window.print).toHaveBeenCalledOnce();
  expect(textOf()).toMatch(/From 0?1.Mar.2024 to 15.Mar.2024/);
  await press('Show as table');
  const target = (selector: string) => document.querySelector(`${selector} a`)?.getAttribute('href');
  expect([target('.plot tbody'), target('.plot-events')]).toEqual([
    '/patient/records/ab',
    '/patient/records/cd',
  ]);
  expect(textOf()).toContain('Dose changed: Metoprolol, Two daily');
});
