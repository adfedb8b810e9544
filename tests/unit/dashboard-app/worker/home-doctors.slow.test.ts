/** Tests what the dashboard lets a home team's doctor, a ward's doctor and a guardian do. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { encodeDeviceAnswer, readEnrolmentCode } from '#client/sdk';
import { alertCalls } from '../../../../dashboard/app/worker/account/alert-calls.ts';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import { alertCalls as worklistCalls } from '../../../../dashboard/app/worker/alerts/calls.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { messagingCalls } from '../../../../dashboard/app/worker/messaging/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { teamCalls } from '../../../../dashboard/app/worker/team/calls.ts';
import { CAST } from '../../../sim/lifetimes/cast.ts';
import { DAY_MS, outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from './helpers.ts';

const CALLS = {
  ...alertCalls,
  ...administratorCalls,
  ...worklistCalls,
  ...doctorCalls,
  ...messagingCalls,
  ...patientCalls,
  ...teamCalls,
};

/**
 * Returns the worker calls for a named person or, given a number, for that administrator of the first
 * institution.
 */
async function pagesOf(world: World, who: string | number) {
  const context =
    typeof who === 'number'
      ? fakeWorkerContext(world.administrator(0, who), 'administrator')
      : fakeWorkerContext(await world.as(who), CAST[who]!.role);
  return (name: keyof typeof CALLS, input?: object) => (CALLS[name] as Function)(context, input);
}

const hexOf = async (world: World, name: string) => toHex(await world.id(name));

const shareWith = (world: World, delegate: string) => ({
  patient: toHex(world.patient),
  delegate,
  categories: ['allergy'],
  months: ['all'],
  purpose: 'TREAT',
  expiresAtMs: world.now + DAY_MS,
  message: '',
});

it('a practice’s patient and her doctor exchange messages, which remain after the doctor leaves', async () => {
  using world = await World.open();
  const [pat, gp] = [await pagesOf(world, 'pat'), await pagesOf(world, 'gp')];
  const [patient, doctor] = [toHex(world.patient), await hexOf(world, 'gp')];
  await pat('team.refer', { patient, team: toHex(await world.team('practice')), kind: 'home' });
  await world.refer('pat', 'ward');
  expect((await pat('patient.getAccessList')).teams[0].members).toMatchObject([
    { job: 'doctor' },
    { job: 'doctor' },
  ]);
  expect(await pat('alerts.getAlertEmails', { patient: '' })).toMatchObject({ hasDoctor: true });
  expect((await pat('contact.getConversation', { count: 50 })).doctors).toHaveLength(2);
  await pat('contact.sendChatMessage', { person: doctor, text: 'May I double the dose?', answers: '' });
  expect(await gp('doctor.countProfessionalTasks')).toMatchObject({ '/doctor/messages': 1 });
  expect(await gp('contact.listContacts')).toMatchObject([{ id: patient, name: 'EXAMPLE, pat', unread: 1 }]);
  expect(await (await pagesOf(world, 'partner'))('contact.listContacts')).toMatchObject([{ unread: 1 }]);
  const reply = { person: patient, text: 'No', answers: '' };
  expect(await outcomeOf((await pagesOf(world, 'chief'))('contact.sendChatMessage', reply))).toMatch(
    /^no-access/,
  );
  await gp('contact.sendChatMessage', reply);
  await world.hire('partner', 'practice', 'locum');
  await world.dismiss('partner', 'practice', 'gp');
  expect(await pat('contact.getConversation', { person: doctor, count: 50 })).toMatchObject({
    isOpen: true,
    messages: [{ author: 'patient' }, { author: 'doctor', text: 'No' }],
  });
});

it('a home doctor can answer an access request for a card-only patient, and stop the share', async () => {
  using world = await World.open();
  const patient = toHex((await world.enrol()).patient);
  const [bob, gp] = [await pagesOf(world, 'bob'), await pagesOf(world, 'gp')];
  const kinds = (await bob('doctor.listRequestRecipients', { patient })).map(({ kind }) => kind);
  expect(kinds).toEqual(['home-team', 'doctor', 'doctor']);
  const { id } = await bob('doctor.requestAccess', { patient, to: patient, message: 'Before surgery' });
  expect(await gp('doctor.countProfessionalTasks')).toMatchObject({ '/doctor/requests': 1 });
  expect((await gp('doctor.listDoctorRequests', { limit: 9 })).rows).toMatchObject([
    { id, message: 'Before surgery', patientName: 'EXAMPLE, pat' },
  ]);
  const { grant } = await gp('doctor.share', {
    ...shareWith(world, await hexOf(world, 'bob')),
    request: id,
  });
  expect(await gp('doctor.listDelegations')).toMatchObject([{ id: grant, state: 'running' }]);
  await gp('doctor.revokeShare', { patient, grant });
  expect(await gp('doctor.listDelegations')).toMatchObject([{ id: grant, state: 'revoked' }]);
});

