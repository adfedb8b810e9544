import { describe, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { reviewAccess } from '#client/sdk';
import { CONSORTIUM } from '#consensus/ledger';
import {
  adoptNewestRules,
  failureCode,
  NOVEMBER,
  openClinic,
  registerAndApprove,
  resourceTexts,
  wearableReadings,
} from '../support/clinic.ts';
import { committedTransactions, newestSerial } from '../support/generations.ts';
import {
  administratorsAt,
  approvePending,
  createTeam,
  DAY_MS,
  ERNA,
  keyHolders,
  openRegion,
  recover,
  wait,
} from '../support/region.ts';
import { deviceAnswer } from '#client/sdk';
import { createNetworkKey } from '../support/network-key.ts';

const idsOf = (...people) => new Set(people.map(({ keys }) => toHex(keys.id)));

it('a patient who never signs in is referred, treated and discharged, and later claims the whole record', async () => {
  const {
    network,
    join,
    gp,
    partner,
    desk,
    consultant,
    nightNurse,
    practice,
    ward,
    patient,
    card,
    write,
    read,
  } = await openRegion();
  const [administrator] = administratorsAt(network, 0);
  const { entries } = await administrator.people.listed([administrator.nodeId], ['patient']);
  expect([
    entries.length,
    await administrator.profiles.of(await administrator.people.find(patient)),
  ]).toMatchObject([1, ERNA]);
  await write(gp, 'check-up');
  expect(await failureCode(read(desk))).toBe('no-access');
  expect(await failureCode(read(nightNurse))).toBe('no-access');
  await gp.carePeriods.open({ patient, team: ward });
  expect(await read(nightNurse)).toEqual(['Berg', 'check-up']);
  await write(nightNurse, 'dressing');
  await consultant.carePeriods.end(patient, ward);
  expect(await failureCode(read(consultant))).toBe('no-access');
  expect(await failureCode(write(nightNurse, 'late'))).toBe('not-permitted');

  const successor = await join('successor', 'doctor', 0);
  const before = committedTransactions(network).length;
  await gp.teams.addMembers(practice, [successor.keys.id], { isLead: true });
  await successor.teams.removeMember(practice, gp.keys.id);
  expect(committedTransactions(network).length - before).toBe(3);
  expect(await failureCode(read(gp))).toBe('no-access');
  wait(network, 365 * DAY_MS);
  await write(successor, 'review');
  expect(newestSerial(network, patient)).toBe(2);

  const erna = await recover(network, patient, 'erna', (subject) =>
    administrator.cards.consent({ patient, subject, card }),
  );
  await erna.cards.claimKeys(card);
  expect(await read(erna)).toEqual(['Berg', 'check-up', 'dressing', 'review']);
  expect(new Set(keyHolders(network, patient).map(toHex))).toEqual(idsOf(gp, nightNurse, successor, erna));
  await write(erna, 'walk');
  expect(await read(partner)).toHaveLength(5);
});

describe('a patient card', () => {
  it('admitting by card gives the whole ward access, and the ward’s list then opens with one request', async () => {
    const { network, desk, dayNurse, nightNurse, practice, ward, card } = await openRegion();
    const second = await desk.cards.enrol({
      profile: { ...ERNA, family: 'Dahl' },
      team: practice,
      emergency: false,
    });
    for (const text of [` ${card.toLowerCase()}\r\n`, second.card, second.card])
      await dayNurse.carePeriods.admit({ card: text, team: ward });
    const before = committedTransactions(network).length;
    const listed = await nightNurse.carePeriods.patients(ward);
    const keys = await Promise.all(listed.map(({ patient }) => nightNurse.care.fetchKeys(patient)));
    expect(keys.map(({ categories }) => categories.length)).toEqual([18, 18]);
    expect(committedTransactions(network).length - before).toBe(1);
  });

  it('a card can be blocked at the front desk and replaced with a doctor’s approval', async () => {
    const { network, gp, desk, dayNurse, nightNurse, ward, patient, card, read } = await openRegion();
    await desk.cards.block(patient);
    const issued = await administratorsAt(network, 0)[0].cards.issue(patient);
    for (const text of [card, issued.card])
      expect(await failureCode(dayNurse.carePeriods.admit({ card: text, team: ward }))).toBe('no-access');
    await approvePending(gp);
    // An administrator printed the card, so it is on hold for a week.
    wait(network, 8 * DAY_MS);
    await dayNurse.carePeriods.admit({ card: issued.card, team: ward });
    expect([issued.isActive, await read(nightNurse)]).toEqual([false, ['Berg']]);
  });

  it('a patient can claim her account without the card if another institution approves and her doctor completes the claim', async () => {
    const { network, gp, patient, read } = await openRegion();
    const erna = await recover(network, patient, 'erna', (subject) =>
      administratorsAt(network, 2)[0].cards.consent({ patient, subject }),
    );
    expect(await failureCode(read(erna))).toBe('no-access');
    await gp.care.giveKeys(patient, patient);
    expect(await read(erna)).toEqual(['Berg']);
  });
});

it('a summary team and an emergency doctor can read the current allergies, and nothing else', async () => {
  const { network, join, gp, dayNurse, nightNurse, ward, patient, card, write, read } = await openRegion();
  await write(gp, 'biopsy', 'DiagnosticReport');
  await write(gp, 'penicillin', 'AllergyIntolerance');
  await dayNurse.carePeriods.admit({ card, team: ward, scope: 'summary' });
  await write(nightNurse, 'latex', 'AllergyIntolerance');
  expect(await read(nightNurse)).toEqual(['Berg', 'latex', 'penicillin', '…']);

  const [doctor, nurse] = [await join('er doctor', 'doctor', 2), await join('er nurse', 'staff', 2)];
  const team = await createTeam(network, 'Emergency', 2, [doctor, nurse]);
  const { hash: emergency } = await doctor.submit('emergency.request', {
    patient,
    reason: 'ETREAT',
    text: null,
    textCommitment: new Uint8Array(32),
    lifetimeMs: DAY_MS,
  });
  expect(await failureCode(read(doctor))).toBe('no-access');
  await administratorsAt(network, 2)[0].submit('emergency.countersign', { emergency });
  // The summary team cannot update the stored summary, so the Patient and both allergies are returned beside
  // the rest of it, until a carer with full access updates it.
  const opened = async () => {
    const { records, complete } = await doctor.emergencies.open(emergency);
    return [
      complete,
      ...resourceTexts(records)
        .map((text) => [...new Set(text.match(/penicillin|latex|biopsy/g))].toSorted().join())
        .toSorted(),
    ];
  };
  expect(await opened()).toEqual([false, '', '', 'latex', 'penicillin']);
  await gp.emergencies.refresh(patient);
  expect(await opened()).toEqual([true, 'latex,penicillin']);
  await doctor.carePeriods.open({ patient, team });
  expect(await read(nurse, { categories: ['allergy'] })).toEqual(['latex', 'penicillin']);
  await doctor.submit('emergency.end', { emergency });
  for (const reader of [doctor, nurse]) expect(await failureCode(read(reader))).toBe('no-access');
});

it('admissions and emergencies work with one of four members down', async () => {
  const { network, join, gp, dayNurse, nightNurse, ward, patient, card, write, read } = await openRegion();
  await write(gp, 'penicillin', 'AllergyIntolerance');
  const doctor = await join('er doctor', 'doctor', 2);
  // Make the fourth member unresponsive. The other three still sign blocks and receipts.
  network.tampering.isLate = (node) => node === network.nodes[3];
  await dayNurse.carePeriods.admit({ card, team: ward });
  expect(await read(nightNurse)).toEqual(['Berg', 'penicillin']);
  const { emergency } = await doctor.emergencies.request({
    patient,
    reason: 'ETREAT',
    text: 'unconscious',
    lifetimeMs: DAY_MS,
  });
  await administratorsAt(network, 2)[0].emergencies.countersign(emergency);
  expect(resourceTexts((await doctor.emergencies.open(emergency)).records).join()).toContain('penicillin');
  network.tampering.isLate = (node) => network.nodes.indexOf(node) >= 2;
  expect(await failureCode(read(nightNurse))).toBe('not-enough-conversions');
});

it('a patient with an account can open a care period, and her card cannot override her bar', async () => {
  const { join, dayNurse, ward, write, read } = await openRegion();
  const maria = await join('maria', 'patient', 0);
  const patient = maria.keys.id;
  const { card } = await maria.cards.issue(patient);
  await maria.carePeriods.open({ patient, team: ward });
  await write(dayNurse, 'dressing', 'Procedure', patient);
  vi.spyOn(maria.mail, 'find').mockResolvedValue({});
  expect(await reviewAccess(maria)).toMatchObject({ teams: [ward], hasCard: true });
  await maria.carePeriods.bar(patient, ward);
  expect(await reviewAccess(maria)).toMatchObject({ teams: [] });
  expect(await failureCode(dayNurse.carePeriods.admit({ card, team: ward }))).toBe('team-barred');
  expect(await read(maria, { patient })).toEqual(['dressing']);
});

it('a care period expires, and an institution can extend it only once on its own', async () => {
  const { network, gp, consultant, ward, patient, read } = await openRegion();
  await gp.carePeriods.open({ patient, team: ward });
  const [own, outside] = [1, 2].map((node) => administratorsAt(network, node)[0]);
  wait(network, 90 * DAY_MS);
  await consultant.carePeriods.extend(patient, ward);
  await approvePending(own);
  wait(network, 90 * DAY_MS);
  await consultant.carePeriods.extend(patient, ward);
  expect(await failureCode(approvePending(own, CONSORTIUM))).toBe('not-permitted');
  await approvePending(outside, CONSORTIUM);
  wait(network, 90 * DAY_MS);
  expect(await read(consultant)).toEqual(['Berg']);
  wait(network, 3 * DAY_MS);
  expect(await failureCode(read(consultant))).toBe('no-access');
});

it('clients resend a removal, a bar, a card block and an opt-out that a network restart rolled back', async () => {
  const { network, gp, desk, consultant, nightNurse, ward, patient } = await openRegion();
  await gp.carePeriods.open({ patient, team: ward });
  const restore = network.backUp();
  await consultant.teams.removeMember(ward, nightNurse.keys.id);
  await gp.carePeriods.bar(patient, ward);
  await gp.emergencies.unshare(patient);
  await desk.cards.block(patient);
  restore();
  expect(await nightNurse.teams.mine()).toHaveLength(1);
  for (const client of [consultant, gp, desk]) await client.restarts.check();
  expect(await nightNurse.teams.mine()).toEqual([]);
  expect(await gp.carePeriods.of(patient)).toMatchObject({
    barred: [ward],
    card: null,
    emergency: null,
    periods: [{ untilMs: null }],
  });
});

it('a patient from before version 4 keeps her records, her device and her share when a ward renews her keys', async () => {
  const { network, maria, bob } = await openClinic(3);
  const patient = maria.keys.id;
  const watch = network.client(network.person('watch'));
  const selection = { categories: ['vital-signs'], months: [NOVEMBER] };
  await maria.care.enrolDevice({
    ...deviceAnswer(network.backend, { chainId: network.chainId, patient }, watch.keys),
    ...selection,
  });
  const [first, second] = wearableReadings(2);
  await watch.records.upload({ patient, records: [first] });
  await adoptNewestRules(network);
  await createNetworkKey(network);
  const { grant } = await maria.sharing.grant({
    patient,
    delegate: bob.keys.id,
    ...selection,
    purpose: 'TREAT',
    expiresAtMs: network.timeMs + DAY_MS,
  });
  const [lead, nurse] = [
    await registerAndApprove(network, 'lead', 'doctor', 2),
    await registerAndApprove(network, 'nurse', 'staff', 2),
  ];
  const team = await createTeam(network, 'Ward', 2, [lead, nurse]);
  await nurse.carePeriods.admit({ card: (await maria.cards.issue(patient)).card, team });
  await nurse.care.startGeneration(patient);
  await watch.records.upload({ patient, records: [second] });
  for (const { hits, complete } of [
    await lead.records.search({ patient, ...selection, keywords: '*' }),
    await bob.sharing.search({ grant, keywords: '*' }),
  ])
    expect([new Set(hits.map(({ compartment }) => compartment.generation)), complete]).toEqual([
      new Set([0, 2]),
      true,
    ]);
});
