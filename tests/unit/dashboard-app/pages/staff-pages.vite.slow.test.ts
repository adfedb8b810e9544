import { act } from 'preact/test-utils';
import { beforeAll, expect, it, vi } from 'vitest';
import { defaultLimits, GLUCOSE, parseLocalCodes } from '#client/clinical';
import { loadStaffTexts } from '../../../../dashboard/app/i18n/translate.ts';
import { MovePage } from '../../../../dashboard/app/pages/administrator/review-move.tsx';
import { Page as ApplicationPage } from '../../../../dashboard/app/pages/administrator/review-application.tsx';
import { Page as ExportPage } from '../../../../dashboard/app/pages/auditor/export.tsx';
import { Page as ActivityPage } from '../../../../dashboard/app/pages/auditor/activity.tsx';
import { Page as ChainPage } from '../../../../dashboard/app/pages/auditor/verify-chain.tsx';
import { Page as UntaggedPage } from '../../../../dashboard/app/pages/administrator/untagged.tsx';
import { Page as RecoveryPage } from '../../../../dashboard/app/pages/administrator/recovery.tsx';
import { LimitsForm } from '../../../../dashboard/app/pages/alerts/limits.tsx';
import { AlertPanels } from '../../../../dashboard/app/pages/alerts/patient-alerts.tsx';
import * as filters from '../../../../dashboard/app/pages/auditor/filter.ts';
import { session } from '../../../../dashboard/app/state/session.ts';
import { useConfirmation } from '../../../../dashboard/app/state/use-confirmation.ts';
import { call } from '../../../../dashboard/app/worker/rpc/call.ts';
import { elementsOf, find, fire, mount } from './elements.ts';
import { mountHook } from './hooks.ts';

const { run, useCall } = vi.hoisted(() => ({
  run: vi.fn(),
  useCall: vi.fn(),
}));
vi.mock('../../../../dashboard/app/state/use-action.ts', () => ({
  useAction: () => ({ run, error: 'failure' }),
}));
vi.mock('../../../../dashboard/app/state/use-call.ts', () => ({ useCall, useInitialCall: useCall }));
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({ call: vi.fn() }));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({ currentPath: { value: '' } }));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({ actingFor: { value: '' } }));

beforeAll(async () => {
  await loadStaffTexts();
  vi.stubGlobal('document', new EventTarget());
});

const loaded = (tree: unknown, value: unknown): unknown => find(tree, 'CallResult').props.children(value);

it.each([
  ['South', []],
  ['East', ['tag']],
])('a move to South with a namesake at %s is accepted with the tags %j', async (institution, identifiers) => {
  const page = await mountHook(() => MovePage({ id: 'pia' }));
  const panel = await mount(find(page.current, 'MoveRequestPanel'));
  const profile = { family: 'Berg', given: 'Pia', birthDate: '1961-03-09' };
  const detail = { id: 'pia', role: 'patient', profile, destination: 'South', isDue: true };
  const form = await mount(find(loaded(panel.current, detail), 'Signature'));
  run.mockResolvedValueOnce({ identifiers: ['tag'], matches: [{ institution }] });
  await act(
    (find(form.current, 'DuplicateCheck').props['duplicateCheck'] as { ask: () => Promise<void> }).ask,
  );
  await fire(find(form.current, 'Button'), 'onClick');
  expect(run).toHaveBeenLastCalledWith({ id: 'pia', identifiers });
});

it('an application is not approved while its duplicate check runs', async () => {
  useCall.mockReturnValue({ kind: 'loading' });
  const page = await mountHook(() => ApplicationPage({ parameters: {} }));
  const detail = { role: 'patient', state: 'pending', profile: null, approvals: 0, needed: 1 };
  const application = await mount(find(loaded(page.current, detail), 'Application'));
  const { type, props } = find(application.current, 'VoteForm');
  const duplicateCheck = { action: { isRunning: true }, ask: vi.fn() };
  const form = await mount({ type, props: { ...props, duplicateCheck } });
  run.mockClear();
  await fire(find(form.current, 'RadiosField'), 'onChange', 'approve');
  await fire(find(form.current, 'Form'), 'onSubmit');
  await fire(find(form.current, 'Form'), 'onSubmit');
  expect(run).not.toHaveBeenCalled();
});

