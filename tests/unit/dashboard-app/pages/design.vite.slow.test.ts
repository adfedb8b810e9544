import { act } from 'preact/test-utils';
import { beforeEach, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import {
  Button,
  CopyCode,
  FormWizard,
  Plot,
  QrCode,
  Table,
  Tabs,
} from '../../../../dashboard/app/design/index.ts';
import { FieldWrapper } from '../../../../dashboard/app/design/forms/field.tsx';
import { loadStaffTexts } from '../../../../dashboard/app/i18n/translate.ts';
import { Page as ReplaceKeys } from '../../../../dashboard/app/pages/account/replace-keys.tsx';
import { FilterFields } from '../../../../dashboard/app/pages/auditor/filter-fields.tsx';
import { RemovedEntries } from '../../../../dashboard/app/pages/record/removed-entries.tsx';
import { mount } from './elements.ts';
import { mountHook } from './hooks.ts';

const canvas = vi.hoisted(() => ({ isReachable: true }));
vi.mock('../../../../dashboard/app/design/plot/plot-canvas.tsx', () => ({
  get PlotCanvas() {
    if (!canvas.isReachable) throw new Error('offline');
    return () => null;
  },
}));
const uplot = vi.hoisted(() =>
  vi.fn(
    class {
      destroy = vi.fn();
    },
  ),
);
vi.mock('uplot', () => ({ default: uplot }));
vi.mock('../../../../dashboard/app/state/use-call.ts', () => ({
  useCall: () => ({ kind: 'ready', value: Array.from({ length: 5 }, () => ({ category: 'allergy' })) }),
}));
vi.mock('lean-qr', () => Promise.reject(new Error('offline')));
vi.mock('../../../../dashboard/app/state/use-action.ts', () => ({
  useAction: () => ({ error: { reason: 'passphrase-used' } }),
}));
vi.mock('../../../../dashboard/app/pages/account/pending-replacement.ts', () => ({
  takePendingReplacement: () => ({ name: 'maria' }),
}));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({}));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({}));

beforeEach(async () => {
  canvas.isReachable = true;
  vi.stubGlobal('window', Object.assign(new EventTarget(), { setTimeout, clearTimeout }));
  vi.stubGlobal('document', {});
  vi.stubGlobal('history', { pushState: vi.fn(), replaceState: vi.fn() });
  await loadStaffTexts();
});

it.each([true, false])('a submit button that is busy (%s) stops its form', async (isBusy) => {
  const click = new Event('click', { cancelable: true });
  await (await mount(Button, { type: 'submit', isBusy })).fire('onClick', click);
  expect(click.defaultPrevented).toBe(isBusy);
});

it('says "Copied" only of the code that was copied', async () => {
  vi.stubGlobal('navigator', { clipboard: { writeText: vi.fn().mockResolvedValue(undefined) } });
  const code = await mount(CopyCode, { code: 'first' });
  await code.fire('onClick');
  expect(code.text()).toContain('Copied');
  await code.update({ code: 'second' });
  expect(code.text()).not.toContain('Copied');
});

it.each([
  ['Do no', true],
  ['Stop', false],
])('warns that the text "%s" may have been cut: %s', async (value, isWarned) => {
  const field = await mount(FieldWrapper, { value, lengthMax: 5 });
  expect(field.text().includes('is full')).toBe(isWarned);
});

it.each([
  [[3, Number.NaN, 1, 2], false, '1 2 3 NaN'],
  [[1, Number.NaN, 3, 2], true, '3 2 1 NaN'],
  [['Zinc', 'eGFR', 'Östradiol', 'Albumin'], false, 'Albumin eGFR Östradiol Zinc'],
])('sorts the column %j', async (rows, isDown, sorted) => {
  const table = await mount(Table, { rows, keyOf: String, columns: [{ cell: String, sort: (row) => row }] });
  await table.fire('onSort', { at: 0, isDown });
  expect(table.text()).toBe(sorted);
});

it('counts the rows that a printed table leaves out', async () => {
  const table = await mount(Table, { rows: [1, 2, 3], keyOf: String, columns: [], pageSize: 1 });
  const { type, props } = table.byProp('count');
  expect(type(props).props).toEqual({ class: 'print-only', children: '2 more not printed' });
});

const plotOf = (label: string) => ({
  series: [{ label, unit: '', timesMs: [1, 9], lines: [{ label, values: [60, 70] }] }],
});

