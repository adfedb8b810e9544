/** Messages, requests, corrections and referrals stay with whoever cares for the patient until a clinician acts. */
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { READ_HEIGHTS_VIEW, saveCachedView } from '#client/sdk';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { releasedClient, releasedSdk } from '../../../support/released-programs.ts';
import { communication, reply, serviceRequest } from './resources.ts';

const KINDS = ['message', 'request', 'correction', 'referral'];
const drug = (text) => ({
  resourceType: 'MedicationStatement',
  status: 'active',
  medicationCodeableConcept: { text: 'Metoprolol' },
  dosage: [{ text }],
});

async function tasksOf(client) {
  const { items, complete } = await client.worklist.list();
  expect(complete).toBe(true);
  return items.filter(({ kind }) => KINDS.includes(kind));
}
const kindsOf = async (client) => (await tasksOf(client)).map(({ kind }) => kind).toSorted();
const waitingTexts = async (client) =>
  (await client.messages.conversation()).messages.flatMap(({ text, isWaiting }) => (isWaiting ? text : []));

async function withDoctor(world) {
  const pat = await world.as('pat');
  await world.assign('alice');
  return { pat, alice: await world.as('alice'), patient: pat.keys.id };
}

it('cover gets the absent doctor’s messages, requests and corrections, and closes them for both', async () => {
  using world = await World.open();
  const { pat, alice, patient } = await withDoctor(world);
  const [bob, erik] = [await world.as('bob'), await world.as('erik')];
  const untilMs = world.network.timeMs + 14 * DAY_MS;
  await alice.guardians.cover({ patient, doctors: [bob.keys.id], untilMs });
  expect(await kindsOf(bob)).toEqual([]);
  await pat.messages.send({}, { text: 'My stools are black.' });
  await erik.sharing.requestAccess({ patient, to: alice.keys.id, message: 'His allergies, please' });
  await pat.chart().update(await alice.chart({ patient }).create(drug('25 mg')), drug('200 mg'));
  expect((await pat.messages.conversation()).doctors).toMatchObject([
    { id: alice.keys.id },
    { id: bob.keys.id, cover: { by: alice.keys.id, untilMs } },
  ]);
  await bob.messages.conversation({ patient });
  for (const doctor of [alice, bob])
    expect(await kindsOf(doctor)).toEqual(['correction', 'message', 'request']);

  const [, { request }, { record }] = await tasksOf(bob);
  const addressee = await world.fresh('alice');
  expect(await addressee.sharing.message((await addressee.sharing.requests())[0])).toBe(
    'His allergies, please',
  );
  expect(await bob.sharing.message(request)).toBeUndefined();
  await bob.sharing.refuseRequest(request, 'Ask the patient');
  expect(await erik.sharing.refusal((await erik.sharing.sent())[0])).toBe('Ask the patient');
  await bob.chart({ patient }).rejectCorrection(record);
  expect(await kindsOf(alice)).toEqual(['message']);
  for (const outsider of [pat, erik])
    await expect(outsider.messages.dismiss({ patient })).rejects.toMatchObject({ reason: 'messages-closed' });
  await bob.messages.dismiss({ patient });
  for (const doctor of [alice, bob]) expect(await kindsOf(doctor)).toEqual([]);
});

it('open work outlasts a year, a change of practice and a nurse’s checks', async () => {
  using world = await World.open();
  const { pat, alice, patient } = await withDoctor(world);
  await pat.messages.send({}, { text: 'May I stop it?' });
  await pat.chart().update(await alice.chart({ patient }).create(drug('25 mg')), drug('200 mg'));
  await (await world.as('erik')).sharing.requestAccess({ patient, to: alice.keys.id });
  world.wait(365);
  await pat.carePeriods.setHomeTeam({ patient, team: await world.team('ward') });
  await pat.care.endAssignment(patient, alice.keys.id);
  for (let month = 0; month < 2; month++) {
    world.wait(30);
    expect(await kindsOf(await world.as('nurse'))).toEqual([]);
    await world.write('nurse', 'allergy', `pollen${month}`);
  }
  expect(await kindsOf(await world.fresh('chief'))).toEqual(['correction', 'message', 'request']);
  expect(await kindsOf(alice)).toEqual([]);
});

it('only an answer closes a message, and only those that its writer saw', async () => {
  using world = await World.open();
  const { pat, alice, patient } = await withDoctor(world);
  const [chart, doctor] = [alice.chart({ patient }), alice.keys.id];
  const first = await pat.messages.send({}, { text: 'One' });
  await alice.messages.send(chart, { text: 'Crossed', answers: null });
  await chart.create(reply(patient, doctor, 'Flu jabs', { category: [{ coding: [{ code: 'reminder' }] }] }));
  await chart.create(reply(patient, doctor, 'Draft', { status: 'preparation' }));
  await chart.create(communication(patient, doctor, 'In her name'));
  const second = await pat.chart().create(reply(patient, doctor, 'In the doctor’s name'));
  await chart.update(second, reply(patient, doctor, 'Reworded'));
  expect(await waitingTexts(pat)).toEqual(['One', 'In the doctor’s name']);
  await alice.messages.send(chart, { text: 'Yes', answers: first.recordId });
  expect(await waitingTexts(pat)).toEqual(['In the doctor’s name']);
  await pat.chart().erase(second);
  const old = await chart.create(reply(patient, doctor, 'Get well'));
  await chart.create(drug('25 mg'));
  expect(await kindsOf(alice)).toEqual([]);
  await pat.messages.send({}, { text: 'Three' });
  await chart.update(old, reply(patient, doctor, 'Get well soon'));
  expect(await kindsOf(alice)).toEqual(['message']);
});

