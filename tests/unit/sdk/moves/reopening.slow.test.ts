/** Each record is closed under version 6. After the vote, whoever still has keys can undo that, and nobody else can. */
import { expect, it } from 'vitest';
import { DEATH, refused, Scene } from './scene.ts';

it('lets only the patient or a guardian with her keys reopen a record, with her own administrator', async () => {
  const scene = await Scene.open(6);
  const { north, east, south } = scene;
  const mother = await scene.register('mother');
  const nephew = await scene.register('nephew');
  const stranger = await scene.register('stranger');
  const ada = await scene.declaredDead('ada');
  const bo = await scene.declaredDead('bo', ({ keys }) => scene.appoint(keys.id, nephew));
  const child = await scene.declaredDead('child', async ({ keys, guardians, care }) => {
    await scene.appoint(keys.id, mother);
    await guardians.accept(mother.keys.id);
    await care.giveKeys(keys.id, mother.keys.id);
  });
  await refused(
    'role-not-allowed',
    ada.client.submit('person.close', { patient: ada.patient, closure: null }),
  );
  await scene.vote();
  scene.days(8);

  await scene.close(north.admin, north.second, ada.patient, null);
  expect(scene.closureOf(ada.patient)).toBe('death');
  scene.days(8);
  const send = (client, patient, closure = null) => client.submit('person.close', { patient, closure });
  for (const client of [east.doctor, stranger]) await refused('not-permitted', send(client, ada.patient));
  await refused('not-permitted', send(nephew, bo.patient));
  const recovered = await scene.recover(bo.patient, 'recovered');
  await refused('not-permitted', send(recovered, bo.patient));
  await recovered.recoveries.startAnew();
  await refused('not-permitted', send(recovered, bo.patient));
  for (const closure of [DEATH, { reason: 'duplicate', survivor: mother.keys.id }, null])
    await refused('not-permitted', send(stranger, stranger.keys.id, closure));

  await ada.client.cards.close(ada.patient, null);
  await refused('not-permitted', south.admin.cards.close(ada.patient, null));
  expect(scene.closureOf(ada.patient)).toBe('death');
  await north.admin.cards.close(ada.patient, null);
  await refused('card-blocked', south.doctor.carePeriods.admit({ card: ada.card, team: south.team }));
  for (const client of [east.doctor, north.admin])
    await refused('compartment-locked', scene.read(client, ada.patient));
  await ada.client.carePeriods.open({ patient: ada.patient, team: north.team });
  expect(await scene.read(north.doctor, ada.patient)).toEqual(['Late result', 'Penicillin']);

  await scene.close(mother, north.admin, child.patient, null);
  expect(scene.closureOf(child.patient)).toBe('open');
});

it('gives the survivor of a false merge no power over the other record, and marks its copies', async () => {
  const scene = await Scene.open(6);
  const { network, north, east } = scene;
  const ada = await scene.register('ada');
  const eva = await scene.register('eva');
  const [patient, survivor] = [ada.keys.id, eva.keys.id];
  await scene.write(ada, patient, 'Penicillin');
  await scene.write(eva, survivor, 'Latex');
  for (const one of [ada, eva]) await one.carePeriods.open({ patient: one.keys.id, team: east.team });
  await scene.close(east.doctor, north.admin, patient, { reason: 'duplicate', survivor });
  await east.doctor.cards.merge(patient);
  await east.doctor.carePeriods.end(patient, east.team);
  await scene.vote();
  await eva.erasure.request(survivor, 'person');

  await refused('not-permitted', eva.submit('person.close', { patient, closure: null }));
  await scene.close(ada, north.admin, patient, null);
  scene.days(8);
  await refused('not-permitted', eva.submit('person.erase', { patient }));
  const { entries } = await network
    .client(east.doctor.keys)
    .chart({ patient: survivor })
    .search({ type: 'AllergyIntolerance' });
  const marked = entries.filter(({ mayBeOtherPatient }) => mayBeOtherPatient);
  expect(marked.map(({ resource }) => resource.code.text)).toEqual(['Penicillin']);
});

it("wakes a duplicate's dormant team only with another institution, and for that record alone", async () => {
  const scene = await Scene.open(6);
  const { north, east, south } = scene;
  const siv = await scene.enrol('Siv', { stay: true });
  const twin = await scene.enrol('Sol', { stay: true });
  const { patient } = siv;
  await scene.write(north.doctor, patient, 'Latex');
  for (const one of [siv, twin]) await north.doctor.carePeriods.end(one.patient, north.team);
  scene.days(2);
  for (const { card } of [siv, twin]) await east.doctor.carePeriods.admit({ card, team: east.team });
  await scene.write(east.doctor, patient, 'Second stay');
  await scene.close(east.doctor, north.admin, patient, { reason: 'duplicate', survivor: twin.patient });
  scene.days(93);
  await refused('closed-needs-vote', north.doctor.cards.wake(patient));
  await scene.vote();

  await north.doctor.cards.wake(patient);
  await refused('not-permitted', north.admin.carePeriods.extend(patient, north.team));
  await refused('compartment-locked', scene.read(north.doctor, patient));
  await refused('not-in-care', east.doctor.carePeriods.extend(patient, east.team));
  await south.admin.carePeriods.extend(patient, north.team);
  expect(await scene.read(north.doctor, patient)).toEqual(['Latex', 'Second stay']);
  await refused('compartment-locked', scene.read(north.doctor, twin.patient));
  await refused('record-closed', north.doctor.carePeriods.open({ patient, team: south.team }));
});

it("hands a closed record to its home team's successor, and to nobody else", async () => {
  const scene = await Scene.open(6);
  const { north, east, south } = scene;
  const { patient, card } = await scene.enrol('Per');
  await scene.write(north.doctor, patient, 'Nuts');
  await south.doctor.carePeriods.admit({ card, team: south.team });
  await scene.close(north.doctor, north.admin, patient, DEATH);
  await scene.nameSuccessor();
  await refused('closed-needs-vote', north.doctor.carePeriods.setHomeTeam({ patient, team: east.team }));
  // No vote would allow this one.
  await refused('record-closed', north.doctor.carePeriods.setHomeTeam({ patient, team: south.team }));
  await scene.vote();

  await refused('record-closed', north.doctor.carePeriods.setHomeTeam({ patient, team: south.team }));
  await refused('record-closed', north.doctor.carePeriods.open({ patient, team: east.team }));
  await refused('not-permitted', south.doctor.carePeriods.setHomeTeam({ patient, team: east.team }));
  const terms = { team: east.team, scope: 'full', untilMs: null, consent: null, kitSerial: 0, locked: [] };
  await refused('not-permitted', east.doctor.submit('care.open', { patient, ...terms }));
  await north.doctor.carePeriods.setHomeTeam({ patient, team: east.team });
  await refused('compartment-locked', scene.read(north.doctor, patient));

  await north.admin.people.move({ patient, home: east.id });
  scene.days(3);
  await east.admin.people.accept(patient);
  await scene.northLeaves();
  expect(await scene.read(east.doctor, patient)).toEqual(['Nuts']);
  await scene.close(east.doctor, east.admin, patient, null);
  expect(scene.closureOf(patient)).toBe('open');
});
