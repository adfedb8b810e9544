import { act } from 'preact/test-utils';
import { beforeEach, expect, it, vi } from 'vitest';
import { Doctors } from '../../../../dashboard/app/pages/patient/access/doctors.tsx';
import { Shares } from '../../../../dashboard/app/pages/patient/access/shares.tsx';
import { Teams } from '../../../../dashboard/app/pages/patient/access/teams.tsx';
import { Emergencies } from '../../../../dashboard/app/pages/patient/access/emergencies.tsx';
import { Page as EmergencyPage } from '../../../../dashboard/app/pages/patient/emergency.tsx';
import { EnrolDevice } from '../../../../dashboard/app/pages/patient/enrol-device.tsx';
import { Page as AuditPage } from '../../../../dashboard/app/pages/patient/audit-log.tsx';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { AuditConcern } from '../../../../dashboard/app/pages/patient/audit-concern.tsx';
import { countedTasks } from '../../../../dashboard/app/state/tasks.ts';
import { call } from '../../../../dashboard/app/worker/rpc/call.ts';
import history from '../../../../dashboard/app/i18n/en/patient-home.json' with { type: 'json' };
import { elementsOf, find, fire, mount } from './elements.ts';

const { useAction, useCall } = vi.hoisted(() => ({ useAction: vi.fn(), useCall: vi.fn() }));
vi.mock('../../../../dashboard/app/state/use-action.ts', () => ({ useAction }));
vi.mock('../../../../dashboard/app/state/use-call.ts', () => ({ useCall }));
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({ call: vi.fn(() => new Promise(() => {})) }));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({}));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({ currentPath: { value: '/patient' } }));
vi.mock('../../../../dashboard/app/pages/record/patient-summary.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/sharing/preview-button.tsx', () => ({ PreviewButton: 'button' }));
vi.mock('../../../../dashboard/app/pages/messaging/consult.tsx', () => ({ useUnreadConsults: () => ({}) }));
vi.mock('../../../../dashboard/app/i18n/translate.ts', async (original) => ({
  ...(await original<object>()),
  t: (key, facts = {}) => [key, ...Object.values(facts)].join(' '),
}));

beforeEach(() => {
  useAction.mockReturnValue({});
  useCall.mockReturnValue({ kind: 'loading', reload: vi.fn() });
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('document', {});
});

/** The warning in the confirmation that the components in `path` lead to. */
async function warning(type, rows: object, ...path: string[]): Promise<string | undefined> {
  const none = {
    doctors: [],
    covers: [],
    guardians: [],
    teams: [],
    shares: [],
    emergencies: [],
    barredTeams: [],
  };
  const list = { ...none, hasTeams: true, dormantTeam: null, emergencyAccess: { kind: 'live' }, ...rows };
  let element = { type, props: { ward: '', list } };
  for (const name of [...path, 'RemainingAccess']) element = find((await mount(element)).current, name);
  return elementsOf((await mount(element)).current).at(-1)?.props.children;
}

const alice = { id: 'a', name: 'Alice', job: 'doctor', reads: 'full', status: 'active', untilMs: null };
const bob = { ...alice, id: 'b', name: 'Bob' };
const ward = {
  id: 'w',
  name: 'Ward',
  scope: 'full',
  sinceMs: 0,
  untilMs: null,
  canBar: true,
  members: [bob],
  dependsOn: [],
};

it.each([
  ['a doctor', bob, false],
  ['a suspended doctor', { ...bob, reads: null }, true],
  ['a program', { ...bob, job: 'program' }, true],
])('judges whether a doctor is the last carer beside a team with only %s', async (_, member, isLast) => {
  const rows = { doctors: [alice], teams: [{ ...ward, members: [member] }] };
  expect(await warning(Doctors, rows, 'Doctor', 'EndAccess')).toBe(isLast ? t('access.end.last') : undefined);
});

it('names a manager who keeps another share after a withdrawal from the study', async () => {
  const [first, second] = [alice, bob].map(({ id, name }) => ({
    id,
    delegate: id,
    delegateName: name,
    invitation: { id: 'study' },
  }));
  const other = { ...second, id: 'other', invitation: undefined };
  expect(await warning(Shares, { shares: [first, second] }, 'EndShare')).toBeUndefined();
  expect(await warning(Shares, { shares: [first, second, other] }, 'EndShare')).toContain('Bob');
});

it.each([
  ['the only team', { teams: [ward] }, 'access.end.last'],
  [
    'the team that referred to the other',
    { teams: [ward, { ...ward, id: 'x', dependsOn: ['w'] }] },
    'access.end.last',
  ],
  ['the team of a doctor in charge', { teams: [ward], doctors: [bob] }, 'Bob'],
])('warns before barring %s', async (_, rows, text) => {
  expect(await warning(Teams, rows, 'CaringTeam', 'Bar')).toContain(text);
});