it('imported history and a study’s label create no task, and close none', async () => {
  using world = await World.open();
  const { pat, alice, patient } = await withDoctor(world);
  const bundle = (...resources) => ({
    resourceType: 'Bundle',
    type: 'collection',
    entry: resources.map((resource) => ({ resource })),
  });
  const team = await world.team('ward');
  await world.refer('pat', 'ward');
  await pat.messages.send({}, { text: 'Today' });
  expect(await pat.chart().import(bundle(communication(patient, alice.keys.id, 'Long ago')))).toMatchObject({
    stored: 1,
  });
  const history = bundle(
    reply(patient, alice.keys.id, 'Long ago'),
    serviceRequest(patient, team, 'Long ago'),
  );
  expect(await alice.chart({ patient }).import(history)).toMatchObject({ stored: 2 });
  await alice.chart({ patient }).create(drug('25 mg'));
  const { entries } = await pat.chart().search({ type: 'MedicationStatement' });
  await pat.records.label([entries[0].hit], ['study-heart']);
  expect(await tasksOf(alice)).toMatchObject([{ text: '1 message to answer' }]);
  expect(await waitingTexts(pat)).toEqual(['Today']);
  expect(await kindsOf(await world.as('chief'))).toEqual([]);
});

it('the update lists only the messages that were still unread', async () => {
  using world = await World.open(5);
  const { pat, alice, patient } = await withDoctor(world);
  await world.assign('carl');
  const [old, { sdk }] = [await releasedClient('0.4.0', world, 'pat'), await releasedSdk('0.4.0')];
  const send = async (text) => {
    const keywords = [`message:${toHex(alice.keys.id)}`];
    const records = [sdk.resourceRecord(communication(patient, alice.keys.id, text), { keywords })];
    return (await old.records.upload({ patient, records }))[0];
  };
  await send('Last year');
  await old.chart().update(await alice.chart({ patient }).create(drug('25 mg')), drug('50 mg'));
  world.wait(300);
  const [read, unread] = [await send('Thank you'), await send('One more thing')];
  world.wait(20);
  await world.voteRules();
  saveCachedView(alice, READ_HEIGHTS_VIEW, [[toHex(patient), read.height]]);
  expect(await tasksOf(alice)).toMatchObject([{ records: [unread.recordId] }]);
  expect(await kindsOf(await world.as('carl'))).toEqual([]);
  expect((await pat.messages.conversation()).messages).toHaveLength(3);
});

it.each(['full', 'summary'])('a declined referral of scope %s returns with its reason', async (scope) => {
  using world = await World.open();
  const ref = { patient: (await world.enrol()).patient, team: await world.team('ward') };
  const [gp, nurse] = [await world.as('gp'), await world.as('nurse')];
  await gp.referrals.send({ ...ref, scope, isUrgent: true, letter: 'Chest pain' });
  expect([await kindsOf(gp), await kindsOf(nurse)]).toEqual([[], ['referral']]);
  await expect(nurse.referrals.decline({ ...ref, reason: ' ' })).rejects.toMatchObject({
    code: 'input-invalid',
  });
  await expect(gp.referrals.dismiss(ref)).rejects.toMatchObject({ reason: 'referral-not-waiting' });
  await nurse.referrals.decline({ ...ref, reason: 'Try cardiology' });
  expect((await nurse.care.standing(ref.patient)).scope).toBeNull();
  expect(await kindsOf(nurse)).toEqual([]);
  world.wait(200);
  const partner = await world.fresh('partner');
  const referral = {
    status: 'declined',
    letter: 'Chest pain',
    answer: { reason: 'Try cardiology', by: { id: nurse.keys.id } },
  };
  for (const doctor of [gp, partner])
    expect(await tasksOf(doctor)).toMatchObject([{ isUrgent: true, referral }]);
  await partner.referrals.dismiss(ref);
  expect(await kindsOf(gp)).toEqual([]);
});

it('a referral that nobody answers returns when the team’s care ends', async () => {
  using world = await World.open();
  const { alice, patient } = await withDoctor(world);
  const ref = { patient, team: await world.team('ward') };
  await alice.referrals.send({ ...ref, isUrgent: true });
  expect(await kindsOf(alice)).toEqual([]);
  world.wait(93);
  expect(await tasksOf(alice)).toMatchObject([{ referral: { status: 'lapsed' } }]);
  await alice.referrals.send(ref);
  expect(await kindsOf(alice)).toEqual([]);
  expect(await tasksOf(await world.as('nurse'))).toMatchObject([{ isUrgent: false }]);
});

