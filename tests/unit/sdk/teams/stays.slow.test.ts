import { afterEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { CONSORTIUM, readAudit, readAuditCount, STATE } from '#consensus/ledger';
import { ledgerRefusalOf } from '#client/sdk';
import { TransactionSubmitter } from '../../../../client/sdk/network/ledger/submission.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { openHospital } from '../../servers/fhir/hospital.ts';
import { anchoredSince, openableWith, snapshotKeys } from '../support/key-snapshots.ts';
import { mailsOf } from '../support/notifications.ts';
import { administratorsAt, approvePending, DAY_MS, recover, wait } from '../support/region.ts';

const NILS = { family: 'Holm', given: 'Nils', birthDate: '1960-01-01' };
const NO_ACCESS = { code: 'no-access' };
const refusalOf = (call) => call.then(() => 'accepted', ledgerRefusalOf);

afterEach(() => vi.restoreAllMocks());

/** Ward 4 enrols Nils for one stay, and its consultant writes to his record. */
async function openStay() {
  const hospital = await openHospital();
  const { consultant, dayNurse, ward } = hospital;
  const init = { profile: NILS, team: ward, emergency: false, stay: true };
  const { patient, card } = await dayNurse.cards.enrol(init);
  const write = (writer, text) => hospital.write(writer, text, 'Procedure', patient);
  await write(consultant, 'surgery');
  return { ...hospital, patient, card, write, read: (reader) => hospital.read(reader, { patient }) };
}

/** Fails `act` at its first transaction of this kind, either before it is sent or after it is committed. */
async function interrupt(kind, isCommitted, act) {
  const { submit } = TransactionSubmitter.prototype;
  const spy = vi.spyOn(TransactionSubmitter.prototype, 'submit').mockImplementation(async function (...args) {
    if (args[0] !== kind) return await submit.apply(this, args);
    if (isCommitted) await submit.apply(this, args);
    throw new Error('tab closed');
  });
  await expect(act()).rejects.toThrow('tab closed');
  spy.mockRestore();
}

it('a stay ends at discharge, and no key that the hospital ever held opens later records', async () => {
  const stay = await openStay();
  const { network, consultant, dayNurse, nightNurse, gp, ward, practice, patient, card, write, read } = stay;
  const server = await stay.start();
  const procedures = () => server.get(`Procedure?patient=${toHex(patient)}`);
  expect(JSON.stringify((await procedures()).body)).toContain('surgery');
  await write(nightNurse, 'dressing');
  const staff = [consultant, dayNurse, nightNurse, server.client];
  const months = [
    'all',
    ...[0, 3].map((days) => new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 7)),
  ];
  const kept = staff.flatMap((client) => snapshotKeys(client, months));
  const opened = async (height) =>
    (await openableWith(network, kept, anchoredSince(network, height))).flatMap(
      ({ record }) => stay.written.get(String(record.header)) ?? [],
    );
  await dayNurse.carePeriods.end(patient, ward);

  wait(network, 2 * DAY_MS);
  await gp.carePeriods.admit({ card, team: practice });
  await write(gp, 'biopsy');
  expect(await opened(0)).toEqual(['surgery', 'dressing']);
  for (const client of staff) await expect(read(client)).rejects.toMatchObject(NO_ACCESS);
  for (const path of ['_history', 'Procedure', `Procedure?patient=${toHex(patient)}`])
    expect(JSON.stringify((await server.get(path)).body)).not.toContain('biopsy');
  const serial = STATE.kits.read((key) => network.state.get(key), patient).serial;
  const { boxes } = STATE.lockedBoxes.read((key) => network.state.get(key), patient, serial);
  const position = boxes.findIndex(({ reader }) => toHex(reader) === toHex(ward));
  const request = { networkKey: boxes[position].networkKey, items: [{ patient, serial, position }] };
  expect(await refusalOf(consultant.submit('key.request', request))).toBe('not-in-care');

  await gp.carePeriods.open({ patient, team: ward });
  expect(await read(nightNurse)).toEqual(['Holm', 'biopsy', 'dressing', 'surgery']);
  await server.router.close();
});

it('a stay’s record survives a lost card, once another institution agrees to reactivate the team', async () => {
  const stay = await openStay();
  const { network, consultant, dayNurse, gp, partner, ward, practice, patient, card, write, read } = stay;
  const [[own], [outsider]] = [administratorsAt(network, 1), administratorsAt(network, 2)];
  await dayNurse.carePeriods.end(patient, ward);
  wait(network, 30 * DAY_MS);
  await gp.carePeriods.admit({ card, team: practice });
  await write(gp, 'biopsy');
  await gp.carePeriods.end(patient, practice);
  // The team's key changes while it is dormant.
  await consultant.teams.removeMember(ward, stay.nightNurse.keys.id);
  wait(network, 400 * DAY_MS);

  expect(await refusalOf(consultant.cards.wake(patient))).toBe('wrong-status');
  await dayNurse.cards.block(patient);
  expect(await refusalOf(gp.cards.wake(patient))).toBe('not-permitted');
  const mails = await mailsOf(network, () =>
    interrupt('care.extend', true, () => consultant.cards.wake(patient)),
  );
  expect(mails.offices).toEqual([0, 2, 3]);
  expect(await consultant.cards.wake(patient)).toEqual({ team: ward, isDormant: true });
  expect(await refusalOf(approvePending(own, CONSORTIUM))).toBe('not-permitted');
  await expect(read(consultant)).rejects.toMatchObject(NO_ACCESS);
  expect((await mailsOf(network, () => approvePending(outsider, CONSORTIUM))).to(consultant)).toEqual([
    'news',
  ]);
  const get = (key) => network.state.get(key);
  const line = readAudit(get, patient, readAuditCount(get, patient) - 1);
  expect([line.actor, STATE.auditDetail.read(get, line.transaction)]).toEqual([
    outsider.keys.id,
    { act: 'care.wake' },
  ]);
  expect(await consultant.cards.wake(patient)).toEqual({ team: ward, isDormant: false });
  expect(await outsider.teams.pending(CONSORTIUM)).toEqual([]);

  const issued = await consultant.cards.issue(patient);
  await approvePending(own);
  await interrupt('keyring.seal', false, () => consultant.cards.activate(patient));
  expect(await consultant.cards.status(patient)).toMatchObject({ state: 'unsealed' });
  expect(await consultant.cards.activate(patient)).toMatchObject({ state: 'active' });
  await consultant.carePeriods.end(patient, ward);
  await gp.carePeriods.admit({ card: issued.card, team: practice });
  expect(await read(partner)).toEqual(['Holm', 'biopsy', 'surgery']);
});

