// @vitest-environment happy-dom
import { expect, it, vi } from 'vitest';
import history from '../../../../dashboard/app/i18n/en/patient-home.json' with { type: 'json' };
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { Doctors } from '../../../../dashboard/app/pages/patient/access/doctors.tsx';
import { Emergencies } from '../../../../dashboard/app/pages/patient/access/emergencies.tsx';
import { Shares } from '../../../../dashboard/app/pages/patient/access/shares.tsx';
import { Teams } from '../../../../dashboard/app/pages/patient/access/teams.tsx';
import { AuditConcern } from '../../../../dashboard/app/pages/patient/audit-concern.tsx';
import { Page as AuditPage } from '../../../../dashboard/app/pages/patient/audit-log.tsx';
import { Page as EmergencyPage } from '../../../../dashboard/app/pages/patient/emergency.tsx';
import { EnrolDevice } from '../../../../dashboard/app/pages/patient/enrol-device.tsx';
import { countedTasks } from '../../../../dashboard/app/state/tasks.ts';
import { noticeTones, press, screen, settle, show, textOf, worker } from './dom.ts';

// This is never rendered here, and takes seconds to load.
vi.mock('../../../../dashboard/app/pages/record/patient-summary.tsx', () => ({}));

const NOBODY = {
  doctors: [],
  covers: [],
  guardians: [],
  teams: [],
  shares: [],
  emergencies: [],
  barredTeams: [],
  hasTeams: true,
  dormantTeam: null,
  emergencyAccess: { kind: 'live' },
};

/** The warning in the confirmation of a section's first button that begins with `action`. */
async function warning(section, rows: object, action: string): Promise<string | undefined> {
  const page = await show(section, { ward: '', list: { ...NOBODY, ...rows } });
  await press(screen.getAllByRole('button', { name: (name) => name.startsWith(action), hidden: true })[0]);
  const text = screen.getByRole('dialog').querySelector('strong')?.textContent;
  await page.unmount();
  return text;
}

const reader = { whoCanEnd: 'caller', obstacle: null, untilMs: null };
const alice = { ...reader, id: 'a', name: 'Alice', job: 'doctor', reads: 'full', status: 'active' };
const bob = { ...alice, id: 'b', name: 'Bob' };
const ward = {
  ...reader,
  id: 'w',
  name: 'Ward',
  institutionName: 'North',
  scope: 'full',
  ground: 'referral',
  sinceMs: 0,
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
  expect(await warning(Doctors, rows, t('patient.doctors.end'))).toBe(
    isLast ? t('access.end.last') : undefined,
  );
});

it('names a manager who keeps another share after a withdrawal from the study', async () => {
  const terms = {
    ...reader,
    isOwn: true,
    createdMs: 0,
    expiresAtMs: 0,
    categories: [],
    scope: [],
    purpose: '',
    study: null,
  };
  const [first, second] = [alice, bob].map(({ id, name }) => ({
    ...terms,
    id,
    delegate: id,
    delegateName: name,
    invitation: { id: 'study' },
  }));
  const other = { ...second, id: 'other', invitation: undefined };
  expect(await warning(Shares, { shares: [first, second] }, t('study.withdraw'))).toBeUndefined();
  expect(await warning(Shares, { shares: [first, second, other] }, t('study.withdraw'))).toContain('Bob');
});

it.each([
  ['the only team', { teams: [ward] }, () => t('access.end.last')],
  [
    'the team that referred to the other',
    { teams: [ward, { ...ward, id: 'x', dependsOn: ['w'] }] },
    () => t('access.end.last'),
  ],
  ['the team of a doctor in charge', { teams: [ward], doctors: [bob] }, () => 'Bob'],
])('warns before barring %s', async (_, rows, text) => {
  expect(await warning(Teams, rows, t('team.bar'))).toContain(text());
});

it.each([
  [['w'], false],
  [[], true],
])('says whether a member keeps a share that depends on %j after a bar', async (dependsOn, isKept) => {
  const shares = [{ id: 's', delegate: bob.id, delegateName: bob.name, obstacle: null, dependsOn }];
  const rows = { doctors: [alice], teams: [ward], shares };
  expect((await warning(Teams, rows, t('team.bar'))) !== undefined).toBe(isKept);
});

it.each([
  [['b'], false],
  [[], true],
])('says whether an emergency doctor keeps a team that depends on %j', async (dependsOn, isKept) => {
  const rows = { doctors: [alice], emergencies: [bob], teams: [{ ...ward, dependsOn }] };
  expect((await warning(Emergencies, rows, t('sharing.emergency.end'))) !== undefined).toBe(isKept);
});