it('declining does not discharge an admitted patient, and one who has only a card gets no message', async () => {
  using world = await World.open();
  const ref = { patient: (await world.enrol()).patient, team: await world.team('ward') };
  const [gp, nurse] = [await world.as('gp'), await world.as('nurse')];
  await world.admit('nurse', 'ward');
  world.wait(1);
  await gp.referrals.send(ref);
  await nurse.referrals.decline({ ...ref, reason: 'Not our speciality' });
  expect((await nurse.care.standing(ref.patient)).scope).toBe('full');
  expect([await kindsOf(gp), await kindsOf(nurse)]).toEqual([['referral'], []]);
  await expect(gp.messages.send({ patient: ref.patient }, { text: 'Hello' })).rejects.toMatchObject({
    reason: 'message-unreadable',
  });
});

it.each(['full', 'summary'])(
  'a referral of scope %s loses a letter that was entered in error',
  async (scope) => {
    using world = await World.open();
    const { patient } = await world.enrol();
    const [gp, nurse] = [await world.as('gp'), await world.as('nurse')];
    await gp.referrals.send({ patient, team: await world.team('ward'), scope, letter: 'On warfarin' });
    expect(await tasksOf(nurse)).toMatchObject([{ referral: { letter: 'On warfarin' } }]);
    const chart = gp.chart({ patient });
    const [note] = (await chart.search({ type: 'DocumentReference' })).entries;
    const [request] = (await chart.search({ type: 'ServiceRequest' })).entries;
    expect(request.resource.supportingInfo).toEqual([
      { reference: `DocumentReference/${String(note.resource.id)}` },
    ]);
    await chart.update(note, { ...note.resource, status: 'entered-in-error' });
    expect(await tasksOf(nurse)).toMatchObject([{ referral: { letter: '' } }]);
  },
);

it('a referral stays accepted while a program carries out its Task', async () => {
  using world = await World.open();
  const ref = { patient: (await world.enrol()).patient, team: await world.team('ward') };
  const [gp, nurse] = [await world.as('gp'), await world.as('nurse')];
  await gp.referrals.send(ref);
  await nurse.referrals.accept(ref);
  const chart = nurse.chart({ patient: ref.patient });
  for (const [status, expected] of [
    ['in-progress', 'accepted'],
    ['completed', 'accepted'],
    ['entered-in-error', 'waiting'],
  ]) {
    const [task] = (await chart.search({ type: 'Task' })).entries;
    await chart.update(task, { ...task.resource, status });
    expect((await gp.referrals.list(ref)).referrals).toMatchObject([{ status: expected }]);
  }
});

it('a changed message can be answered after many later ones', async () => {
  using world = await World.open();
  const { pat, alice, patient } = await withDoctor(world);
  const first = await pat.messages.send({}, { text: 'One' });
  for (let i = 0; i < 8; i++)
    await alice.chart({ patient }).create(reply(patient, alice.keys.id, `No. ${i}`));
  await pat.chart().update(first, communication(patient, alice.keys.id, 'Two'));
  expect(await waitingTexts(pat)).toEqual(['Two']);
  await alice.messages.send({ patient }, { text: 'Yes' });
  expect(await waitingTexts(pat)).toEqual([]);
});

it('a Task that was created with the request answers it later', async () => {
  using world = await World.open();
  const [{ patient }, team] = [await world.enrol(), await world.team('ward')];
  const [gp, nurse] = [await world.as('gp'), await world.as('nurse')];
  const task = { resourceType: 'Task', intent: 'order', owner: { reference: `CareTeam/${toHex(team)}` } };
  await gp.chart({ patient }).create(serviceRequest(patient, team, 'Chest pain'));
  const requested = await gp.chart({ patient }).create({ ...task, status: 'requested' });
  await gp.carePeriods.open({ patient, team });
  await nurse.chart({ patient }).update(requested, { ...task, status: 'rejected' });
  expect(await tasksOf(gp)).toMatchObject([
    {
      isUrgent: true,
      referral: { status: 'declined', letter: 'Chest pain', answer: { by: { id: nurse.keys.id } } },
    },
  ]);
  await gp.referrals.send({ patient, team });
  expect(await tasksOf(nurse)).toMatchObject([{ isUrgent: false, referral: { status: 'waiting' } }]);
});

it('a referral is incomplete once a program has replaced its letter', async () => {
  using world = await World.open();
  const [{ patient }, gp] = [await world.enrol(), await world.as('gp')];
  await gp.referrals.send({ patient, team: await world.team('ward'), letter: 'On warfarin' });
  const [file] = (await gp.chart({ patient }).search({ type: 'Binary' })).entries;
  await gp.chart({ patient }).update(file, { ...file.resource, data: btoa('On apixaban') });
  expect((await gp.referrals.list({ patient })).referrals).toMatchObject([
    { letter: '', isIncomplete: true },
  ]);
});
