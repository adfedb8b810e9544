/** Administrators move a patient who has only a card, and nobody takes her over that way. */
import { expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { countLeftBehind } from '../../../../cli/commands/member/left-behind.ts';
import { getMove } from '../../../../dashboard/app/worker/administrator/moves.ts';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { refusalResponse } from '../support/fake-responses.ts';
import { DEATH, identityOf, refused, Scene } from './scene.ts';

const ask = (by, { patient }, to) => by.admin.people.move({ patient, home: to.id });
const obstacle = async (by, { patient }) => (await by.admin.people.moveOptions(patient)).obstacle;

it('moves her only to the institution of her home team, at the request of her own', async () => {
  const scene = await Scene.open();
  const { north, east, south, west } = scene;
  const owner = { patient: (await scene.register('owner')).keys.id };
  const rut = await scene.enrol('Rut');
  const stay = await scene.enrol('Siv', { stay: true });
  const changed = await scene.enrol('Eva');
  const claimer = await scene.enrol('Ida');
  await scene.write(north.doctor, rut.patient, 'Penicillin');
  await scene.nameSuccessor();

  // South has copies of two cards.
  for (const { card } of [rut, stay]) await south.doctor.carePeriods.admit({ card, team: south.team });
  await south.doctor.carePeriods.setHomeTeam({ ...stay, team: south.team });
  for (const one of [rut, stay]) await refused('other-institution', ask(south, one, south));
  for (const to of [south, east]) await refused('home-team-needed', ask(north, rut, to));
  await refused('not-permitted', ask(north, owner, east));
  expect([await obstacle(south, rut), await obstacle(north, rut), await obstacle(north, owner)]).toEqual([
    'other-institution',
    'no-team',
    'has-account',
  ]);

  for (const one of [rut, changed, claimer]) {
    await north.doctor.carePeriods.setHomeTeam({ patient: one.patient, team: east.team });
    expect(await north.admin.people.moveOptions(one.patient)).toMatchObject({
      obstacle: null,
      destinations: [east.id],
    });
    await ask(north, one, east);
  }
  await refused('window-open', east.admin.people.receive(rut.patient));
  // She has six identity checks in all, and an early attempt uses none.
  for (let i = 0; i < 7; i++) await refused('move-not-due', east.admin.people.accept(rut.patient));
  await east.doctor.carePeriods.setHomeTeam({ ...changed, team: west.team });
  await scene.recover(claimer.patient, 'Ida', (subject) =>
    east.doctor.cards.consent({ ...claimer, subject }),
  );
  await refused('home-team-needed', east.admin.people.receive(changed.patient));
  await refused('move-unknown', east.admin.people.receive(claimer.patient));

  expect(await east.admin.people.accept(rut.patient)).toMatchObject({ matches: [], isFindable: true });
  const profile = await east.second.profiles.of(await east.second.people.find(rut.patient));
  expect(profile).toMatchObject({ ...rut.profile, number: '' });
  await refused('compartment-locked', scene.read(east.admin, rut.patient));

  await scene.northLeaves();
  expect(await scene.findByName(rut)).toEqual([rut.patient]);
  const { unchecked } = await west.doctor.identities.find(identityOf(stay.profile), { emergency: true });
  expect(unchecked).toEqual([{ institution: north.id, code: 'left' }]);
  await west.doctor.carePeriods.admit({ card: rut.card, team: west.team });
  expect(await scene.read(west.doctor, rut.patient)).toEqual(['Penicillin']);
  await refused('other-institution', ask(west, rut, south));
  await refused('own-case', ask(south, stay, south));

  // The accepted risk in docs/security/CARE.md: with a second member, the copied card is now enough.
  await south.doctor.carePeriods.setHomeTeam({ ...stay, team: south.team });
  await ask(west, stay, south);
  await south.admin.people.receive(stay.patient);
});

it("does not count the receiver's own consents to a claim or a guardian, and lists them as awaited", async () => {
  const scene = await Scene.open(6);
  const { network, north, east, west } = scene;
  const clerk = await scene.register('clerk', 1);
  const early = await scene.enrol('early');
  const late = await scene.enrol('late');
  const consent = async ({ admin }, { patient, profile }) => {
    for (const subject of [network.person(profile.given).sign.publicKey, clerk.keys.id])
      await admin.cards.consent({ patient, subject });
  };
  await scene.nameSuccessor();
  for (const { patient } of [early, late])
    await north.doctor.carePeriods.setHomeTeam({ patient, team: east.team });
  await consent(east, early);
  expect(await obstacle(north, early)).toBe('needs-vote');
  await refused('moves-need-vote', ask(north, early, east));
  await scene.vote();
  await consent(east, late);

  for (const one of [early, late]) {
    const { patient, profile } = one;
    const awaited = async () => (await east.admin.cards.awaitedConsents(patient)).map(({ kind }) => kind);
    await ask(north, one, east);
    scene.days(3);
    await east.admin.people.accept(patient);
    await refused('consent-needed', scene.recover(patient, profile.given, undefined, east));
    await refused('consent-needed', scene.appoint(patient, clerk, east));
    expect(await awaited()).toEqual(['claim', 'guardian']);
    await consent(west, one);
    expect(await awaited()).toEqual([]);
    await east.second.guardians.confirm(patient, clerk.keys.id);
    await east.second.recoveries.finish(patient);
  }
});

it('lets two members rescue a patient who was left behind, once a team has his whole record', async () => {
  const scene = await Scene.open();
  const { north, east, south, west } = scene;
  const ulf = await scene.enrol('Ulf');
  const { patient, card, profile } = ulf;
  await scene.write(north.doctor, patient, 'Penicillin');
  await scene.northLeaves();

  const request = { patient, reason: 'ETREAT', text: 'Unconscious on arrival', lifetimeMs: 3_600_000 };
  await south.admin.emergencies.countersign((await south.doctor.emergencies.request(request)).emergency);
  await south.doctor.carePeriods.open({ patient, team: south.team, scope: 'summary' });
  await refused('home-team-needed', ask(west, ulf, south));
  await east.doctor.carePeriods.admit({ card, team: east.team });
  await refused('not-permitted', east.doctor.carePeriods.setHomeTeam({ patient, card, team: east.team }));
  await refused('own-case', ask(east, ulf, east));
  expect(await obstacle(east, ulf)).toBe('own-case');

  await ask(west, ulf, east);
  await refused('move-details-needed', east.admin.people.accept(patient));
  await east.admin.people.accept(patient, { profile });
  expect(await scene.findByName(ulf)).toEqual([patient]);
  expect(await east.second.profiles.of(await east.second.people.find(patient))).toMatchObject(profile);

  await refused('consent-needed', east.doctor.carePeriods.setHomeTeam({ patient, team: east.team }));
  await east.doctor.carePeriods.setHomeTeam({ patient, card, team: east.team });
  await west.doctor.carePeriods.admit({ card: await scene.replaceCard(patient, east), team: west.team });
  expect(await scene.read(west.doctor, patient)).toEqual(['Penicillin']);
});

it('receives a patient only at her destination, after three days by the ledger, and with an identity check', async () => {
  const scene = await Scene.open();
  const { network, north, east, west } = scene;
  const profile = { given: 'Ada', family: 'Berg', birthDate: '1950-03-02' };
  const { keys, people } = await scene.register('ada', 0, profile);
  const onCheck = vi.fn();
  const onSubmit = vi.fn();
  const wire = async (url, init) => {
    if (url.endsWith('/transactions')) await onSubmit();
    return (url.endsWith('/identity/evaluations') && onCheck()) || (await network.fetchOf(1)(url, init));
  };
  const receiver = network.clientOver(east.admin.keys, wire, 1, { members: 'trust-node' });
  const accept = (admin = receiver) => admin.people.accept(keys.id, { profile });
  await refused('not-found', north.admin.people.moveOptions(north.doctor.keys.id));
  await people.move({ home: east.id });
  await refused('not-found', accept(west.admin));
  await refused('move-not-due', accept());
  scene.days(2.99);
  await refused(
    'move-not-due',
    accept(network.client(east.admin.keys, { node: 1, now: () => network.timeMs + HOUR_MS })),
  );
  scene.days(0.01);
  await north.admin.people.suspend(keys.id);
  await refused('move-stopped', accept());
  expect(onCheck).not.toHaveBeenCalled();

  await north.admin.people.reinstate(keys.id);
  onCheck.mockReturnValueOnce(refusalResponse(403, 'forbidden'));
  await expect(accept()).rejects.toMatchObject({ api: { code: 'forbidden' } });
  onSubmit.mockImplementationOnce(() => north.admin.people.suspend(keys.id));
  await refused('person-not-active', accept());
  await north.admin.people.reinstate(keys.id);
  expect(await accept()).toMatchObject({ isFindable: true });
});

it("ends a thief's request when the account is recovered", async () => {
  const scene = await Scene.open();
  const { north, south } = scene;
  const { keys, people } = await scene.register('ada');
  await people.move({ home: south.id });
  await north.admin.people.suspend(keys.id);
  await scene.recover(keys.id, 'ada again');
  await north.admin.people.reinstate(keys.id);
  expect(await south.admin.people.moving(south.id)).toEqual([]);
  await refused('move-unknown', south.admin.people.receive(keys.id));
});

it('counts a ward as unable to move unless a guardian has her keys, and lets members move her instead', async () => {
  const scene = await Scene.open();
  const { north, east, west } = scene;
  const [mother, nephew] = [await scene.register('mother', 1), await scene.register('nephew', 1)];
  const [child, aunt] = [await scene.enrol('child'), await scene.enrol('aunt')];
  for (const [{ patient, card }, guardian] of [
    [child, mother],
    [aunt, nephew],
  ]) {
    await north.doctor.cards.consent({ patient, card, subject: guardian.keys.id });
    await scene.appoint(patient, guardian);
  }
  scene.days(8);
  await north.doctor.care.giveKeys(child.patient, mother.keys.id);
  expect(await countLeftBehind(west.admin, north.id, {})).toEqual({ patients: 2, unableToMove: 1 });

  await scene.northLeaves();
  const { patient, card, profile } = aunt;
  await mother.people.move({ patient: child.patient, home: east.id });
  await refused('not-a-reader', nephew.people.move({ patient, home: east.id }));
  await east.doctor.carePeriods.admit({ card, team: east.team });
  await ask(west, aunt, east);
  expect(await east.admin.people.accept(patient, { profile })).toMatchObject({ isFindable: true });
});

it('never restores details that were corrected while the move waited', async () => {
  const scene = await Scene.open();
  const { network, north, east } = scene;
  const [rut, eva] = [await scene.enrol('Rut'), await scene.enrol('Eva')];
  await scene.nameSuccessor();
  const corrected = ({ profile }) => ({ ...profile, birthDate: '1950-02-03' });
  for (const one of [rut, eva]) {
    await north.doctor.carePeriods.setHomeTeam({ patient: one.patient, team: east.team });
    await ask(north, one, east);
    await refused('move-waiting', north.admin.people.correct(one.patient, corrected(one)));
  }
  // A correction before the newest request is in that request.
  await ask(north, eva, north);
  await north.admin.people.correct(eva.patient, corrected(eva));
  await ask(north, eva, east);
  const old = await releasedClientOf('0.8.0', network, north.admin.keys);
  await old.people.correct(rut.patient, corrected(rut));
  for (let i = 0; i < 10; i++) await scene.read(east.doctor, rut.patient);

  network.timeMs += 3 * DAY_MS;
  await east.admin.people.accept(eva.patient);
  const page = await getMove(fakeWorkerContext(east.admin, 'administrator'), { id: toHex(rut.patient) });
  expect(page.profile).toBeNull();
  await refused('move-details-needed', east.admin.people.receive(rut.patient));
  await refused('move-details-needed', east.admin.people.accept(rut.patient));
  await east.admin.people.accept(rut.patient, { profile: corrected(rut) });
  for (const one of [rut, eva])
    expect(await scene.findByName({ profile: corrected(one) })).toEqual([one.patient]);
});

it("counts other members' patients whose keys a leaving member's team has", async () => {
  const scene = await Scene.open();
  const { north, east } = scene;
  await scene.enrol('Rut');
  const eva = await scene.enrol('Eva');
  await scene.close(north.doctor, north.admin, eva.patient, DEATH);
  await scene.nameSuccessor();
  await north.doctor.teams.handOver(north.team);
  expect(await countLeftBehind(north.admin, east.id, {})).toMatchObject({ closedRecords: 1, inHomeCare: 1 });
});