async function showEmergencyPage(...accesses: object[]): Promise<void> {
  const access = {
    id: 'e1',
    doctor: 'd1',
    reason: 'ETREAT',
    text: '',
    verdict: '',
    phase: 'over',
    timeMs: 0,
  };
  worker.answer('patient.getEmergencySettings', {
    setting: { kind: 'deposit', threshold: 3 },
    institutions: 4,
    accesses: accesses.map((one) => ({ ...access, ...one })),
  });
  await show(EmergencyPage, { parameters: {} });
}

/** Presses a button, and says whether the page then shows a confirmation and a failure. */
async function outcomeOf(label: string) {
  await press(label);
  return { isConfirmed: noticeTones().includes('good'), hasFailed: screen.queryByRole('alert') !== null };
}

it('shows an unnamed emergency doctor by her account number', async () => {
  await showEmergencyPage({ doctorName: '' });
  expect(textOf()).toContain(t('clinical.unnamed', { id: 'd1' }));
});

it('reports only the last change of the emergency setting', async () => {
  worker.fail('patient.enableEmergencyAccess');
  worker.answer('patient.disableEmergencyAccess', { height: 7 });
  await showEmergencyPage();
  for (const isOff of [false, true, false]) {
    const label = t(isOff ? 'patient.emergency.take' : 'patient.emergency.renew');
    expect(await outcomeOf(label)).toEqual({ isConfirmed: isOff, hasFailed: !isOff });
  }
});

it('shows no earlier confirmation beside a failure to end an emergency', async () => {
  await showEmergencyPage({ doctorName: 'Bob', phase: 'open' });
  worker.answer('patient.endEmergencyAsPatient', { height: 7 });
  expect(await outcomeOf(t('sharing.emergency.end'))).toEqual({ isConfirmed: true, hasFailed: false });
  worker.fail('patient.endEmergencyAsPatient');
  expect(await outcomeOf(t('sharing.emergency.end'))).toEqual({ isConfirmed: false, hasFailed: true });
});

it('replaces a device code that has expired', async () => {
  const codes = ['old', 'new'];
  worker.answer('patient.createDeviceInvitation', () => ({ code: codes.shift(), expiresAtMs: 0 }));
  await show(EnrolDevice, { patient: '' });
  await press(t('patient.devices.invite'));
  await press(t('patient.devices.invite.again'));
  expect(textOf(screen.getByRole('code'))).toBe('new');
});

it('asks for more of the access history when half of its entries are hidden marks', async () => {
  const rows = Array.from({ length: 50 }, (_, position) => ({
    position,
    isOwn: true,
    kind: 'record.anchor',
    team: null,
  }));
  worker.answer('patient.getAuditLog', { rows, older: 9, refusals: [] });
  await show(AuditPage, { parameters: {} });
  await press(t('design.table.more', { count: 9 }));
  expect(worker.inputs('patient.getAuditLog').at(-1)).toEqual({ limit: 200, patient: '' });
});

const showConcern = (facts: object) =>
  show(AuditConcern, { row: { ward: '', team: null, actorRole: 'patient', ...facts } });

it.each([
  ['erasure.request', '', true],
  ['recovery.start', '', true],
  ['recovery.start', 'w', true],
  ['erasure.cancel', '', false],
])('leads from an unrecognised %s about %j to the objection: %s', async (kind, patient, isLinked) => {
  await showConcern({ kind, ward: patient });
  expect(screen.getAllByRole('link').some(({ pathname }) => pathname === '/account/alerts')).toBe(isLinked);
});

it('says that the shares behind an unrecognised entry could not be loaded', async () => {
  worker.fail('patient.listGrants');
  await showConcern({ kind: 'access.request' });
  expect(textOf()).toContain(t('design.not-loaded'));
});

it('offers to stop an extended share once, behind an unrecognised entry', async () => {
  const share = {
    delegate: 'b',
    delegateName: 'Bob',
    state: 'running',
    categories: [],
    scope: [],
  };
  worker.answer('patient.listGrants', [
    { ...share, id: 'second', lengthens: 'first', createdMs: 2, expiresAtMs: 9 },
    { ...share, id: 'first', createdMs: 1, expiresAtMs: 5 },
  ]);
  await showConcern({ kind: 'access.request', actor: 'b' });
  await press(screen.getByRole('button', { name: 'Stop sharing' }));
  await press(screen.getAllByRole('button', { name: 'Stop sharing' }).at(-1));
  expect(worker.inputs('patient.revokeShare')).toMatchObject([{ grant: 'second', others: [] }]);
});

it('marks new studies as seen when the tasks are counted after the page has loaded', async () => {
  await show(Shares, { ward: '', list: NOBODY });
  await settle(() => (countedTasks.value = { '/patient/sharing/studies': 1 }));
  await settle(() => (countedTasks.value = {}));
  expect(worker.inputs('study.markEnrolmentsSeen')).toEqual([{ patient: '' }]);
});

it('does not say that an emergency opened only the summary', () => {
  expect(history['patient.act.emergency.countersign']).toContain('anything else');
});
