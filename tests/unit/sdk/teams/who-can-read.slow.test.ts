/**
 * Tests the table "Who can read what" in CARE-TEAMS.md. Each party gets all the data that it could have seen.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { linkOf, sealLockedBox } from '#crypto';
import { lockedReaders } from '#consensus/ledger';
import { failureCode } from '../support/clinic.ts';
import { textsOpenedBy } from '../support/coalition.ts';
import { newestSerial, startByHand } from '../support/generations.ts';
import { administratorsAt, createTeam, DAY_MS, keyHolders, openRegion, wait } from '../support/region.ts';
import { addWithoutJobs } from '../../../support/jobless-staff.ts';

const TEXTS = [
  '1 allergy',
  '2 before the stay',
  '3 on the ward',
  '4 after the leavers',
  '5 after the discharge',
  '6 after the block',
];

describe('who can read a record with a stay on a ward', () => {
  let region;
  beforeAll(async () => {
    const opened = await openRegion();
    const { network, join, gp, desk, consultant, dayNurse, nightNurse, ward, patient, card, write } = opened;
    const student = await join('student', 'staff', 1);
    const strangers = [await join('stranger', 'doctor', 2), await join('other stranger', 'staff', 2)];
    await createTeam(network, 'Another ward', 2, strangers);
    await addWithoutJobs(consultant, ward, [student.keys.id]);
    await write(gp, TEXTS[0], 'AllergyIntolerance');
    await write(gp, TEXTS[1]);
    await dayNurse.carePeriods.admit({ card, team: ward });
    await write(nightNurse, TEXTS[2]);
    for (const { keys } of [student, nightNurse]) await consultant.teams.removeMember(ward, keys.id);
    wait(network, DAY_MS);
    await write(consultant, TEXTS[3]);
    await consultant.carePeriods.end(patient, ward);
    wait(network, DAY_MS);
    await write(gp, TEXTS[4]);
    await desk.cards.block(patient);
    await write(gp, TEXTS[5]);
    region = { ...opened, student, strangers };
  });

  it.each([
    ['the patient’s own doctor (control)', 6, (r) => ({ people: [r.gp] })],
    [
      'the home institution’s administrators with its node',
      0,
      (r) => ({ people: administratorsAt(r.network, 0), nodes: 1 }),
    ],
    [
      'the hospital with all its staff’s keys',
      4,
      (r) => ({ people: [r.consultant, r.dayNurse, r.nightNurse, r.student], nodes: 1 }),
    ],
    ['another institution with all its staff’s keys', 0, (r) => ({ people: r.strangers, nodes: 1 })],
    ['all institutions', 1, () => ({ nodes: 4 })],
    ['t institutions and a leaver', 3, (r) => ({ people: [r.student], nodes: 3 })],
    ['t institutions and another team', 1, (r) => ({ people: r.strangers, nodes: 3 })],
    ['a leaver who unlocked it, and one node', 3, (r) => ({ people: [r.nightNurse], nodes: 1 })],
    ['a leaver who never unlocked it, and two nodes', 0, (r) => ({ people: [r.student], nodes: 2 })],
    [
      'a current member who avoids the audit log, and two nodes',
      0,
      (r) => ({ people: [r.partner], nodes: 2 }),
    ],
    ['a copy of the card, and two nodes', 0, (r) => ({ cards: [r.card], nodes: 2 })],
    ['a copy of the card, and t institutions', 5, (r) => ({ cards: [r.card], nodes: 3 })],
    ['the enrolling desk with the card', 0, (r) => ({ people: [r.desk], cards: [r.card], nodes: 1 })],
    ['a quantum computer', 0, () => ({ isQuantum: true })],
    ['a quantum computer with one node', 1, () => ({ isQuantum: true, nodes: 1 })],
    ['a quantum computer with an old team key', 3, (r) => ({ isQuantum: true, people: [r.student] })],
    ['a quantum computer with the card', 5, (r) => ({ isQuantum: true, cards: [r.card] })],
  ])('%s can read the first %i entries', async (_, count, coalition) => {
    expect(await textsOpenedBy(region, coalition(region))).toEqual(TEXTS.slice(0, count));
  });
});

it('an institution that does not care for a patient can read only her summary, and only after countersigning an emergency', async () => {
  const region = await openRegion();
  const { network, gp, consultant, dayNurse, patient, write } = region;
  await write(gp, 'allergy', 'AllergyIntolerance');
  await write(gp, 'biopsy');
  const administrators = administratorsAt(network, 1);
  const hospital = { people: [consultant, dayNurse, ...administrators], nodes: 1 };
  const { emergency } = await consultant.emergencies.request({
    patient,
    reason: 'ETREAT',
    text: 'unconscious',
    lifetimeMs: DAY_MS,
  });
  expect(await failureCode(consultant.emergencies.open(emergency))).toBe('no-access');
  expect(await textsOpenedBy(region, hospital)).toEqual([]);
  await administrators[0].emergencies.countersign(emergency);
  await consultant.emergencies.open(emergency);
  expect(await textsOpenedBy(region, hospital)).toEqual(['allergy']);
  expect(keyHolders(network, patient)).toContainEqual(consultant.keys.id);
});

it.each([
  ['without a passphrase opens for t institutions, or a quantum computer with a node', null, ['biopsy']],
  ['with a passphrase opens for neither', 'seven herons over the weir', []],
])('a recovery deposit %s', async (_, passphrase, opened) => {
  const region = await openRegion();
  const maria = await region.join('maria', 'patient', 0);
  const record = { ...region, patient: maria.keys.id };
  await region.write(maria, 'biopsy', 'Procedure', record.patient);
  await maria.recoveries.deposit({ passphrase });
  for (const coalition of [{ nodes: 2 }, { isQuantum: true }])
    expect(await textsOpenedBy(record, coalition)).toEqual([]);
  for (const coalition of [{ nodes: 3 }, { isQuantum: true, nodes: 1 }])
    expect(await textsOpenedBy(record, coalition)).toEqual(opened);
});

it('a dishonest lead can read through an accomplice whom he adds to the team, with an audit trail, until both are suspended', async () => {
  const region = await openRegion();
  const { network, join, gp, consultant, ward, patient, write, read } = region;
  const friend = await join('friend', 'staff', 1);
  await addWithoutJobs(consultant, ward, [friend.keys.id]);
  await write(gp, 'before');
  expect(await failureCode(read(friend))).toBe('no-access');
  await gp.carePeriods.open({ patient, team: ward });
  expect(await read(friend)).toEqual(['Berg', 'before']);
  expect(keyHolders(network, patient)).toContainEqual(friend.keys.id);
  for (const { keys } of [consultant, friend]) await administratorsAt(network, 1)[0].people.suspend(keys.id);
  await write(gp, 'after');
  expect(await textsOpenedBy(region, { people: [consultant, friend], nodes: 2 })).toEqual(['before']);
});

it.each([
  ['the card', (reader) => reader.keyNumber === 0, 2],
  ['everybody', () => true, 3],
])('a carer’s false boxes for %s are repaired before anything is written', async (_, isFalse, serial) => {
  const { network, gp, partner, dayNurse, ward, patient, card, write, read } = await openRegion();
  await write(partner, 'before');
  const generation = await startByHand(network, patient, partner, { to: [] });
  const locked = [];
  for (const reader of lockedReaders((key) => network.state.get(key), patient, network.timeMs)) {
    const { box, capsule } = sealLockedBox(
      network.backend,
      isFalse(reader) ? { ...generation, secret: patient } : generation,
      reader,
    );
    await partner.put([{ codec: 'raw', bytes: box }]);
    locked.push({
      reader: reader.id,
      scope: reader.scope,
      keyNumber: reader.keyNumber,
      networkKey: 1,
      box: linkOf('raw', box),
      capsule,
    });
  }
  await partner.submit('keyring.seal', { patient, kitSerial: generation.serial, locked });
  await write(gp, 'after');
  await dayNurse.carePeriods.admit({ card, team: ward });
  expect([newestSerial(network, patient), await read(dayNurse)]).toEqual([
    serial,
    ['Berg', 'after', 'before'],
  ]);
});