it('under rules version 4, a patient who is unable to answer requests cannot be chosen as a recipient', async () => {
  using world = await World.open(4);
  const patient = toHex((await world.enrol()).patient);
  const asked = await (await pagesOf(world, 'bob'))('doctor.listRequestRecipients', { patient });
  expect(asked.map(({ kind }) => kind)).toEqual(['doctor', 'doctor']);
});

it('a ward’s doctor can share but its nurse cannot, and the home doctor can block the ward', async () => {
  using world = await World.open();
  const patient = toHex((await world.enrol()).patient);
  await world.admit('nurse', 'ward');
  const [chief, nurse, gp] = [
    await pagesOf(world, 'chief'),
    await pagesOf(world, 'nurse'),
    await pagesOf(world, 'gp'),
  ];
  const share = shareWith(world, await hexOf(world, 'bob'));
  expect((await nurse('doctor.getPatientBanner', { patient })).acts).not.toContain('share');
  expect(await outcomeOf(nurse('doctor.share', share))).toMatch(/^no-access/);
  await chief('doctor.share', share);
  expect(await gp('doctor.listDelegations')).toEqual([]);
  expect(await gp('doctor.listDelegations', { patient })).toMatchObject([
    { isMine: false, issuerName: (await hexOf(world, 'chief')).slice(0, 8), state: 'running' },
  ]);
  expect(await chief('team.getCare', { patient })).toMatchObject({ canRefer: true, canBar: false });
  expect(await gp('team.getCare', { patient })).toMatchObject({ canRefer: true, canBar: true });
  await gp('team.barTeam', { patient, team: toHex(await world.team('ward')) });
  expect(await gp('doctor.listDelegations', { patient })).toMatchObject([{ state: 'revoked' }]);
  expect(await outcomeOf(chief('doctor.getPatientBanner', { patient }))).toMatch(/^no-access/);
});

it('a home doctor connects and disconnects a wearable, and reads the reason for an emergency', async () => {
  using world = await World.open();
  const patient = toHex((await world.enrol()).patient);
  const gp = await pagesOf(world, 'gp');
  vi.stubGlobal('location', { origin: 'http://node.test' });
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(await gp('alerts.getWorklist')).toMatchObject({ charts: [], isWhole: true });
  const { code } = await gp('patient.createDeviceInvitation', { patient });
  const keys = world.network.person('watch');
  const answer = encodeDeviceAnswer(world.network.backend, readEnrolmentCode(code), keys);
  const { device } = await gp('patient.completeDeviceEnrolment', {
    patient,
    answer,
    categories: ['vital-signs'],
    monthsAhead: 3,
  });
  await world.write(world.clientOf(keys, 0), 'urgent', 'zqpulse');
  expect((await gp('alerts.getWorklist')).charts).toMatchObject([{ patient, alerts: [{}] }]);
  expect((await world.read('partner')).tokens).toEqual(['zqpulse']);
  const partner = await pagesOf(world, 'partner');
  expect(await partner('patient.listDevices', { patient })).toMatchObject([
    { id: device, categories: ['vital-signs'] },
  ]);
  await partner('patient.revokeDevice', { device });
  expect(await gp('patient.listDevices', { patient })).toMatchObject([{ status: 'revoked' }]);
  expect(await outcomeOf((await pagesOf(world, 'bob'))('patient.listDevices', { patient }))).toMatch(
    /^no-access/,
  );
  await world.emergency('erik');
  expect((await gp('doctor.listDoctorEmergencies', { limit: 9 })).rows).toMatchObject([
    { text: 'Found unconscious', patientName: 'EXAMPLE, pat' },
  ]);
});

