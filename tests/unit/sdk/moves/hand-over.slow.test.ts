import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { HOUR_MS } from '#base';
import { Options } from '#cli';
import { toHex } from '#crypto';
import { handOver } from '../../../../cli/commands/hand-over.ts';
import { countLeftBehind } from '../../../../cli/commands/member/left-behind.ts';
import { runMoveReceive, runMoveRequest } from '../../../../cli/commands/move.ts';
import { approvePending, createTeam } from '../support/region.ts';
import { DEATH, refused, Scene } from './scene.ts';

async function run(command, client, values = {}, ask?) {
  let text = '';
  const print = (part: string) => void (text += part);
  const io = { out: print, err: print, ask, signal: new AbortController().signal };
  const code = await command(client, { options: new Options(values, tmpdir()), positionals: [], io });
  return { code, text };
}

/** Runs a signer's step, and returns what became of each patient, by name. */
async function step(client, patients) {
  const { code, text } = await run(handOver, client, { json: true });
  const { step: name, done, waiting, manual } = JSON.parse(text);
  const nameOf = (id) => Object.keys(patients).find((key) => toHex(patients[key].patient) === id);
  const reasons = (rows) => Object.fromEntries(rows.map(({ patient, reason }) => [nameOf(patient), reason]));
  return {
    code,
    step: name,
    done: done.map(nameOf).toSorted(),
    waiting: reasons(waiting),
    manual: reasons(manual),
  };
}

it('hands a practice over in four steps, and lists whoever needs manual work', async () => {
  const scene = await Scene.open();
  const { north, east, south, west } = scene;
  const owner = await scene.register('owner');
  await owner.carePeriods.setHomeTeam({ patient: owner.keys.id, team: north.team });
  const patients = { owner: { patient: owner.keys.id } };
  for (const name of ['rut', 'dead', 'twin', 'suspended', 'barring', 'elsewhere'])
    patients[name] = await scene.enrol(name);
  patients.stay = await scene.enrol('stay', { stay: true });
  const { rut, dead, twin, suspended, barring, elsewhere, stay } = patients;
  const namesake = await scene.enrol('twin', { profile: twin.profile }, east);
  await scene.write(north.doctor, rut.patient, 'Penicillin');
  await scene.close(north.doctor, north.admin, dead.patient, DEATH);
  await north.admin.people.suspend(suspended.patient);
  await north.doctor.carePeriods.bar(barring.patient, east.team);
  await north.doctor.carePeriods.setHomeTeam({ ...elsewhere, team: south.team });
  await expect(run(handOver, north.doctor)).rejects.toThrow('first name the successor');
  await scene.nameSuccessor();
  await refused('no-hand-over-step', west.admin.teams.handOver(north.team));

  expect((await step(north.admin, patients)).waiting).toMatchObject({ rut: 'not-handed-over' });
  const manual = { barring: 'successor-barred', stay: 'temporary-care' };
  const handed = ['dead', 'owner', 'rut', 'suspended', 'twin'];
  expect(await step(north.doctor, patients)).toEqual({
    code: 3,
    step: 'hand-over',
    done: handed,
    waiting: {},
    manual,
  });
  expect(await step(north.partner, patients)).toMatchObject({ done: [], manual });
  await north.doctor.carePeriods.end(stay.patient, north.team);
  await north.doctor.carePeriods.setHomeTeam({ ...barring, team: south.team });
  expect(await run(handOver, north.doctor)).toEqual({
    code: 0,
    text: expect.stringContaining('Nothing is left'),
  });

  expect((await step(east.admin, patients)).waiting).toMatchObject({ rut: 'not-asked' });
  const stuck = { owner: 'has-account', suspended: 'suspended' };
  const moving = ['dead', 'rut', 'twin'];
  expect(await step(north.admin, patients)).toEqual({
    code: 3,
    step: 'ask',
    done: moving,
    waiting: {},
    manual: { ...stuck, stay: 'one-stay' },
  });
  scene.days(2);
  // A second run must not start the three days again.
  expect((await step(north.second, patients)).done).toEqual([]);
  expect((await run(handOver, east.admin)).text).toMatch(
    /three days: 3 patients\. Run this again from 20.* UTC/,
  );

  await owner.people.move({ home: east.id });
  scene.days(1);
  const { text } = await run(handOver, east.admin);
  expect(text).toContain('Received 3 patients');
  expect(text).toContain(`${toHex(twin.patient)}  matches ${toHex(namesake.patient)}`);
  expect(await step(east.second, patients)).toMatchObject({
    done: [],
    manual: { owner: 'identity-check', suspended: 'suspended' },
  });
  expect(await step(east.doctor, patients)).toMatchObject({
    step: 'fill',
    done: expect.arrayContaining(moving),
  });

  await scene.northLeaves();
  expect(await scene.findByName(rut)).toEqual([rut.patient]);
  await west.doctor.carePeriods.admit({ card: await scene.replaceCard(rut.patient, east), team: west.team });
  expect(await scene.read(west.doctor, rut.patient)).toEqual(['Penicillin']);
});