it('an auditor exports the history of the patient who was chosen last', async () => {
  const page = await mountHook(ExportPage);
  await fire(find(page.current, 'TextField'), 'onInput', 'aaaaaaaa');
  const filter = find(page.current, 'FilterFields');
  await fire(filter, 'onChange', { ...(filter.props['form'] as object), concerning: 'bb', name: 'Pia Berg' });
  await fire(elementsOf(page.current).filter(({ type }) => type.name === 'DownloadButton')[2]!, 'file');
  expect(run).toHaveBeenLastCalledWith({ format: 'proof', patient: 'bb' });
});

it('an empty list of readers says which period it covers', async () => {
  const page = await mountHook(ActivityPage);
  const shown = loaded(page.current, { people: [], sinceMs: new Date(2020, 2, 4, 10).getTime() });
  expect(find(shown, 'EmptyState').props['title']).toContain('04-Mar-2020');
});

it("after a partial replay, nodes are compared with this node's height", async () => {
  const nodes = [
    { heard: 900, isSelf: true },
    { heard: 500, isConnected: true },
  ];
  run.mockResolvedValueOnce({ isWhole: false, height: 100, tookMs: 1, laterRounds: 0, nodes });
  const page = await mountHook(ChainPage);
  await fire(find(page.current, 'Button'), 'onClick');
  const report = await mount(find(page.current, 'Verified'));
  expect(find(report.current, 'SummaryList').props['rows']).toContainEqual(
    expect.objectContaining({ label: 'Last verified block' }),
  );
  const table = await mount(find(report.current, 'Nodes'));
  const columns = find(table.current, 'Table').props['columns'];
  expect(columns.at(-1)!.cell(nodes[1]).props).toMatchObject({ heard: 500, height: 900 });
});

it('the next duplicate checks leave out the patients who were just checked', async () => {
  useCall.mockReturnValue({ reload: vi.fn() });
  const page = await mountHook(UntaggedPage);
  await fire(find(loaded(page.current, { rows: [{ id: 'aa' }], more: 1 }), 'Checks'), 'onMore');
  expect(useCall).toHaveBeenLastCalledWith('administrator.listUntagged', { except: ['aa'] });
});

it("an institution's limit in another unit is not saved as the patient's own", async () => {
  const file = { version: 1, limits: [{ loinc: '2345-7', unit: 'mg/dL', low: 50, high: 400 }] };
  const defaults = defaultLimits(undefined, 0, parseLocalCodes(JSON.stringify(file)).limits);
  expect(defaults[GLUCOSE.code]?.high).toBeCloseTo(22.2, 1);
  const page = await mountHook(() => LimitsForm({ chart: { chartRef: { patient: 'pia' } } } as never));
  const form = await mount(find(loaded(page.current, { defaults, own: {}, settling: [] }), 'Limits'));
  expect(find(form.current, 'DraftForm').props.input()).toHaveProperty('limits', {});
});

it.each([
  [2, 1],
  [40, 0],
])('own limits at the age of %i get %i warnings that both sides stay fixed', async (years, count) => {
  const birthDate = `${new Date().getFullYear() - years}-01-01`;
  const own = { '8867-4': { low: 70, high: 150 } };
  const view = { defaults: defaultLimits(birthDate, Date.now()), own, birthDate, settling: [] };
  const page = await mountHook(() => LimitsForm({ chart: { chartRef: { patient: birthDate } } } as never));
  const form = await mount(find(loaded(page.current, view), 'Limits'));
  const warnings = elementsOf(form.current).filter(({ props }) => /both limits/.test(props['text']));
  expect(warnings).toHaveLength(count);
});

