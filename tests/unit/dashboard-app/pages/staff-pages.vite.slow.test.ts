// @vitest-environment happy-dom
import { expect, it, vi } from 'vitest';
import { defaultLimits, GLUCOSE, HEART_RATE, measure, parseLocalCodes } from '#client/clinical';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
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
import { alertView } from '../../../../dashboard/app/worker/alerts/alert-view.ts';
import {
  choose,
  fill,
  press,
  screen,
  settle,
  show,
  submit,
  tableRows,
  textOf,
  upload,
  worker,
} from './dom.ts';
import { mountHook } from './hooks.ts';

const profile = { family: 'Berg', given: 'Pia', birthDate: '1961-03-09', sex: '', number: '', contact: '' };
const pia = {
  id: 'pia',
  name: 'Pia Berg',
  role: 'patient',
  state: 'pending',
  home: 'North',
  registeredAtMs: 0,
  profile,
};

it.each([
  ['South', []],
  ['East', ['tag']],
])(
  'a move to South with a namesake at %s is accepted with the free tags %j',
  async (institution, identifiers) => {
    worker.answer('administrator.getMove', { ...pia, destination: 'South', isDue: true });
    worker.answer('administrator.findIdentityMatches', {
      identifiers,
      ...(institution === 'South' && { isHidden: true }),
      matches: [{ id: 'ab', institution }],
      unchecked: [],
    });
    await show(MovePage, { id: 'pia' });
    await press(t('administrator.move.look'));
    expect(textOf().includes(t('administrator.move.namesake'))).toBe(institution === 'South');
    await press(t('administrator.move.submit'));
    expect(worker.inputs('administrator.acceptMove')).toEqual([{ id: 'pia', identifiers }]);
  },
);

it('a move without a date of birth is accepted once the administrator chooses to skip the check', async () => {
  const undated = { ...pia, profile: { ...profile, birthDate: '' } };
  worker.answer('administrator.getMove', { ...undated, destination: 'South', isDue: true });
  await show(MovePage, { id: 'pia' });
  expect(textOf()).not.toContain(t('administrator.move.blind'));
  await press(t('administrator.move.look'));
  await press(t('administrator.move.blind'));
  await press(t('administrator.move.submit'));
  expect(worker.inputs('administrator.acceptMove')).toEqual([{ id: 'pia', identifiers: [] }]);
});

it.each([
  ['approve', 1],
  ['refuse', 0],
])(
  'an approval waits for its duplicate check, and with "%s" then selected is sent %i times',
  async (choice, times) => {
    worker.answer('administrator.getPerson', { ...pia, approvals: 0, needed: 1 });
    const answer = worker.hold('administrator.findIdentityMatches');
    await show(ApplicationPage, { parameters: {} });
    await choose(t('administrator.decide.approve'));
    await submit();
    await choose(t(`administrator.decide.${choice}`));
    await submit();
    expect(worker.inputs('administrator.voteOnAccount')).toEqual([]);
    await answer({ matches: [], unchecked: [], identifiers: [] });
    expect(worker.inputs('administrator.voteOnAccount')).toHaveLength(times);
  },
);

it('an auditor exports the history of the patient who was chosen last', async () => {
  worker.answer('doctor.findPatient', { found: [{ id: 'bb' }], unchecked: [], limit: null });
  await show(ExportPage);
  await fill(t('auditor.export.patient'), 'aaaaaaaa');
  await press(t('doctor.find.open'));
  for (const name of ['family', 'given', 'birthDate']) await fill(t(`doctor.find.${name}`), profile[name]);
  await press(t('doctor.find.action'));
  await press(t('auditor.export.proof'));
  expect(worker.inputs('auditor.exportAuditorFile')).toEqual([{ format: 'proof', patient: 'bb' }]);
});

it('an empty list of readers says which period it covers', async () => {
  worker.answer('auditor.getReaderActivity', { people: [], sinceMs: new Date(2020, 2, 4, 10).getTime() });
  await show(ActivityPage);
  expect(textOf()).toContain('04-Mar-2020');
});