it('resumes after a lost connection, and lets another member ask once the institution has left', async () => {
  const scene = await Scene.open(6);
  const { network, north, east, west } = scene;
  const patients = {};
  for (const name of ['rut', 'ulf', 'dead']) patients[name] = await scene.enrol(name);
  const { rut, ulf, dead } = patients;
  await scene.close(north.doctor, north.admin, dead.patient, DEATH);
  const { team: empty } = await east.admin.teams.propose({ name: 'Empty', leads: [east.doctor.keys.id] });
  await approvePending(east.second);
  await scene.nameSuccessor(empty);
  expect((await step(north.doctor, patients)).manual).toEqual({
    rut: 'failed',
    ulf: 'failed',
    dead: 'needs-vote',
  });
  await scene.nameSuccessor();
  const fetch = network.fetchOf(0);
  const untilFirstHandover = async (...request) => {
    if ((await east.doctor.carePeriods.patients(east.team)).length > 0) throw new TypeError('offline');
    return await fetch(...request);
  };
  await refused(
    'unreachable',
    network.clientOver(north.doctor.keys, untilFirstHandover).teams.handOver(north.team),
  );
  expect((await step(north.doctor, patients)).manual).toEqual({ dead: 'needs-vote' });
  expect(await east.doctor.carePeriods.patients(east.team)).toHaveLength(2);
  await refused('moves-need-vote', run(handOver, north.admin));
  const request = { patient: toHex(rut.patient), home: toHex(east.id) };
  await expect(run(runMoveRequest, north.admin, request)).rejects.toThrow('vote for version 7');

  await scene.vote();
  await expect(run(runMoveRequest, north.admin, { ...request, home: toHex(west.id) })).rejects.toThrow(
    'home team must be at',
  );
  expect((await run(runMoveRequest, north.admin, request)).text).toContain('write to them');
  await scene.northLeaves();
  expect(await step(west.admin, patients)).toMatchObject({
    done: ['ulf'],
    manual: { ulf: 'details-needed', dead: 'left-behind' },
  });
  expect(await step(east.admin, patients)).toMatchObject({
    done: ['rut'],
    manual: { ulf: 'details-needed' },
  });
  const person = toHex(ulf.patient);
  await expect(run(runMoveReceive, east.admin, { person })).rejects.toThrow('--birth-date from the chart');
  const { family, given, birthDate } = ulf.profile;
  await run(runMoveReceive, east.admin, { person, family, given, 'birth-date': birthDate });
  for (const one of [rut, ulf]) expect(await scene.findByName(one)).toEqual([one.patient]);
});

it('asks before giving keys away, and reports whatever a receipt could not settle', async () => {
  const scene = await Scene.open();
  const { north, east, south } = scene;
  const patients = {};
  for (const name of ['twin', 'a', 'b', 'c', 'merged', 'retried']) patients[name] = await scene.enrol(name);
  const { twin, merged, retried } = patients;
  const namesake = await scene.enrol('twin', { profile: twin.profile }, south);
  await scene.enrol('retried', { profile: retried.profile }, south);
  const duplicate = await scene.enrol('merged', { profile: merged.profile }, east);
  await scene.nameSuccessor();

  const declined = await run(handOver, north.doctor, {}, async () => '');
  expect(declined).toMatchObject({ code: 1, text: expect.stringMatching(/"Team 0" to "Team 1" at \w/) });
  expect(await north.doctor.carePeriods.patients(north.team)).toHaveLength(6);
  expect((await run(handOver, north.doctor, {}, async () => 'y')).text).toContain('Handed over 6');
  await scene.close(east.doctor, east.admin, duplicate.patient, {
    reason: 'duplicate',
    survivor: merged.patient,
  });
  await north.admin.teams.handOver(north.team);
  scene.days(3);

  // Each refusal uses one of her six identity checks.
  const person = toHex(retried.patient);
  for (let i = 0; i < 6; i++)
    await expect(run(runMoveReceive, east.admin, { person })).rejects.toThrow('already registered');
  expect((await run(runMoveReceive, east.admin, { person, yes: true })).text).toMatch(
    /could not be searched.*nobody can find.*registered here/s,
  );

  // The run is interrupted after the first four receipts, and no later run would know the namesake.
  const interrupted = { ...east.admin, teams: { ...east.admin.teams } };
  const stop = new AbortController();
  interrupted.teams.handOver = (team, options) =>
    east.admin.teams.handOver(team, { ...options, onProgress: ({ done }) => done > 0 && stop.abort() });
  let text = '';
  const io = { err: (part) => void (text += part), signal: stop.signal };
  await expect(handOver(interrupted, { options: new Options({}, tmpdir()), io })).rejects.toMatchObject({
    code: 'aborted',
  });
  expect(text).toContain(`${toHex(twin.patient)}  matches ${toHex(namesake.patient)}`);

  expect(await step(east.admin, patients)).toMatchObject({
    code: 3,
    done: ['merged'],
    manual: { retried: 'not-findable' },
  });
});