it("a doctor removed by an administrator still sees a recovery of his patient's account, and can put it on hold", async () => {
  using world = await World.open();
  const person = toHex((await world.enrol()).patient);
  await world.hire('gp', 'practice', 'desk', 'locum');
  await world.administrator(0).teams.removeMember(await world.team('practice'), await world.id('gp'));
  const [gp, locum] = [await pagesOf(world, 'gp'), await pagesOf(world, 'locum')];
  const takeover = world.recover('pat', async (subject) => {
    await world.administrator(0).cards.consent({ patient: world.patient, subject, card: world.card });
    expect((await gp('account.listAlerts')).alerts).toMatchObject([{ person, objection: 'hold' }]);
    expect((await locum('account.listAlerts')).alerts).toMatchObject([{ person, objection: 'stop' }]);
    await gp('account.decide', { act: 'hold-recovery', person });
  });
  expect(await outcomeOf(takeover)).toBe('recovery-disputed');
});

it('a guardianship is renewed by two administrators after a reminder, and the doctor approves', async () => {
  using world = await World.open();
  await world.enrol();
  await world.appoint('dad', 'gp', 100);
  const [dad, gp, first, second] = await Promise.all(['dad', 'gp', 0, 1].map((who) => pagesOf(world, who)));
  const pair = { patient: toHex(world.patient), guardian: await hexOf(world, 'dad') };
  const alertsOf = async (pages) => (await pages('account.listAlerts')).alerts;
  expect(await alertsOf(dad)).toEqual([]);
  world.wait(80);
  expect([await alertsOf(dad), await alertsOf(gp)]).toMatchObject([[{ kind: 'renewal', state: 'due' }], []]);
  const untilMs = world.now + 700 * DAY_MS;
  await first!('administrator.actOnGuardian', { act: 'propose', ...pair, untilMs });
  expect(await second!('administrator.listGuardianships')).toMatchObject({
    canRenew: true,
    rows: [{ state: 'active', renewal: { state: 'proposed', untilMs }, isProposedByMe: false }],
  });
  await second!('administrator.actOnGuardian', { act: 'confirm', ...pair });
  expect(await alertsOf(gp)).toMatchObject([{ state: 'confirmed', untilMs, mayAccept: true }]);
  await gp!('account.decide', { act: 'vouch-renewal', person: pair.patient, guardian: pair.guardian });
  expect([await alertsOf(dad), await alertsOf(gp)]).toEqual([[], []]);
  expect((await dad!('patient.listGuardians')).wards).toMatchObject([
    { untilMs, hasKeys: true, renewal: null },
  ]);
});

it.each([
  [5, false],
  [4, true],
])(
  'under rules version %i, the administrator is told whether a suspension stops care',
  async (rules, stops) => {
    using world = await World.open(rules);
    await world.assign('alice');
    await world.suspend('pat');
    const id = toHex(world.patient);
    expect(await (await pagesOf(world, 0))('administrator.getPerson', { id })).toMatchObject({
      suspensionStopsCare: stops,
      mayCorrect: !stops,
    });
    expect(await outcomeOf(world.write('alice', 'allergy', 'zqegg'))).toBe(
      stops ? 'person-not-active' : 'ok',
    );
    const asked = await (await pagesOf(world, 'bob'))('doctor.listRequestRecipients', { patient: id });
    expect(asked).toMatchObject([{ kind: 'doctor' }]);
  },
);

it('an administrator sees whom a suspension would leave without cover, a treating colleague or a guardian', async () => {
  using world = await World.open();
  await world.assign('alice');
  const { patient } = world;
  const [alice, untilMs] = [await world.as('alice'), world.now + DAY_MS];
  const office = await pagesOf(world, 0);
  const listed = async (name: string): Promise<number> =>
    (await office('administrator.listOtherDependants', { id: await hexOf(world, name) })).patients.length;
  const terms = {
    delegate: await world.id('erik'),
    categories: ['allergy', 'medication', 'vital-signs'],
    expiresAtMs: untilMs,
  };
  await alice.chart({ patient }).share(terms);
  expect([await listed('gp'), await listed('erik')]).toEqual([0, 0]);
  await alice.guardians.cover({ patient, doctors: [await world.id('gp')], untilMs });
  await alice.chart({ patient }).share({ ...terms, mayTreat: true });
  await world.appoint('dad');
  expect([await listed('gp'), await listed('erik'), await listed('dad')]).toEqual([1, 1, 1]);
});
