/** The pages' side of undoing a closure, and of moving a patient who has only a card. */
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import { deskCalls } from '../../../../dashboard/app/worker/desk/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { teamCalls } from '../../../../dashboard/app/worker/team/calls.ts';
import { DEATH, Scene } from '../../sdk/moves/scene.ts';
import { mailsOf } from '../../sdk/support/notifications.ts';
import { approvePending, DAY_MS } from '../../sdk/support/region.ts';
import { fakeWorkerContext } from './helpers.ts';
import { eraseEntry } from '../../sdk/support/erasure.ts';

const CALLS = { ...administratorCalls, ...deskCalls, ...patientCalls, ...teamCalls };
const OWN = { patient: '' };

const pagesOf = (client, role) => (name, input?) => CALLS[name](fakeWorkerContext(client, role), input);

/** The network starts under rules version 6. */
async function openScene() {
  const scene = await Scene.open(6);
  const [north, east, south] = [scene.north, scene.east, scene.south].map((place) => ({
    ...place,
    id: toHex(place.id),
    office: pagesOf(place.admin, 'administrator'),
    desk: pagesOf(place.doctor, 'doctor'),
  }));
  const close = (patient, closure, first = north.doctor) => scene.close(first, north.admin, patient, closure);
  return { scene, network: scene.network, north, east, south, close };
}

async function approveOnly(pages) {
  const acts = await pages('team.listPendingActs');
  expect(acts).toMatchObject([{ canApprove: true }]);
  expect(await pages('team.approveAct', { id: acts[0].id })).toMatchObject({ isComplete: true });
  return acts[0];
}

const flagsOf = async (client, patient) =>
  (await client.chart({ patient }).search({ type: 'Flag' })).entries.filter(({ resource }) =>
    resource.code.text.includes('reported as a mistake'),
  );

