/** The pages' texts about what somebody else can see or do, each tried as that person. A test is named after its texts. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { emptyProfile } from '#client/sdk';
import { World } from '../../../sim/lifetimes/world.ts';
import { callsIn } from './as-person.ts';

let world: World;
let patient: string;
let grant: string;

const { idOf, as, whoSees, history } = callsIn(() => world);
const timeline = (more: object = {}) => ({ patient, count: 50, ...more });
const share = (by: string, to: string, more: object) =>
  idOf(to).then((delegate) =>
    as(by, by === 'pat' ? 'patient.share' : 'doctor.share', {
      patient: by === 'pat' ? '' : patient,
      delegate,
      purpose: 'TREAT',
      includeNew: true,
      message: '',
      expiresAtMs: world.now + 30 * DAY_MS,
      submission: crypto.randomUUID(),
      ...more,
    }),
  );
const newestShareOf = async (name: string) => (await as(name, 'doctor.listSharedWithMe'))[0];

beforeAll(async () => {
  world = await World.open();
  patient = await idOf('pat');
  await world.assign('alice');
  await world.appoint('mum');
  await world.write('pat', 'allergy', 'zqlatex');
  await as('pat', 'patient.enableEmergencyAccess');
  await share('alice', 'bob', {
    categories: ['allergy', 'condition', 'demographics', 'device'],
    message: 'zqadvise',
  });
  ({ id: grant } = await newestShareOf('bob'));
});
afterAll(() => world[Symbol.dispose]());

it('sharing.new.message.hint, sharing.new.note.doctor, doctor.granted.lead, doctor.opened.line', async () => {
  expect(await whoSees('zqadvise', 'bob erik', 'doctor.listSharedWithMe')).toBe('bob');
  expect(await whoSees('zqadvise', 'pat mum', 'patient.listGrants', { patient })).toBe('');
  expect(await whoSees(grant, 'pat mum', 'patient.listGrants', { patient })).toBe('pat mum');
  await as('bob', 'record.getKeyInformation', { patient: '', grant });
  await as('bob', 'record.reportViewed', { patient: '', grant });
  const bob = await idOf('bob');
  const his = (await history()).filter(({ actor }) => actor === bob);
  expect(his.some(({ isView }) => isView)).toBe(true);
  const ids = his.flatMap(({ records }) => records);
  expect(await whoSees('zqlatex', 'pat', 'record.listRecordsById', { ids })).toBe('pat');
});

it('administrator.correct.text', async () => {
  const profile = { ...emptyProfile, given: 'Pat', family: 'Renamed' };
  await as('office', 'administrator.correctDetails', { id: patient, profile });
  expect((await history())[0]).toMatchObject({ actorRole: 'administrator', isOwn: false });
});

it('doctor.request.message.hint, sharing.request.reason.hint, patient.requests.empty.text', async () => {
  const { id } = await as('erik', 'doctor.requestAccess', { patient, to: patient, message: 'zqplease' });
  expect(await whoSees('zqplease', 'pat', 'patient.getPatientRequest', { id })).toBe('pat');
  expect(await whoSees('zqplease', 'alice bob', 'doctor.listDoctorRequests', { limit: 9 })).toBe('');
  await as('pat', 'patient.refuseRequest', { id, reason: 'zqno' });
  expect(await whoSees('zqno', 'erik alice bob', 'doctor.listDoctorRequests', { limit: 9 })).toBe('erik');
});

it('doctor.note.lead, contact.readers.patient, access.limits, access.guardians.text', async () => {
  await as('alice', 'doctor.addNote', { patient, title: 'zqnote', text: 'Well.' });
  await as('pat', 'contact.sendChatMessage', {
    person: '',
    patient: '',
    text: 'zqhello',
    submission: 'hello',
  });
  for (const text of ['zqnote', 'zqhello']) {
    const people = 'pat mum alice erik dad office';
    expect(await whoSees(text, people, 'record.buildRecordList', timeline())).toBe('pat mum alice');
    expect(await whoSees(text, 'bob', 'record.buildRecordList', timeline({ grant }))).toBe('');
  }
});

it('entry.contact.readers, entry.implant.readers, entry.family.readers, entry.wishes.readers, doctor.emergency.text.hint, access.emergency.live.text', async () => {
  const entries = {
    zqsister: { kind: 'contact', name: 'zqsister', relationship: 'sister', phone: '555 0100' },
    zqpacemaker: { kind: 'implant', name: 'zqpacemaker', note: '' },
    zqgout: { kind: 'family', name: 'zqgout', relationship: 'father' },
    zqwill: { kind: 'wishes', will: 'zqwill', donation: '' },
  };
  for (const entry of Object.values(entries)) await as('pat', 'entry.addChartEntry', { patient: '', entry });
  const request = { patient, reason: 'BTG', text: 'zqunconscious', hours: 1 };
  const { id } = await as('erik', 'doctor.requestEmergency', request);
  expect(
    await whoSees('zqunconscious', 'pat mum', 'patient.getEmergencySettings', { patient, limit: 9 }),
  ).toBe('pat mum');
  expect(await whoSees('zqunconscious', 'alice bob', 'doctor.listDoctorEmergencies', { limit: 9 })).toBe(
    'alice',
  );
  expect(await whoSees('zqunconscious', 'office', 'administrator.listEmergencies', { limit: 9 })).toBe(
    'office',
  );
  expect(await whoSees('zqlatex', 'erik', 'doctor.openEmergencyAsDoctor', { id })).toBe('');
  await world.administratorOf('erik').emergencies.countersign(fromHex(id));
  const summary = JSON.stringify(await as('erik', 'doctor.openEmergencyAsDoctor', { id }));
  const shared = JSON.stringify(await as('bob', 'record.buildRecordList', timeline({ grant })));
  for (const text of Object.keys(entries))
    expect.soft([text, summary.includes(text), shared.includes(text)]).toEqual([text, true, true]);
  expect(summary).not.toMatch(/zqnote|zqhello/);
  await as('pat', 'patient.endEmergencyAsPatient', { id });
  expect(await whoSees('zqlatex', 'erik', 'doctor.openEmergencyAsDoctor', { id })).toBe('');
});

it('sharing.withhold.text, sharing.new.missing.withheld', async () => {
  const { recordId } = await world.write('pat', 'allergy', 'zqsecret');
  await (await world.as('pat')).chart().withhold(recordId);
  const input = { patient };
  expect(await whoSees('zqsecret', 'alice mum', 'record.getKeyInformation', input)).toBe('alice mum');
  const view = await as('bob', 'record.getKeyInformation', { patient: '', grant });
  expect(JSON.stringify(view)).not.toContain('zqsecret');
  expect(view.sections.find(({ section }) => section === 'allergies')).toMatchObject({ isPartial: true });
});

it('urgent.comment.hint, and the acknowledgement on the value’s page', async () => {
  const record = toHex((await world.write('pat', 'urgent', 'zqpulse')).recordId);
  const view = (name: string) =>
    as(name, 'record.recordView', { patient: name === 'pat' ? '' : patient, record });
  expect((await view('alice')).acknowledgement).toBeUndefined();
  await as('alice', 'doctor.addNote', { patient, title: 'Other', text: 'Unrelated.' });
  await as('alice', 'doctor.addNote', {
    patient,
    title: 'Comment',
    text: 'Phoned her.',
    commentsOn: [record],
  });
  await as('alice', 'alerts.acknowledge', { patient, records: [record] });
  const by = await idOf('alice');
  for (const name of ['alice', 'pat', 'mum'])
    expect((await view(name)).acknowledgement).toMatchObject({ by, comments: [{ by, text: 'Phoned her.' }] });
  await share('pat', 'carl', { categories: ['vital-signs'] });
  const shared = { patient: '', grant: (await newestShareOf('carl')).id };
  expect((await as('carl', 'record.recordView', { ...shared, record })).acknowledgement).toMatchObject({
    by,
    comments: [],
  });
  const unshared = toHex(world.written.get('zqlatex').recordId);
  await expect(as('carl', 'record.recordView', { ...shared, record: unshared })).rejects.toMatchObject({
    code: 'not-found',
  });
});

it('doctor.note.lead.shared, doctor.note.lead.summary, sharing.preset.cover.hint, sharing.withhold.text', async () => {
  await share('pat', 'locum', { categories: ['allergy', 'medication', 'vital-signs'], mayTreat: true });
  const { id } = await newestShareOf('locum');
  await as('locum', 'doctor.addNote', { patient, grant: id, title: 'zqtreated', text: 'Seen.' });
  expect(await whoSees('zqtreated', 'pat alice', 'record.buildRecordList', timeline())).toBe('pat alice');
  await world.emergency('partner');
  for (const text of ['zqtreated', 'zqsecret'])
    expect(await whoSees(text, 'partner', 'record.buildRecordList', timeline())).toBe('partner');
  await as('partner', 'doctor.addNote', { patient, title: 'zqrescued', text: 'Seen.' });
  expect(await whoSees('zqrescued', 'pat alice', 'record.buildRecordList', timeline())).toBe('pat alice');
  expect(await whoSees('zqhello', 'locum', 'record.buildRecordList', timeline({ grant: id }))).toBe('');
});

it('doctor.cover.rights', async () => {
  await as('alice', 'team.arrangeCover', { doctor: await idOf('gp'), untilMs: world.now + 7 * DAY_MS });
  expect(await whoSees(await idOf('gp'), 'pat', 'patient.getAccessList', {})).toBe('pat');
  expect(await whoSees('zqnote', 'gp', 'record.buildRecordList', timeline())).toBe('gp');
});

it('team.refer.letter.summary, team.referral.reason.hint, team.referral.decline.text, team.give-summary.text', async () => {
  const team = toHex(await world.team('ward'));
  const referral = { patient, team, kind: 'summary', card: '', isUrgent: false, letter: 'zqletter' };
  await as('alice', 'team.writeReferral', { ...referral, submission: crypto.randomUUID(), nowMs: world.now });
  expect(await whoSees('zqletter', 'pat nurse partner', 'record.buildRecordList', timeline())).toBe(
    'pat nurse partner',
  );
  expect(await whoSees('zqrescued', 'nurse', 'record.buildRecordList', timeline())).toBe('nurse');
  expect(await whoSees('zqnote', 'nurse', 'record.buildRecordList', timeline())).toBe('');
  const [{ requestHeight: seenHeight }] = await as('chief', 'team.listChartReferrals', { patient });
  await as('chief', 'team.declineReferral', { patient, team, seenHeight, reason: 'zqbeds' });
  expect(await whoSees('zqbeds', 'pat alice nurse', 'record.buildRecordList', timeline())).toBe('pat alice');
});

it('study.own.withdraw, and the researcher’s list of requests', async () => {
  const study = {
    protocol: 'P-1',
    title: 'Pulse',
    summary: 'Why.',
    categories: ['vital-signs'],
    managers: [],
  };
  await as('rosa', 'researcher.sendStudyRequest', {
    patient,
    to: '',
    study: { ...study, endsAtMs: world.now + 90 * DAY_MS },
  });
  const states = async () => (await as('rosa', 'researcher.listSentRequests')).map(({ state }) => state);
  const [{ id }] = await as('rosa', 'researcher.listSentRequests');
  await as('pat', 'study.acceptInvitation', { id });
  expect(await states()).toEqual(['granted']);
  const rosa = await idOf('rosa');
  const given = (await as('pat', 'patient.listGrants', { patient: '' })).find(
    ({ delegate }) => delegate === rosa,
  );
  await as('pat', 'patient.revokeShare', { patient: '', grant: given.id });
  expect(await states()).toEqual(['revoked']);
  expect(await whoSees('withdrawn', 'rosa', 'researcher.listStudies')).toBe('rosa');
});

it('entry.change.beside', async () => {
  const record = toHex((await world.write('alice', 'condition', 'zqasthma')).recordId);
  await as('pat', 'entry.markEnteredInError', {
    patient: '',
    record,
    reason: 'Never had it',
    submission: 'wrong',
  });
  expect(await whoSees('zqasthma', 'alice', 'record.getKeyInformation', { patient })).toBe('alice');
  expect(await whoSees(patient, 'alice', 'doctor.listCorrections')).toBe('alice');
});

it('access.erase.wait.own, alerts.erasure.hers', async () => {
  const pat = await world.as('pat');
  await pat.erasure.request(world.patient, 'person');
  expect(await whoSees('"erasure"', 'alice mum bob', 'account.listAlerts')).toBe('alice mum');
  await expect((await world.as('alice')).erasure.cancel(world.patient)).rejects.toMatchObject({
    code: 'refused',
  });
  await pat.erasure.cancel(world.patient);
});

it('administrator.standing.suspend.care-goes-on, team.renewal.members', async () => {
  await world.suspend('pat');
  expect(await whoSees('zqlatex', 'alice mum', 'record.getKeyInformation', { patient })).toBe('alice mum');
  expect(await whoSees('zqlatex', 'bob', 'record.getKeyInformation', { patient: '', grant })).toBe('bob');
  await world.suspend('chief');
  const { members, renewal } = await as('office1', 'team.getMembers', {
    team: toHex(await world.team('ward')),
  });
  expect(members.filter(({ isSuspended }) => isSuspended)).toMatchObject([
    { id: await idOf('chief'), isLead: true },
  ]);
  expect(renewal.by).toBe('members');
});

it('administrator.assign.done.text, administrator.assign.card', async () => {
  const { patient: enrolled } = await world.enrol('otto');
  const hasOnlyCard = async (id: string) =>
    (await as('office', 'administrator.getPerson', { id })).hasOnlyCard;
  expect([await hasOnlyCard(toHex(enrolled)), await hasOnlyCard(patient)]).toEqual([true, false]);
});