it.each([
  ['an email about it', [30], true, /^Email sent/],
  ['only an email from before it', [10], true, /^No email has been sent so far/],
  ['emails turned off since', [], false, /^Alert emails are off for this value/],
])('a patient with an urgent value and %s is told the truth', async (_, times, isRaised, text) => {
  const mailed = times.map((timeMs) => ({ id: 'bob', name: 'Bob', timeMs }));
  const value = { alerts: [{ seenBy: null, firstMs: 20 }], hasDoctor: true, isRaised, mailed };
  const told = await mount(find(AlertPanels({ state: { kind: 'ready', value } as never }), 'Told'));
  expect(elementsOf(told.current).at(-1)?.props['children']).toMatch(text);
});

it('a change that ends after its dialog was closed leaves the next dialog open', async () => {
  const hook = await mountHook(() => useConfirmation<string>(vi.fn()));
  await act(() => hook.current.ask('first'));
  const first = hook.current;
  await act(() => hook.current.ask('second'));
  const second = hook.current;
  await act(first.onClose);
  await act(() => first.onDone({ height: 1 }));
  expect(hook.current.asked).toBe('second');
  await act(() => second.onDone({ height: 2 }));
  expect(hook.current).toMatchObject({ asked: undefined, changed: ['first', 'second'] });
});

it('an application is not approved if Decline was selected during its duplicate check', async () => {
  useCall.mockReturnValue({ kind: 'loading' });
  const page = await mountHook(() => ApplicationPage({ parameters: {} }));
  const detail = { role: 'patient', state: 'pending', profile: null, approvals: 0, needed: 1 };
  const application = await mount(find(loaded(page.current, detail), 'Application'));
  const { type, props } = find(application.current, 'VoteForm');
  const check = Promise.withResolvers<object>();
  const duplicateCheck = { action: {}, ask: () => check.promise };
  const form = await mount({ type, props: { ...props, duplicateCheck } });
  run.mockClear();
  await fire(find(form.current, 'RadiosField'), 'onChange', 'approve');
  const submitted = find(form.current, 'Form').props.onSubmit();
  await fire(find(form.current, 'RadiosField'), 'onChange', 'refuse');
  check.resolve({ matches: [], identifiers: [] });
  await submitted;
  expect(run).not.toHaveBeenCalled();
});

it("a recovery's failure is shown only beside its own file", async () => {
  useCall.mockReturnValue({ kind: 'loading' });
  vi.mocked(call).mockResolvedValue({ person: {} } as never);
  run.mockResolvedValueOnce(undefined);
  const start = await mount(find((await mountHook(RecoveryPage)).current, 'Start'));
  const choose = async () => {
    await fire(find(start.current, 'FileField'), 'onChoose', [{ size: 2, text: () => '{}' }]);
    await vi.waitUntil(() => find(start.current, 'Button'));
  };
  const errors = () => elementsOf(start.current).flatMap(({ props }) => props['error'] ?? []);
  await choose();
  await fire(find(start.current, 'Button'), 'onClick');
  expect(errors()).toEqual(['failure']);
  await choose();
  expect(errors()).toEqual([]);
});

it("an auditor's filter is forgotten at sign-out", () => {
  filters.stashFilterForm({ ...filters.filterFormFromQuery(''), name: 'Pia Berg' });
  session.value = { kind: 'signed-out' };
  expect(filters.takeStashedFilterForm().name).toBe('');
});

it.each([2020, 20201])("an auditor's filter covers a whole day of the year %i", (year) => {
  const form = { ...filters.filterFormFromQuery(''), from: `${year}-03-31`, to: `${year}-03-31` };
  expect(filters.toEventFilter(form)).toMatchObject({
    fromMs: new Date(year, 2, 31).getTime(),
    toMs: new Date(year, 3, 1).getTime(),
  });
});