it('tells the patient and her guardians of a closure, lets her reopen it after the vote, and offers what it ended', async () => {
  const { scene, network, north, east } = await openScene();
  const [ada, mother, nephew] = [
    await scene.register('ada'),
    await scene.register('mother'),
    await scene.register('nephew'),
  ];
  const [patient, her] = [ada.keys.id, pagesOf(ada, 'patient')];
  const ward = { patient: toHex(patient) };
  await ada.chart().create({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
  await ada.carePeriods.open({ patient, team: north.team });
  for (const guardian of [mother, nephew]) await scene.appoint(patient, guardian);
  await ada.guardians.accept(mother.keys.id);
  await ada.care.giveKeys(patient, mother.keys.id);
  scene.days(8);

  const asked = await mailsOf(network, () => north.doctor.cards.close(patient, DEATH));
  expect([asked.to(ada), asked.offices, await her('patient.getClosure', OWN)]).toEqual([[], [0], null]);
  const closed = await mailsOf(network, () => approvePending(north.admin));
  expect([closed.to(ada), closed.to(mother), closed.offices]).toEqual([['alert'], ['alert'], []]);
  expect(await her('patient.getClosure', OWN)).toMatchObject({ reason: 'death', reopening: 'needs-vote' });
  await expect(ada.cards.close(patient, null)).rejects.toMatchObject({ reason: 'reopening-needs-vote' });

  await scene.vote();
  const guardians = async () => [
    await pagesOf(mother, 'patient')('patient.getClosure', ward),
    await pagesOf(nephew, 'patient')('patient.getClosure', ward),
  ];
  expect(await guardians()).toMatchObject([{ reopening: 'possible' }, { reopening: 'needs-keys' }]);
  expect((await mailsOf(network, () => her('patient.requestReopening', OWN))).offices).toEqual([0]);
  expect(await guardians()).toMatchObject([{ reopening: 'requested' }, { reopening: 'needs-keys' }]);
  // Her doctor would only take her place, and another institution has no say.
  expect(await north.desk('team.listPendingActs')).toMatchObject([{ canApprove: false }]);
  expect(await east.office('team.listPendingActs')).toEqual([]);
  scene.days(7);
  expect(await her('patient.getClosure', OWN)).toMatchObject({ reopening: 'possible' });
  await pagesOf(mother, 'patient')('patient.requestReopening', ward);
  expect(await approveOnly(north.office)).toMatchObject({
    kind: 'reopen',
    closedAs: 'death',
    by: { role: 'patient' },
  });

  const offer = await her('patient.getClosure', OWN);
  expect(offer).toMatchObject({ kind: 'reopened', needsCard: true, needsEmergencyAccess: true });
  expect(await guardians()).toEqual([offer, null]);
  await ada.cards.issue(patient);
  expect(await her('patient.getClosure', OWN)).toMatchObject({
    needsCard: false,
    needsEmergencyAccess: true,
  });
  await her('patient.dismissReopening', { ...OWN, height: offer.height });
  expect(await her('patient.getClosure', OWN)).toBeNull();
});

it('offers no reopening to an account that administrators recovered', async () => {
  const { scene, north, close } = await openScene();
  const bo = await scene.register('bo');
  await bo.chart().create({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
  await bo.carePeriods.open({ patient: bo.keys.id, team: north.team });
  await close(bo.keys.id, DEATH);
  await north.doctor.carePeriods.end(bo.keys.id, north.team);
  await scene.vote();
  const taken = await scene.recover(bo.keys.id, 'taken');
  await taken.recoveries.startAnew();
  expect(await pagesOf(taken, 'patient')('patient.getClosure', OWN)).toMatchObject({
    reopening: 'needs-keys',
  });
});

it('tells a suspended patient of a closure', async () => {
  const { scene, north, close } = await openScene();
  const cai = await scene.register('cai');
  await cai.carePeriods.open({ patient: cai.keys.id, team: north.team });
  await north.admin.people.suspend(cai.keys.id);
  await close(cai.keys.id, DEATH);
  expect(await pagesOf(cai, 'patient')('patient.getClosure', OWN)).toMatchObject({ reopening: 'suspended' });
});

it('discharges a patient of one stay after her death without a warning about keys', async () => {
  const { scene, north, close } = await openScene();
  const { patient } = await scene.enrol('Una', { stay: true });
  await close(patient, DEATH);
  expect(await north.doctor.carePeriods.end(patient, north.team)).toMatchObject({ wasLastKeyHolder: false });
});

it('warns the survivor of a merge that the other patient undid, once', async () => {
  const { scene, network, north, close } = await openScene();
  const [ada, eva] = [await scene.register('ada'), await scene.register('eva')];
  const [id, survivor] = [ada.keys.id, eva.keys.id];
  for (const one of [ada, eva]) {
    await one
      .chart()
      .create({ resourceType: 'AllergyIntolerance', code: { text: one === ada ? 'Latex' : 'Nuts' } });
    await one.carePeriods.open({ patient: one.keys.id, team: north.team });
  }
  const merge = async () => {
    await close(id, { reason: 'duplicate', survivor });
    await north.doctor.cards.merge(id);
  };
  const open = async (client = north.doctor) => {
    const fresh = network.client(client.keys);
    await fresh.chart({ patient: survivor }).keyInformation();
    return await flagsOf(fresh, survivor);
  };
  await merge();
  await scene.vote();
  expect(await open()).toEqual([]);
  await close(id, null, ada);
  // A search that opens none of the copies is enough.
  await flagsOf(network.client(eva.keys), survivor);
  const [flag, ...others] = await flagsOf(network.client(eva.keys), survivor);
  expect([flag.resource.status, others, await open()]).toMatchObject(['active', [], [{}]]);
  await north.doctor.chart({ patient: survivor }).update(flag, { ...flag.resource, status: 'inactive' });
  expect(await open()).toMatchObject([{ resource: { status: 'inactive' } }]);

  await ada.chart().create({ resourceType: 'AllergyIntolerance', code: { text: 'Iodine' } });
  await merge();
  await close(id, null, ada);
  const again = (await open()).filter(({ resource }) => resource.status === 'active');
  expect(again).toHaveLength(1);
  await eraseEntry(scene.network, eva.chart(), again[0]);
  expect(await open(eva)).toHaveLength(1);
});

it('wakes the team of a closed duplicate, and hands a closed record to the successor, after the vote', async () => {
  const { scene, north, east, south, close } = await openScene();
  const [kept, twin, dead] = [
    await scene.enrol('Rut'),
    await scene.enrol('Siv', { stay: true }),
    await scene.enrol('Per'),
  ];
  await close(twin.patient, { reason: 'duplicate', survivor: kept.patient });
  await north.doctor.carePeriods.end(twin.patient, north.team, { allowKeyLoss: true });
  await close(dead.patient, DEATH);
  const view = ({ patient }, at = north) => at.desk('desk.getRegistration', { patient: toHex(patient) });
  expect(await view(dead)).toMatchObject({ handover: null });
  await scene.nameSuccessor();
  expect(await view(twin)).toMatchObject({ wakingNeedsRules: 7, canOpen: false });
  expect(await view(dead)).toMatchObject({ handover: { needsVote: true } });

  await scene.vote();
  expect(await view(twin)).toMatchObject({ wakingNeedsRules: null, stay: { canWake: true } });
  await north.desk('desk.wakeDormantTeam', { patient: toHex(twin.patient) });
  expect(await approveOnly(south.office)).toMatchObject({ kind: 'wake-duplicate' });
  expect(await view(twin)).toMatchObject({ canOpen: true, handover: null });
  await north.desk('desk.closeRecord', { patient: toHex(twin.patient), reason: null });
  expect(await approveOnly(north.office)).toMatchObject({
    closedAs: 'duplicate',
    survivor: { id: toHex(kept.patient) },
  });
  expect(await view(twin)).toMatchObject({ closure: null, speaksForHer: true, hasEmergencyAccess: false });

  const { handover } = await view(dead);
  expect(handover).toMatchObject({ needsVote: false, successor: { name: 'Team 1' } });
  await north.desk('team.refer', { patient: toHex(dead.patient), team: handover.successor.id, kind: 'home' });
  expect(await view(dead, east)).toMatchObject({ closure: 'death', canOpen: true });
});

it('moves a patient who has only a card, also after her institution has left, and finds her by name', async () => {
  const { scene, north, east, south } = await openScene();
  const [early, late] = [await scene.enrol('Bo'), await scene.enrol('Liv')];
  const choices = (office, { patient }) => office('administrator.getMoveChoices', { id: toHex(patient) });
  async function accept(one, { isTyped }) {
    const id = toHex(one.patient);
    const { number: _number, ...profile } = one.profile;
    const { identifiers } = await east.office('administrator.findIdentityMatches', { id, ...profile });
    await east.office('administrator.acceptMove', { id, identifiers, ...(isTyped && { profile }) });
    expect(await scene.findByName(one)).toEqual([one.patient]);
    expect(await east.office('administrator.getPerson', { id })).toMatchObject({
      isOurs: true,
      profile: { ...profile, number: '' },
    });
  }
  expect(await choices(north.office, early)).toMatchObject({ obstacle: 'needs-vote', destinations: [] });
  await scene.vote();
  expect(await choices(north.office, { patient: (await scene.register('ada')).keys.id })).toBeNull();
  expect(await choices(north.office, early)).toMatchObject({ obstacle: 'no-team' });
  await scene.nameSuccessor();
  await north.doctor.carePeriods.setHomeTeam({ patient: early.patient, team: east.team });
  expect(await choices(east.office, early)).toBeNull();
  expect(await choices(north.office, early)).toMatchObject({
    obstacle: null,
    destinations: [{ id: east.id }],
  });
  const id = toHex(early.patient);
  for (const home of [east.id, north.id, east.id]) {
    await north.office('administrator.requestMove', { id, home });
    expect((await choices(north.office, early)).pending?.id).toBe(home === east.id ? home : undefined);
  }
  expect(await north.office('administrator.listPendingMoves')).toMatchObject({ leaving: [{ id }] });
  expect(await east.office('administrator.getMove', { id })).toMatchObject({
    isHanded: true,
    lacksTeam: false,
    profile: { given: 'Bo' },
  });
  scene.days(3);
  await accept(early, { isTyped: false });

  await scene.northLeaves();
  const patient = toHex(late.patient);
  expect(await choices(south.office, late)).toMatchObject({ hasLeft: true, obstacle: 'no-team' });
  await east.doctor.carePeriods.admit({ card: late.card, team: east.team });
  expect(await east.desk('desk.getRegistration', { patient })).toMatchObject({
    departedTeam: { step: 'move' },
  });
  expect(await choices(east.office, late)).toMatchObject({ obstacle: 'own-case', destinations: [] });
  await south.office('administrator.requestMove', { id: patient, home: east.id });
  expect(await east.office('administrator.getMove', { id: patient })).toMatchObject({
    profile: null,
    isDue: true,
  });
  await accept(late, { isTyped: true });
  const { departedTeam } = await east.desk('desk.getRegistration', { patient });
  await east.desk('team.refer', {
    patient,
    team: departedTeam.homeTeams[0].id,
    kind: 'home',
    card: late.card,
  });
  expect(await east.desk('desk.getRegistration', { patient })).toMatchObject({
    departedTeam: null,
    speaksForHer: true,
  });
});

it('says whether an erasure reaches what a clinician wrote, and when a wider referral would end', async () => {
  const { scene, network, north, east } = await openScene();
  const ada = await scene.register('ada');
  const patient = ada.keys.id;
  const allergy = { resourceType: 'AllergyIntolerance', code: { text: 'Latex' } };
  const own = await ada.chart().create(allergy);
  const corrected = await ada.chart().create({ ...allergy, code: { text: 'Nuts' } });
  await ada.carePeriods.open({ patient, team: north.team });
  const endMs = (await ada.carePeriods.of(patient)).periods[0].untilMs;
  await ada.emergencies.allow(patient);
  const chart = north.doctor.chart({ patient });
  await chart.update(corrected, { ...allergy, criticality: 'high' });
  const theirs = await chart.create({ ...allergy, code: { text: 'Iodine' } });
  const visit = await chart.create({
    resourceType: 'Appointment',
    status: 'booked',
    start: new Date(network.timeMs).toISOString(),
  });
  const asks = async ({ recordId }) =>
    (await pagesOf(ada, 'patient')('patient.eraseEntry', { ...OWN, record: toHex(recordId), dryRun: true }))
      .isByClinician;
  expect(await Promise.all([own, corrected, theirs, visit].map(asks))).toEqual([false, true, true, true]);

  scene.days(85);
  await ada.carePeriods.open({ patient, team: east.team, scope: 'summary' });
  const { referralUntilMs } = await north.desk('team.getCare', { patient: toHex(patient) });
  expect(Math.abs(referralUntilMs - endMs)).toBeLessThan(DAY_MS);
  await north.doctor.carePeriods.open({ patient, team: east.team, scope: 'full' });
  expect((await ada.carePeriods.of(patient)).periods.at(-1)).toMatchObject({ untilMs: referralUntilMs });
});
