// @vitest-environment happy-dom
import { h } from 'preact';
import { beforeEach, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import {
  Button,
  CopyCode,
  Form,
  FormWizard,
  QrCode,
  Table,
  Tabs,
  TextField,
} from '../../../../dashboard/app/design/index.ts';
import { Plot } from '../../../../dashboard/app/design/plot/plot.tsx';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { openReplaceKeysPage } from '../../../../dashboard/app/pages/account/pending-replacement.ts';
import { Page as ReplaceKeys } from '../../../../dashboard/app/pages/account/replace-keys.tsx';
import { FilterFields } from '../../../../dashboard/app/pages/auditor/filter-fields.tsx';
import { filterFormFromQuery } from '../../../../dashboard/app/pages/auditor/filter.ts';
import { RemovedEntries } from '../../../../dashboard/app/pages/record/removed-entries.tsx';
import {
  button,
  choose,
  field,
  fill,
  press,
  screen,
  settle,
  show,
  submit,
  tableRows,
  textOf,
  worker,
} from './dom.ts';

const canvas = vi.hoisted(() => ({ isReachable: true }));
vi.mock('../../../../dashboard/app/design/plot/plot-canvas.tsx', async (original) => {
  const { PlotCanvas } = await original();
  return {
    get PlotCanvas() {
      if (!canvas.isReachable) throw new Error('offline');
      return PlotCanvas;
    },
  };
});
// happy-dom has no canvas.
const uplot = vi.hoisted(() =>
  vi.fn(
    class {
      over = new EventTarget();
      destroy = vi.fn();
    },
  ),
);
vi.mock('uplot', () => ({ default: uplot }));
vi.mock('lean-qr', () => Promise.reject(new Error('offline')));

beforeEach(() => void (canvas.isReachable = true));

const goBack = () => settle(() => window.dispatchEvent(new Event('popstate')));

it.each([true, false])('a submit button that is busy (%s) stops its form', async (isBusy) => {
  const onSubmit = vi.fn();
  await show(Form, { onSubmit, children: h(Button, { type: 'submit', isBusy }, 'Save') });
  await press('Save');
  expect(onSubmit).toHaveBeenCalledTimes(isBusy ? 0 : 1);
});

it('says "Copied" only of the code that was copied', async () => {
  const code = await show(CopyCode, { code: 'first', label: 'Code' });
  await press(/Copy/);
  expect(code.text()).toContain('Copied');
  await code.update({ code: 'second', label: 'Code' });
  expect(code.text()).not.toContain('Copied');
});

it.each([
  ['Do no', true],
  ['Stop', false],
])('warns that the text "%s" may have been cut: %s', async (value, isWarned) => {
  await show(TextField, { value, lengthMax: 5 });
  expect(textOf().includes('is full')).toBe(isWarned);
});

it.each([
  [[3, Number.NaN, 1, 2], false, '1 2 3 NaN'],
  [[1, Number.NaN, 3, 2], true, '3 2 1 NaN'],
  [['Zinc', 'eGFR', 'Östradiol', 'Albumin'], false, 'Albumin eGFR Östradiol Zinc'],
])('sorts the column %j', async (rows, isDown, sorted) => {
  await show(Table, { rows, keyOf: String, columns: [{ label: 'Value', cell: String, sort: (row) => row }] });
  await press(/Value/);
  if (isDown) await press(/Value/);
  expect(tableRows().join(' ')).toBe(sorted);
});

const printedOnly = () => [...document.querySelectorAll('.print-only')].map(textOf);

it('counts the rows that a printed table leaves out', async () => {
  await show(Table, { rows: [1, 2, 3], keyOf: String, columns: [], pageSize: 1 });
  expect(printedOnly()).toEqual(['2 more not printed']);
});

const plotOf = (label: string, timesMs = [1_000, 9_000]) => ({
  series: [{ label, unit: '', timesMs, dates: [], lines: [{ label, values: timesMs.map(() => 120) }] }],
});

it('keeps the zoom of a plot through a refresh, but not for another quantity', async () => {
  const seconds = () => uplot.mock.lastCall[0].scales.x.range();
  const plot = await show(Plot, plotOf('Pulse'));
  const dragged = { select: { left: 2, width: 2 }, posToVal: Number, setSelect: vi.fn() };
  await settle(() => uplot.mock.lastCall[0].hooks.setSelect[0](dragged));
  await plot.update(plotOf('Pulse'));
  expect(seconds()).toEqual([2, 4]);
  await plot.update(plotOf('Weight'));
  expect(seconds()).toEqual([1, 9]);
});

it.each([
  ['plot', Plot],
  ['QR code', QrCode],
])('says that a %s could not be loaded', async (_, component) => {
  canvas.isReachable = false;
  await show(component, plotOf('Pulse'));
  expect(textOf()).toContain('couldn’t be loaded');
});

function showWizard(check) {
  const step = { check, fields: ({ bind }) => h(TextField, { ...bind('name'), label: 'Name' }) };
  return show(FormWizard, { steps: [step, step], initial: { name: '' }, startAt: 1 });
}

it.each([
  ['an edit', () => fill('Name', 'x'), 'Step 2 of 3'],
  ['Back', () => press(t('design.back')), 'Step 1 of 3'],
])('does not go on after a check that %s overtook', async (_, overtake, step) => {
  const { promise, resolve } = Promise.withResolvers();
  await showWizard(() => promise);
  await submit();
  await overtake();
  await settle(() => resolve([]));
  expect(textOf()).toContain(step);
});

it('drops the errors of a question on the browser’s Back', async () => {
  await showWizard(() => [{ field: 'name', text: 'Enter a name' }]);
  await submit();
  expect(textOf()).toContain('Enter a name');
  await goBack();
  expect(textOf()).not.toContain('Enter a name');
});

it('leaves the focus in a refused passphrase while it is retyped', async () => {
  worker.fail('account.replaceKeysAndSignIn', 'input-invalid', { reason: 'passphrase-used' });
  openReplaceKeysPage({ name: 'maria', newCode: 'ABCD', person: '1' });
  await show(ReplaceKeys);
  await choose(t('public.sheet.kept'));
  await press(t('design.continue'));
  const passphrase = field(t('public.sign-in.passphrase'));
  for (const one of [passphrase, t('public.passphrase.again')])
    await fill(one, 'seven storks wade past the mill');
  await submit();
  expect(textOf(document.activeElement)).toContain(t('keys.passphrase.used'));
  passphrase.focus();
  await fill(passphrase, 'x');
  expect(document.activeElement).toBe(passphrase);
});

it('keeps the answers of a wizard as they are while it sends them', async () => {
  const steps = [{ answers: () => [{ label: 'Passphrase' }], fields: () => null }];
  const wizard = await show(FormWizard, { steps, startAt: 1 });
  await wizard.update({ steps, isBusy: true });
  expect(button(/Passphrase/).disabled).toBe(true);
  await goBack();
  expect(textOf()).toContain('Step 2 of 2');
});

it('shows the first tab when the chosen one is taken away', async () => {
  const tabs = ['Overview', 'Results'].map((id) => ({ id, label: id, content: () => id }));
  const view = await show(Tabs, { tabs });
  await press(screen.getByRole('tab', { name: 'Results' }));
  await view.update({ tabs: tabs.slice(0, 1) });
  expect(textOf(screen.getByRole('tabpanel'))).toBe('Overview');
});

it('counts the removed entries that a printout leaves out', async () => {
  const group = { category: 'allergy', author: { kind: 'doctor', name: 'Bob' }, writtenMs: 0, count: 1 };
  worker.answer(
    'record.listRemovedEntries',
    Array.from({ length: 5 }, () => group),
  );
  await show(RemovedEntries, { chart: { chartRef: { patient: '' } } });
  expect(printedOnly()).toEqual(['2 more not printed']);
  await press(screen.getByText(t('design.table.more', { count: 2 })));
  expect(printedOnly()).toEqual([]);
});

it('marks a date that the audit filter cannot use', async () => {
  await show(FilterFields, { form: filterFormFromQuery('') });
  const date = field(t('auditor.filter.to'));
  // happy-dom has no half-typed dates.
  Object.defineProperty(date, 'validity', { value: { badInput: true } });
  await settle(() => date.dispatchEvent(new Event('focusout', { bubbles: true })));
  expect(date.getAttribute('aria-invalid')).toBe('true');
});

/** The options and data that uPlot receives for equal readings at these times. */
async function draw(timesMs: number[]) {
  await show(Plot, plotOf('Pulse', timesMs));
  return uplot.mock.lastCall;
}

it.each([
  [60_000, [0, 1, 2, 4, 5, 6]],
  [DAY_MS, []],
])('draws points where readings %i ms apart make no visible line', async (stepMs, points) => {
  const [options, data] = await draw(
    [0, 30].flatMap((day) => [0, 1, 2].map((i) => day * DAY_MS + i * stepMs)),
  );
  const plot = { data, valToPos: (seconds: number) => seconds / 3600 };
  expect(options.series[1].points.filter(plot, 1, false)).toEqual(points);
});

it('draws the bands of the first evening and the last morning within the axis', async () => {
  const timesMs = Array.from({ length: 493 }, (_, i) => new Date(2026, 0, 1, 20 + i).getTime());
  const [options, [times]] = await draw(timesMs);
  expect([times[0], times.at(-1)]).toEqual(options.scales.x.range());
});

it('draws the year on an axis that has room for one label', async () => {
  const [options] = await draw([0, 1]);
  const splits = [new Date(2020, 0, 1).getTime() / 1000];
  expect(options.axes[0].values({}, splits, 0, 76, 5 * 365 * 86_400)[0]).toContain('2020');
});