it("after a partial replay, nodes are compared with this node's height", async () => {
  const nodes = [
    { id: 'a', heard: 900, isSelf: true },
    { id: 'b', heard: 500, isConnected: true },
  ];
  worker.answer('auditor.replayAndReport', {
    isWhole: false,
    height: 100,
    timeMs: 0,
    tookMs: 1,
    laterRounds: 0,
    nodes,
  });
  await show(ChainPage);
  await press(t('auditor.chain.start'));
  expect(textOf()).toContain('Last verified block');
  expect(tableRows()[1].at(-1)).toBe(t('auditor.nodes.behind', { count: 400 }));
});

it('the next duplicate checks leave out the patients who were just checked', async () => {
  worker.answer('administrator.listUntagged', { rows: [{ id: 'aa', name: '' }], more: 1 });
  worker.answer('administrator.finishCheck', { kind: 'unreadable' });
  await show(UntaggedPage);
  await press(t('administrator.untagged.action'));
  await press(t('administrator.untagged.next'));
  expect(worker.inputs('administrator.listUntagged').at(-1)).toEqual({ except: ['aa'] });
});

async function showLimits(view: object): Promise<void> {
  worker.answer('alerts.getLimits', { own: {}, settling: [], ...view });
  await show(LimitsForm, { chart: { chartRef: { patient: 'pia' } } });
}

it("an institution's limit in another unit is not saved as the patient's own", async () => {
  const file = { version: 1, limits: [{ loinc: '2345-7', unit: 'mg/dL', low: 50, high: 400 }] };
  const defaults = defaultLimits(undefined, 0, parseLocalCodes(JSON.stringify(file)).limits);
  expect(defaults[GLUCOSE.code]?.high).toBeCloseTo(22.2, 1);
  await showLimits({ defaults });
  await submit();
  expect(worker.inputs('alerts.setLimits')[0].limits).toEqual({});
});

it.each([
  [2, 1],
  [40, 0],
])('own limits at the age of %i get %i warnings that both sides stay fixed', async (years, count) => {
  const birthDate = `${new Date().getFullYear() - years}-01-01`;
  const own = { '8867-4': { low: 70, high: 150 } };
  await showLimits({ defaults: defaultLimits(birthDate, Date.now()), own, birthDate });
  expect(screen.queryAllByText(/both limits/)).toHaveLength(count);
});

it.each([
  ['an email about it', [30], 1],
  ['only an email from before it', [10], 0],
])('a patient with an urgent value and %s is told the truth', async (_, times, count) => {
  const mailed = times.map((timeMs) => ({ id: 'bob', name: 'Bob', timeMs }));
  const resource = measure(
    HEART_RATE,
    { value: 190 },
    { subject: 'Patient/1', effective: '2026-01-01T08:00:00Z' },
  );
  const hit = { recordId: Uint8Array.of(1), timeMs: 20, amendedBy: null };
  const alert = {
    ...alertView({ resource, timeMs: 20, hit, hits: [hit], episodes: [] }),
    seenBy: null,
    firstMs: 20,
  };
  const value = { alerts: [alert], hasDoctor: true, isChosen: true, mailed };
  await show(AlertPanels, { state: { kind: 'ready', value } });
  expect(screen.queryAllByText(/email/i)).toHaveLength(count);
});

it('a change that ends after its dialog was closed leaves the next dialog open', async () => {
  const hook = await mountHook(() => useConfirmation<string>(vi.fn()));
  await settle(() => hook.current.ask('first'));
  const first = hook.current;
  await settle(() => hook.current.ask('second'));
  const second = hook.current;
  await settle(first.onClose);
  await settle(() => first.onDone({ height: 1 }));
  expect(hook.current.asked).toBe('second');
  await settle(() => second.onDone({ height: 2 }));
  expect(hook.current).toMatchObject({ asked: undefined, changed: ['first', 'second'] });
});

it("a recovery's failure is shown only beside its own file", async () => {
  worker.answer('administrator.readRecoveryFile', { person: pia });
  worker.fail('administrator.actOnRecovery');
  await show(RecoveryPage);
  const chooseFile = async () => {
    await upload(t('administrator.recovery.file'), new File(['{}'], 'request.json'));
    return await screen.findByRole('button', { name: t('administrator.recovery.submit') });
  };
  await press(await chooseFile());
  expect(screen.queryAllByRole('alert')).toHaveLength(1);
  await chooseFile();
  expect(screen.queryAllByRole('alert')).toEqual([]);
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