it('keeps the zoom of a plot through a refresh, but not for another quantity', async () => {
  const plot = await mount(Plot, plotOf('Pulse'));
  await plot.fire('onZoom', [2, 4]);
  await plot.update(plotOf('Pulse'));
  expect(plot.byProp('spanMs').props.spanMs).toEqual([2, 4]);
  await plot.update(plotOf('Weight'));
  expect(plot.byProp('spanMs').props.spanMs).toEqual([1, 9]);
});

it.each([
  ['plot', Plot],
  ['QR code', QrCode],
])('says that a %s could not be loaded', async (_, type) => {
  canvas.isReachable = false;
  expect((await mount(type, plotOf('Pulse'))).text()).toContain('couldn’t be loaded');
});

function mountWizard(check) {
  const step = { check, fields: ({ set }) => ({ props: { set } }) };
  return mount(FormWizard, { steps: [step, step], initial: {}, startAt: 1 });
}

it.each([
  ['set', 'Step 2 of 3'],
  ['onBack', 'Step 1 of 3'],
])('does not go on after a check that %s overtook', async (action, step) => {
  const { promise, resolve } = Promise.withResolvers();
  const wizard = await mountWizard(() => promise);
  await wizard.fire('onSubmit', new Event('submit'));
  await wizard.fire(action, { passphrase: 'x' });
  await act(() => (resolve([]), vi.dynamicImportSettled()));
  expect(wizard.text()).toContain(step);
});

it('drops the errors of a question on the browser’s Back', async () => {
  const wizard = await mountWizard(() => [{ field: 'name' }]);
  await wizard.fire('onSubmit', new Event('submit'));
  await act(() => void window.dispatchEvent(new Event('popstate')));
  expect(wizard.byProp('problems').props.problems).toEqual([]);
});

it('does not renew the errors, which take the focus, while a refused passphrase is retyped', async () => {
  const page = await mount(ReplaceKeys);
  await page.fire('onDone');
  const { type, props } = page.byProp('replacement');
  const form = await mount(type, props);
  const { problems } = form.byProp('problems').props;
  await form.fire('set', { passphrase: 'x' });
  expect(form.byProp('problems').props.problems).toBe(problems);
});

it('keeps the answers of a wizard as they are while it sends them', async () => {
  const steps = [{ answers: () => [{ label: 'Passphrase' }], fields: () => null }];
  const wizard = await mount(FormWizard, { steps, startAt: 1 });
  await wizard.update({ steps, isBusy: true });
  const { type, props } = wizard.byProp('onChange');
  expect.soft((await mount(type, props)).byProp('rows').props.rows[0].action.props.disabled).toBe(true);
  await act(() => void window.dispatchEvent(new Event('popstate')));
  expect(wizard.text()).toContain('Step 2 of 2');
});

it('shows the first tab when the chosen one is taken away', async () => {
  const tabs = ['Overview', 'Results'].map((id) => ({ id, content: () => id }));
  vi.stubGlobal('history', { state: 'Results' });
  const view = await mount(Tabs, { tabs });
  await view.update({ tabs: tabs.slice(0, 1) });
  expect([view.text(), view.byProp('hidden').props.hidden]).toEqual(['Overview', false]);
});

it('counts the removed entries that a printout leaves out', async () => {
  const notice = await mount(RemovedEntries, { chart: {} });
  expect(notice.byProp('count').props.count).toBe(2);
  await notice.fire('onToggle', { currentTarget: { open: true } });
  expect(notice.byProp('count')).toBeUndefined();
});

it('marks a date that the audit filter cannot use', async () => {
  const filter = await mount(FilterFields, { form: { to: '' } });
  const inputs = [{ id: 'to', value: '', validity: { badInput: true } }];
  await filter.fire('onFocusOut', { currentTarget: { querySelectorAll: () => inputs } });
  expect(filter.byProp('problems').props.problems).toMatchObject([{ field: 'to' }]);
});

/** The options and data that uPlot receives for equal readings at these times. */
async function draw(timesMs: number[]) {
  vi.stubGlobal(
    'ResizeObserver',
    class {
      observe = vi.fn();
      disconnect = vi.fn();
    },
  );
  vi.stubGlobal('matchMedia', () => new EventTarget());
  const { PlotCanvas } = await vi.importActual('../../../../dashboard/app/design/plot/plot-canvas.tsx');
  const series = { timesMs, lines: [{ values: timesMs.map(() => 120) }] };
  const props = { series, spanMs: [timesMs[0], timesMs.at(-1)], hasTimeLabels: true };
  await mountHook(() => (PlotCanvas(props).ref.current = {}));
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