it('a patient’s single-stay enrolment ends when a practice becomes her home team', async () => {
  const { network, consultant, dayNurse, gp, ward, practice, patient, card, write, read } = await openStay();
  await dayNurse.carePeriods.end(patient, ward);
  await gp.carePeriods.admit({ card, team: practice });
  const name = (init = { card }) => gp.carePeriods.setHomeTeam({ patient, team: practice, ...init });
  expect(await refusalOf(name({}))).toBe('not-permitted');
  await interrupt('care.home', true, name);
  expect(await name()).toMatchObject({ awaitsApproval: true });
  await approvePending(administratorsAt(network, 1)[0]);
  expect(await gp.cards.stay(patient)).toBeUndefined();
  await gp.cards.block(patient);
  await expect(consultant.cards.wake(patient)).rejects.toMatchObject({ code: 'not-found' });
  wait(network, 200 * DAY_MS);
  await write(gp, 'review');
  expect(await read(gp)).toEqual(['Holm', 'review', 'surgery']);
});

it('a single-stay enrolment is listed by the hospital, and ends when the patient claims her account after it has expired', async () => {
  const { network, dayNurse, patient, card, read } = await openStay();
  const { entries } = await administratorsAt(network, 1)[0].people.listed([dayNurse.nodeId], ['patient']);
  expect(entries.map(({ person }) => person.id)).toEqual([patient]);
  wait(network, 93 * DAY_MS);
  expect(await dayNurse.cards.stay(patient)).toMatchObject({ isDormant: true });
  const consent = (subject) => dayNurse.cards.consent({ patient, subject, card });
  const nils = await recover(network, patient, 'nils', consent, 1);
  await nils.cards.claimKeys(card);
  expect([await read(nils), await nils.cards.stay(patient)]).toEqual([['Holm', 'surgery'], undefined]);
});

it('resumes an enrolment that was interrupted at any step, and refuses to turn a single-stay enrolment into an ordinary one', async () => {
  const { network, dayNurse, gp, ward, practice, read } = await openHospital();
  for (const kind of ['person.enrol-stay', 'keyring.start', 'record.anchor']) {
    const untilMs = network.timeMs + 3 * DAY_MS;
    const cardRoot = network.backend.random(32);
    const init = { profile: NILS, team: ward, emergency: true, stay: { untilMs }, cardRoot };
    const enrol = (change = {}) =>
      network.client(dayNurse.keys, { node: 1 }).cards.enrol({ ...init, ...change });
    await interrupt(kind, true, enrol);
    for (const change of [{ stay: false }, { emergency: false }, { team: practice }])
      await expect(enrol(change)).rejects.toMatchObject({ code: 'input-invalid' });
    const { patient, card } = await enrol();
    expect((await gp.carePeriods.of(patient)).periods).toMatchObject([{ team: ward, untilMs }]);
    wait(network, 4 * DAY_MS);
    expect(await enrol()).toMatchObject({ patient, card });
    await gp.carePeriods.admit({ card, team: practice });
    expect(await read(gp, { patient })).toEqual(['Holm']);
  }
});

it('enrolment for a single stay is refused under rules version 4', async () => {
  using world = await World.open(4);
  const init = { profile: NILS, team: await world.team('ward'), emergency: false, stay: true };
  expect(await refusalOf((await world.as('nurse')).cards.enrol(init))).toBe('rules-not-in-force');
});

it('opens the record of a patient who died during her stay, although version 5 had locked it', async () => {
  using world = await World.open(5);
  const { patient } = await world.enrol('pat', { by: 'nurse', team: 'ward', stay: true });
  const [chief, team] = [await world.as('chief'), await world.team('ward')];
  await world.write('chief', 'allergy', 'zqlatex');
  await world.close('chief', { reason: 'death', survivor: null });
  world.wait(93);
  expect(await refusalOf(chief.cards.wake(patient))).toBe('record-closed');
  await world.voteRules();
  await chief.cards.wake(patient);
  expect(await refusalOf(world.administrator(1).submit('care.extend', { patient, team }))).toBe(
    'not-permitted',
  );
  await expect(world.read('chief')).rejects.toMatchObject(NO_ACCESS);
  await world.approvePending(world.administrator(2), CONSORTIUM);
  expect(await world.read('chief')).toMatchObject({ tokens: ['zqlatex'], complete: true });
  expect(await refusalOf(world.close('chief', null))).toBe('accepted');
});
