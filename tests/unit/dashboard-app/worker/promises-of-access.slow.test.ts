/** More of the pages' texts about what somebody else can see or do, as in promises.slow.test.ts. Each test has its own network. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { readNotices } from '#consensus/ledger';
import { emptyProfile } from '#client/sdk';
import { outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { hour, message, msh, obr, obx, pid } from '../../servers/hl7/messages.ts';
import { callsIn } from './as-person.ts';

let world: World;
let patient: string;

const { idOf, as, whoSees, history } = callsIn(() => world);
const { soft } = expect;
const teamOf = async (name: string) => toHex(await world.team(name));
const mayDo = async (name: string, call: string, input?: object) =>
  (await outcomeOf(as(name, call, input))) === 'ok';
const readers = (people: string, text = 'zqlatex') =>
  whoSees(text, people, 'record.buildRecordList', { patient, count: 50 });
const isShared = async (name: string, text = 'zqlatex') => {
  const input = { patient: '', grant: toHex(world.grants.get(name)), count: 50 };
  return (await whoSees(text, name, 'record.buildRecordList', input)) === name;
};
const linesOf = async (name: string) => {
  const id = await idOf(name);
  return (await history()).filter(({ actor }) => actor === id);
};

async function withAccount(): Promise<void> {
  patient = await idOf('pat');
  await world.assign('alice');
  await world.write('pat', 'allergy', 'zqlatex');
}

async function withCard(): Promise<void> {
  patient = toHex((await world.enrol('pat', { by: 'gp' })).patient);
  await world.write('gp', 'allergy', 'zqlatex');
}

beforeEach(async () => void (world = await World.open()));
afterEach(() => world[Symbol.dispose]());

it('entry.smoking.readers, entry.details.readers, ties.erase.trace', async () => {
  await withAccount();
  const entry = { kind: 'smoking', status: 'former', note: 'zqpipe' };
  await as('pat', 'entry.addChartEntry', { patient: '', entry });
  for (const address of ['zqformer', 'zqpresent'])
    await as('pat', 'entry.setDetails', {
      patient: '',
      change: { address, phone: '555 0177' },
      submission: address,
    });
  await world.share('pat', 'bob', { categories: ['social-history', 'demographics'] });
  await world.share('pat', 'erik', { categories: ['allergy', 'condition', 'vital-signs', 'laboratory'] });
  soft([await isShared('bob', 'moking'), await isShared('erik', 'moking')]).toEqual([true, false]);
  const shared = (await world.as('bob')).chart({ grant: world.grants.get('bob') });
  const versions = await shared.history((await shared.search({ type: 'Patient' })).entries[0]);
  soft(JSON.stringify(versions.entries.map(({ resource }) => resource))).toContain('zqformer');
  soft(await whoSees('zqpresent', 'alice', 'entry.readDetails', { patient })).toBe('alice');
  soft(await whoSees('555 0177', 'office office1', 'desk.getDetailsStatus', { patient })).toBe('office');
  soft(await whoSees('zqpresent', 'office', 'desk.getDetailsStatus', { patient })).toBe('');

  const record = toHex((await world.write('alice', 'condition', 'zqgout')).recordId);
  await as('pat', 'patient.eraseEntry', { patient: '', record });
  world.wait(8);
  await as('pat', 'patient.eraseEntry', { patient: '', record });
  soft(await readers('alice', 'zqgout')).toBe('');
  soft(await whoSees('condition', 'pat alice', 'record.listRemovedEntries', { patient })).toBe('pat alice');
  for (const [name, groups] of [
    ['erik', 1],
    ['bob', 0],
  ] as const) {
    const input = { patient: '', grant: toHex(world.grants.get(name)) };
    soft(await as(name, 'record.listRemovedEntries', input), name).toHaveLength(groups);
  }
});

it('ties.guardian.wards.text, ward.request.sealed, doctor.search.seen.shared, doctor.shares.lead, ties.guardian.lay-down.text', async () => {
  await withAccount();
  const { id } = await as('erik', 'doctor.requestAccess', { patient, to: patient, message: 'zqplease' });
  await world.appoint('mum');
  soft(await whoSees('zqplease', 'pat mum', 'patient.getPatientRequest', { id })).toBe('pat');
  await readers('mum');
  soft((await linesOf('mum')).flatMap(({ records }) => records)).toContain(
    toHex(world.written.get('zqlatex').recordId),
  );

  const grant = toHex(await world.share('mum', 'bob'));
  await as('bob', 'record.buildRecordList', { patient: '', grant, keywords: ['zqabsent'], count: 9 });
  const his = JSON.stringify(await linesOf('bob'));
  soft([/search/.test(his), his.includes('zqabsent')]).toEqual([true, false]);
  soft(await isShared('bob')).toBe(true);
  await as('alice', 'doctor.revokeShare', { patient, grant });
  soft(await isShared('bob')).toBe(false);
  await as('mum', 'patient.resignAsGuardian', { patient });
  soft(await readers('mum')).toBe('');
});

it('team.list.lead, recall.audit, team.give-full.text, team.give-summary.text, team.give-home.text, team.unbar.text', async () => {
  await withAccount();
  await world.write('pat', 'urgent', 'zqpulse');
  const [ward, casualty] = [await teamOf('ward'), await teamOf('casualty')];
  await as('pat', 'team.refer', { patient, team: ward, kind: 'full' });
  await as('nurse', 'team.getLatestObservations', { patients: [patient] });
  await as('nurse', 'record.reportViewed', { patient, part: 'list' });
  soft((await linesOf('nurse')).map(({ part }) => part)).toContain('list');
  await as('chief', 'doctor.listRecall', { condition: 'asthma', test: 'HbA1c', team: '' });
  soft((await linesOf('chief')).map(({ part }) => part)).toContain('recall');

  const onward = { patient, team: casualty, kind: 'summary' };
  soft([await mayDo('nurse', 'team.refer', onward), await mayDo('chief', 'team.refer', onward)]).toEqual([
    false,
    true,
  ]);
  soft(await readers('night bob')).toBe('night bob');
  soft(await readers('night bob', 'zqpulse')).toBe('night');
  await as('pat', 'team.barTeam', { patient: '', team: ward });
  soft(await readers('night bob')).toBe('');
  soft(await mayDo('alice', 'team.refer', { patient, team: ward, kind: 'full' })).toBe(false);
  await as('pat', 'team.refer', { patient, team: ward, kind: 'full' });
  world.wait(91);
  soft(await readers('night')).toBe('night');
  world.wait(2);
  soft(await readers('night')).toBe('');

  for (const team of [await teamOf('practice'), casualty])
    await as('pat', 'team.refer', { patient, team, kind: 'home' });
  world.wait(200);
  soft(await readers('partner bob')).toBe('bob');
});

it('access.end.team, access.end.emergency, access.emergency.turn-off.text, team.emergency.text', async () => {
  await withAccount();
  const ward = await teamOf('ward');
  await world.refer('alice', 'ward');
  await as('pat', 'patient.endAccess', { patient: '', kind: 'team', id: ward });
  soft(await readers('nurse')).toBe('');
  await world.refer('alice', 'ward');
  soft(await readers('nurse')).toBe('nurse');

  const team = await world.team('casualty');
  for (const ending of ['patient.endEmergencyAsPatient', 'patient.disableEmergencyAccess']) {
    await as('pat', 'patient.enableEmergencyAccess');
    const emergency = await world.emergency('erik');
    await (await world.as('erik')).carePeriods.open({ patient: world.patient, team, scope: 'summary' });
    soft(await readers('erik bob'), ending).toBe('erik bob');
    await as('pat', ending, { id: toHex(emergency) });
    soft(await readers('erik bob'), ending).toBe('');
  }
});

it('auditor.emergencies.lead, refusal.own-case, doctor.emergency.text.hint, doctor.emergency.done.text, administrator.emergency.justified.text', async () => {
  await withAccount();
  await idOf('audrey');
  await as('pat', 'patient.enableEmergencyAccess');
  const ids = [];
  for (const doctor of ['erik', 'chief']) {
    const { id } = await as(doctor, 'doctor.requestEmergency', {
      patient,
      reason: 'BTG',
      text: `zq${doctor}`,
      hours: 1,
    });
    soft((await linesOf(doctor)).map(({ kind }) => kind)).toContain('emergency.request');
    await as(`office${world.person(doctor).home}`, 'administrator.applyEmergencyAction', {
      id,
      act: 'countersign',
    });
    ids.push(id);
  }
  world.wait(1);
  // The auditor works at Erik's institution, and has nothing to do with the other emergency.
  const { rows } = await as('audrey', 'auditor.listEmergencies', { limit: 9 });
  soft(ids.map((id) => rows.find((row) => row.id === id)).map(({ text, may }) => [text, may.review])).toEqual(
    [
      ['zqerik', false],
      [null, true],
    ],
  );
  soft(
    await whoSees('zqerik', 'office0 office1 office2', 'administrator.listEmergencies', { limit: 9 }),
  ).toBe('office0 office2');
  const review = { id: ids[0], act: 'justified' };
  soft(await mayDo('audrey', 'auditor.applyEmergencyAction', review)).toBe(false);
  soft(await mayDo('office', 'administrator.applyEmergencyAction', review)).toBe(true);
  soft((await history())[0].kind).toBe('emergency.review');
  soft(await mayDo('office', 'administrator.applyEmergencyAction', { ...review, act: 'not-justified' })).toBe(
    false,
  );
});

it('desk.bar.text, desk.end.text, desk.cancel.text, desk.emails.unrecorded.text, team.job.receptionist.text, desk.death.text', async () => {
  await withCard();
  const [ward, casualty] = [await teamOf('ward'), await teamOf('casualty')];
  await world.admit('nurse', 'ward');
  await world.refer('chief', 'casualty');
  await (
    await world.as('gp')
  ).teams.addMembers(await world.team('practice'), [await world.id('desk')], { job: 'receptionist' });
  const choosers = [];
  for (const name of ['desk', 'nurse', 'chief', 'partner'])
    if (await mayDo(name, 'alerts.setEmails', { patient, isOn: true })) choosers.push(name);
  soft(choosers).toEqual(['partner']);
  soft(await readers('desk')).toBe('');
  soft(await whoSees('1941-03-02', 'desk', 'desk.getPatientDetails', { patient })).toBe('desk');

  await as('gp', 'desk.barTeam', { patient, team: ward });
  soft(await readers('nurse bob')).toBe('');
  soft(await mayDo('nurse', 'team.admit', { team: ward, card: world.card })).toBe(false);
  soft(await mayDo('gp', 'team.refer', { patient, team: ward, kind: 'full' })).toBe(true);
  soft(await readers('nurse')).toBe('nurse');
  await as('gp', 'team.discharge', { patient, team: ward });
  soft(await readers('nurse')).toBe('');
  await world.admit('nurse', 'ward');

  await as('desk', 'desk.blockCard', { patient });
  soft(await mayDo('bob', 'team.admit', { team: casualty, card: world.card })).toBe(false);
  soft(await readers('nurse')).toBe('nurse');
  await as('gp', 'desk.closeRecord', { patient, reason: 'death', survivor: '' });
  await world.approvePending(world.administratorOf('pat'));
  soft(await readers('nurse partner')).toBe('nurse partner');
  soft(await mayDo('gp', 'team.refer', { patient, team: casualty, kind: 'full' })).toBe(false);
  soft(await outcomeOf(world.emergency('erik'))).not.toBe('ok');
  soft(await outcomeOf(world.recover('pat'))).not.toBe('ok');
});

it('administrator.standing.suspend.text, alerts.suspension.text, alerts.erasure.hers, administrator.move.does.text, ties.moving.changes', async () => {
  await withAccount();
  await world.share('pat', 'bob');
  const device = await world.device();
  await world.suspend('bob');
  await world.changeDevice('bob');
  soft(await isShared('bob')).toBe(false);
  await world.reinstate('bob');

  await world.move('pat', 1);
  await world.write(device, 'urgent', 'zqpulse');
  soft([await readers('alice office1'), await isShared('bob')]).toEqual(['alice', true]);
  const suspension = { id: patient, decision: 'suspend', reason: 'Stolen' };
  soft(await mayDo('office0', 'administrator.voteOnAccount', suspension)).toBe(false);
  await as('pat', 'patient.enableEmergencyAccess');
  const emergency = toHex(await world.emergency('erik'));
  soft(await whoSees(emergency, 'office0 office1', 'administrator.listEmergencies', { limit: 9 })).toBe(
    'office1',
  );

  const pat = await world.as('pat');
  await pat.erasure.request(world.patient, 'person');
  await as('office1', 'administrator.voteOnAccount', suspension);
  soft(await readers('pat')).toBe('');
  world.wait(8);
  soft(await outcomeOf(pat.erasure.erasePerson(world.patient))).toBe('sender-not-active');
  soft(await readers('alice')).toBe('alice');
});

it('sealed.shares, sealed.anew.text, sharing.again.text', async () => {
  patient = await idOf('pat');
  await world.write('pat', 'allergy', 'zqlatex');
  for (const name of ['bob', 'carl']) await world.share('pat', name);
  await world.recover('carl');
  soft(await isShared('carl')).toBe(false);
  await world.recover('pat');
  soft([await readers('pat'), await isShared('bob')]).toEqual(['', true]);
  await as('pat', 'patient.startNewRecord');
  await world.changeDevice('bob');
  soft(await isShared('bob')).toBe(true);
});

it('public.register.patient.who-sees, administrator.decide.lead, administrator.decide.reason.hint, administrator.assign.lead', async () => {
  patient = await idOf('pat');
  const applicant = world.clientOf(world.network.person('otto'), 0);
  const profile = { ...emptyProfile, given: 'Otto', family: 'zqfamily' };
  await applicant.people.register({ role: 'patient', home: applicant.nodeId, profile });
  const id = toHex(applicant.keys.id);
  soft(await whoSees('zqfamily', 'office0 office1 alice audrey', 'administrator.getPerson', { id })).toBe(
    'office0',
  );
  await as('office', 'administrator.voteOnAccount', { id, decision: 'refuse', reason: 'zqexpired' });
  soft(await whoSees('zqexpired', 'office0 office1 audrey', 'administrator.getPerson', { id })).toBe('');

  await world.write('pat', 'allergy', 'zqlatex');
  await world.administratorOf('pat').care.assign(world.patient, await world.id('alice'));
  soft(await readers('alice')).toBe('');
});

it('study.basis.hint, researcher.export.seen, researcher.accesses.lead, researcher.ask.reveals, researcher.requests.lead', async () => {
  await withAccount();
  await world.write('pat', 'urgent', 'zqpulse');
  const study = {
    protocol: 'P-1',
    title: 'zqtitle',
    summary: 'Why.',
    categories: ['vital-signs'],
    managers: [],
    endsAtMs: world.now + 90 * DAY_MS,
  };
  const request = { patient, to: await idOf('alice'), study };
  await as('rosa', 'researcher.sendStudyRequest', request);
  soft(
    await mayDo('rosa', 'researcher.sendStudyRequest', { ...request, study: { ...study, protocol: 'P-2' } }),
  ).toBe(false);
  const filter = { groups: [], concerning: patient, institution: '', fromMs: null, toMs: null };
  const events = JSON.stringify(await as('audrey', 'auditor.getEventPage', { filter, shown: 50 }));
  soft([events.includes(await idOf('rosa')), events.includes('zqtitle')]).toEqual([true, false]);
  const [{ id }] = await as('rosa', 'researcher.listSentRequests');
  await as('alice', 'study.acceptInvitation', { id, basis: 'verbal' });
  soft(await whoSees('verbal', 'pat', 'patient.listGrants', {})).toBe('pat');
  await as('rosa', 'researcher.exportStudy', { protocol: 'P-1' });
  const hers = (await linesOf('rosa')).filter(({ kind }) => kind !== 'grant.request');
  soft(hers.flatMap(({ records }) => records)).toContain(toHex(world.written.get('zqpulse').recordId));
  soft((await as('rosa', 'researcher.listResearcherAccesses', { limit: 50 })).rows).toHaveLength(hers.length);
});

it('doctor.cover.restore.text, team.end-cover.text, alerts.request-erasure.text', async () => {
  await withAccount();
  const [doctor, untilMs] = [await idOf('gp'), world.now + 7 * DAY_MS];
  await as('alice', 'team.arrangeCover', { doctor, untilMs });
  await as('pat', 'patient.endAccess', { patient: '', kind: 'cover', id: doctor });
  await world.write('pat', 'allergy', 'zqsince');
  soft(await readers('gp', 'zqsince')).toBe('');
  await as('alice', 'team.restoreCover', { patient, doctor, untilMs });
  soft(await readers('gp', 'zqsince')).toBe('gp');
  soft(await whoSees(doctor, 'pat', 'patient.getAccessList', {})).toBe('pat');

  for (const name of ['mum', 'dad']) await world.appoint(name);
  for (const name of ['pat', 'alice', 'dad']) {
    await (await world.as('mum')).erasure.request(world.patient, 'person');
    soft(await outcomeOf((await world.as(name)).erasure.cancel(world.patient)), name).toBe('ok');
  }
});

it('team.fill.text, team.form.name.hint, team.refer.shorter.text, contact.answerers, contact.ward, contact.colleague, account.number.who', async () => {
  await withAccount();
  const [ward, casualty] = [await teamOf('ward'), await teamOf('casualty')];
  await world.refer('alice', 'ward');
  await as('nurse', 'team.fillRoster', { team: ward });
  soft((await linesOf('nurse')).map(({ action }) => action)).toContain('open');
  soft(await whoSees('"ward"', 'dad rosa', 'team.listAllTeams', { chosen: ward })).toBe('dad rosa');
  const stranger = await world.as('rosa');
  soft((await stranger.carePeriods.of(world.patient)).periods.map(({ team }) => toHex(team))).toEqual([ward]);
  soft(await readers('rosa')).toBe('');

  const terms = {
    categories: ['allergy', 'medication', 'vital-signs'],
    mayTreat: true,
    expiresAtMs: world.now + DAY_MS,
  };
  const { grant } = await (
    await world.as('pat')
  )
    .chart()
    .share({ ...terms, delegate: await world.id('locum') });
  world.grants.set('locum', grant);
  await as('pat', 'contact.sendChatMessage', { person: '', patient: '', text: 'zqhello', submission: 'a' });
  const { doctors, colleagues } = await as('pat', 'contact.getConversation', {
    person: '',
    patient: '',
    count: 9,
  });
  soft([...doctors, ...colleagues].map(({ id }) => id)).toEqual([await idOf('alice'), await idOf('locum')]);
  soft(await whoSees(patient, 'alice chief locum', 'doctor.listUnreadConversations')).toBe('alice');
  soft(await isShared('locum', 'zqhello')).toBe(false);
  const mayReply = async (name: string) =>
    (await as(name, 'contact.getConversation', { person: patient, patient, count: 9 })).mayReply;
  soft([await mayReply('alice'), await mayReply('chief')]).toEqual([true, false]);

  world.wait(60);
  await world.refer('alice', 'casualty', 'summary');
  await as('chief', 'team.refer', { patient, team: casualty, kind: 'full' });
  soft(await readers('bob')).toBe('bob');
  world.wait(33);
  soft(await readers('bob')).toBe('');
});

it('ties.erase.kept.original', async () => {
  await withAccount();
  const person = pid('pat', { 5: 'Example^pat', 7: '19610412' });
  const text = message(msh({ 7: `${hour(9)}+0000` }), person, obr(), obx({ 3: 'Y^zqpanel' }), obx());
  await as('pat', 'patient.importFile', { patient: '', file: new File([text], 'results.hl7') });
  const { entries } = await (await world.as('pat')).chart().search({ type: 'Observation' });
  const panel = entries.find(({ resource }) => JSON.stringify(resource).includes('zqpanel'));
  const erased = await as('pat', 'patient.eraseEntry', { patient: '', record: toHex(panel.id) });
  soft([erased.erased, erased.kept]).toEqual([expect.arrayContaining(['version']), ['original']]);

  const chart = (await world.fresh('alice')).chart({ patient: world.patient });
  soft((await chart.search({ type: 'Observation' })).entries).toHaveLength(1);
  const [report] = (await chart.search({ type: 'DiagnosticReport' })).entries;
  const page = await as('alice', 'record.recordView', { patient, record: toHex(report.id) });
  soft(JSON.stringify(page)).not.toContain('zqpanel');
  const original = page.behind.find(({ read }) => read.type === 'DocumentReference');
  soft(await whoSees('zqpanel', 'alice', 'record.recordView', { patient, record: original.id })).toBe(
    'alice',
  );
});

it('public.about.habit.text', async () => {
  await withAccount();
  await world.write('pat', 'urgent', 'zqpulse');
  await readers('alice');
  await as('pat', 'alerts.setEmails', { patient: '', isOn: true });
  await world.write('alice', 'condition', 'zqgout');
  const mailed = await world.write('pat', 'urgent', 'zqagain');
  const { chain, blocks } = world.network;
  const stored = Buffer.concat([...chain.map(({ block }) => block), ...blocks.values()]);
  soft(['zqlatex', 'zqpulse', 'zqgout', 'zqagain'].filter((word) => stored.includes(word))).toEqual([]);

  // Institution 3 has nothing to do with her.
  const { entries } = await world.administrator(3).chain.events({ limit: 50 });
  const seen = entries
    .filter((event) => event.patient && toHex(event.patient) === patient)
    .map(({ kind, code, sender }) => [kind, code, toHex(sender)]);
  const alice = await idOf('alice');
  soft(seen).toContainEqual(['record.anchor', null, alice]);
  soft(seen).toContainEqual(['access.report', 'open', alice]);
  const { open } = readNotices((key) => world.network.state.get(key), world.patient);
  soft(open.map(({ record }) => record)).toEqual([mailed.recordId]);
});

it('team.refer.done.text', async () => {
  await withAccount();
  const [ward, casualty] = [await teamOf('ward'), await teamOf('casualty')];
  const refer = (name: string, team: string) =>
    as(name, 'team.writeReferral', {
      patient,
      team,
      kind: 'full',
      isUrgent: false,
      letter: 'Chest pain',
      submission: crypto.randomUUID(),
      nowMs: world.now,
    });
  const listers = () => whoSees('"kind":"referral"', 'alice chief nurse bob', 'alerts.getWorklist');
  const decline = () => as('bob', 'team.declineReferral', { patient, team: casualty, reason: 'No beds' });
  await refer('alice', ward);
  world.wait(30);
  soft(await listers()).toBe('chief nurse');
  await as('nurse', 'team.acceptReferral', { patient, team: ward });
  soft(await listers()).toBe('');

  await refer('chief', casualty);
  soft(await listers()).toBe('bob');
  await decline();
  soft(await listers()).toBe('alice chief');

  // A ward that refers a patient as it discharges her does not hear of the answer.
  await refer('chief', casualty);
  await as('chief', 'team.discharge', { patient, team: ward });
  await decline();
  soft(await listers()).toBe('alice');

  await refer('alice', casualty);
  soft(await listers()).toBe('bob');
  world.wait(93);
  soft(await listers()).toBe('alice');
});