it.each([
  [['b'], false],
  [[], true],
])('says whether an emergency doctor keeps a team that depends on %j', async (dependsOn, isKept) => {
  const rows = { doctors: [alice], emergencies: [bob], teams: [{ ...ward, dependsOn }] };
  expect((await warning(Emergencies, rows)) !== undefined).toBe(isKept);
});

async function emergencySection(name: string, accesses: object[] = []) {
  const page = await mount(EmergencyPage, { parameters: {} });
  const view = { setting: { kind: 'deposit' }, accesses };
  return await mount(find(find(page.current, 'CallResult').props.children(view), name));
}

it('shows an unnamed emergency doctor by her account number', async () => {
  const list = await emergencySection('Accesses', [
    { id: 'e1', doctor: 'd1', doctorName: '', reason: 'ETREAT' },
  ]);
  expect(find(list.current, t('clinical.unnamed', { id: 'd1' }))).toBeDefined();
});

it('reports only the last change of the emergency setting', async () => {
  useAction.mockImplementation((name) =>
    name === 'patient.enableEmergencyAccess'
      ? { run: vi.fn(), error: 'failed' }
      : { run: () => ({ height: 7 }) },
  );
  const choice = await emergencySection('Choice');
  const press = async (label: string) => {
    await fire(find(choice.current, label), 'onClick');
    return [
      find(choice.current, 'ErrorMessage').props.error,
      find(choice.current, 'CommitNotice').props.height,
    ];
  };
  expect(await press('patient.emergency.take')).toEqual([undefined, 7]);
  expect(await press('patient.emergency.renew')).toEqual(['failed', undefined]);
});

it('replaces a device code that has expired', async () => {
  const codes = ['old', 'new'];
  useAction.mockReturnValue({ run: () => ({ code: codes.shift(), expiresAtMs: 0 }) });
  const panel = await mount(EnrolDevice, { patient: '' });
  for (const label of ['patient.devices.invite', 'patient.devices.invite.again'])
    await fire(find(panel.current, label), 'onClick');
  expect(find(panel.current, 'CopyCode').props.code).toBe('new');
});

it('asks for more of the access history when half of its entries are hidden marks', async () => {
  const page = await mount(AuditPage, { parameters: {} });
  const view = { rows: Array.from({ length: 50 }, () => ({})), older: 9 };
  await act(find(find(page.current, 'CallResult').props.children(view), 'ShowMore').props.onMore);
  expect(useCall).toHaveBeenLastCalledWith('patient.getAuditLog', { limit: 200, patient: '' });
});

const concern = (facts: object) =>
  mount(AuditConcern, { row: { ward: '', team: null, actorRole: 'patient', ...facts } });

it.each([
  ['erasure.request', '', true],
  ['recovery.start', '', true],
  ['recovery.start', 'w', true],
  ['erasure.cancel', '', false],
])('leads from an unrecognised %s about %j to the objection: %s', async (kind, patient, isLinked) => {
  const links = elementsOf((await concern({ kind, ward: patient })).current).map(({ props }) => props.to);
  expect(links.includes('/account/alerts')).toBe(isLinked);
});

it('says that the shares behind an unrecognised entry could not be loaded', async () => {
  useCall.mockReturnValue({ kind: 'failed' });
  expect(find((await concern({ kind: 'access.request' })).current, 'LoadFailure')).toBeDefined();
});

it('shows no earlier confirmation beside a failure to end an emergency', async () => {
  const end = { run: () => ({ height: 7 }) };
  useAction.mockImplementation((name) => (name === 'patient.endEmergencyAsPatient' ? end : {}));
  const list = await emergencySection('Accesses', [{ doctorName: 'Bob', reason: 'ETREAT', phase: 'open' }]);
  const press = async () => {
    await fire(find(list.current, 'sharing.emergency.end'), 'onClick');
    return find(list.current, 'CommitNotice').props.height;
  };
  expect(await press()).toBe(7);
  Object.assign(end, { run: vi.fn() });
  expect(await press()).toBeUndefined();
});

it('marks new studies as seen when the tasks are counted after the page has loaded', async () => {
  await mount(Shares, { ward: '', list: { shares: [] } });
  await act(() => void (countedTasks.value = { '/patient/sharing/studies': 1 }));
  await act(() => void (countedTasks.value = {}));
  expect(call).toHaveBeenCalledExactlyOnceWith('study.markEnrolmentsSeen', { patient: '' });
});

it('does not say that an emergency opened only the summary', () => {
  expect(history['patient.act.emergency.countersign']).toContain('anything else');
});