it('lists a duplicate that moved while closed as not findable, once it is reopened', async () => {
  const scene = await Scene.open();
  const { north, east } = scene;
  const [{ patient }, { patient: survivor }] = [await scene.enrol('ines'), await scene.enrol('rut')];
  await scene.close(north.doctor, north.admin, patient, { reason: 'duplicate', survivor });
  await scene.nameSuccessor();
  for (const client of [north.doctor, north.admin]) await client.teams.handOver(north.team);
  scene.days(3);
  await east.admin.teams.handOver(north.team);
  expect(await east.admin.identities.untagged()).toEqual([]);
  await scene.close(east.doctor, east.admin, patient, null);
  expect(await east.admin.identities.untagged()).toEqual([patient]);
});

it('finishes a handover within one institution, and forgets no patient of one stay', async () => {
  const scene = await Scene.open();
  const { network, north } = scene;
  const patients = { rut: await scene.enrol('rut'), stay: await scene.enrol('stay', { stay: true }) };
  await scene.close(north.doctor, north.admin, patients.stay.patient, DEATH);
  await north.doctor.carePeriods.end(patients.stay.patient, north.team, { allowKeyLoss: true });
  expect(await countLeftBehind(north.admin, north.id, {})).toMatchObject({ closedRecords: 1 });

  await scene.nameSuccessor(await createTeam(network, 'Next', 0, [north.doctor, north.partner]));
  expect(await step(north.doctor, patients)).toMatchObject({ step: 'hand-over', done: ['rut'] });
  expect(await step(north.admin, patients)).toMatchObject({ done: [], manual: { stay: 'one-stay' } });
  expect(await step(north.doctor, patients)).toMatchObject({ step: 'fill', code: 0 });
});

it("waits although the receiver's clock is ahead, and receives patients whose date of birth is unknown", async () => {
  const scene = await Scene.open();
  const { network, north, east } = scene;
  const patients = { rut: await scene.enrol('rut') };
  for (const given of ['sent', 'typed']) {
    const profile = { given, family: 'Unknown' };
    patients[given] = await north.doctor.cards.enrol({ profile, team: north.team, emergency: false });
  }
  const { rut, typed } = patients;
  await scene.nameSuccessor();
  await north.doctor.teams.handOver(north.team);
  await north.admin.teams.handOver(north.team);
  await north.admin.submit('person.move', { patient: typed.patient, home: east.id, profile: null });
  scene.days(2.99);

  const now = () => network.timeMs + HOUR_MS;
  const early = network.client(east.admin.keys, { node: 1, now });
  const { waiting } = await early.teams.handOver(north.team);
  // --wait must not try again before the ledger agrees.
  expect(waiting.map(({ reason, untilMs }) => [reason, untilMs > now()])).toEqual([
    ['not-due', true],
    ['not-due', true],
  ]);
  await refused('move-not-due', early.people.accept(rut.patient));

  scene.days(0.01);
  const { done, manual } = await step(east.admin, patients);
  expect([done, manual]).toEqual([['rut', 'sent'], { sent: 'not-findable', typed: 'details-needed' }]);
  const names = { family: 'Unknown', given: 'Nils' };
  const { text } = await run(runMoveReceive, east.admin, { person: toHex(typed.patient), ...names });
  expect(text).toMatch(/nobody can find.*registered here/s);
  const profile = await east.second.profiles.of(await east.second.people.find(typed.patient));
  expect(profile).toMatchObject({ ...names, birthDate: '' });
});
