/** What rules version 8 prevents, and what it costs honest people, through the SDK. */
import { beforeAll, describe, expect, it } from 'vitest';
import { readCare, readKitSerial } from '#consensus/ledger';
import { releasedClientOf } from '../../support/released-programs.ts';
import { DEATH, refused, Scene } from './moves/scene.ts';
import { MemoryArchive, nameArchive } from './support/archive.ts';
import { registerAndApprove } from './support/clinic.ts';
import { approvePending, createTeam, DAY_MS } from './support/region.ts';
import { Sensor } from './support/sensor.ts';

let s: Scene;
beforeAll(async () => {
  s = await Scene.open();
});

const get = (key) => s.network.state.get(key);
const allergies = (count: number) => ({
  resourceType: 'Bundle',
  type: 'collection',
  entry: Array.from({ length: count }, (_, i) => ({
    resource: { resourceType: 'AllergyIntolerance', code: { text: `Allergen ${i}` } },
  })),
});
const entriesOf = async (client) => (await client.chart().search({ type: 'AllergyIntolerance' })).entries;
const kindsOf = (copies) => copies.map(({ kind }) => kind);
const thisMonth = (): string => new Date(s.network.timeMs).toISOString().slice(0, 7);
const homeTeamOf = (patient) => readCare(get, patient).periods.find(({ untilMs }) => untilMs === null)?.team;

async function patientOf(name: string, doctor = s.north.doctor) {
  const self = await s.register(name);
  await s.north.admin.care.assign(self.keys.id, doctor.keys.id);
  await self.care.acceptAssignment(doctor.keys.id);
  return { self, patient: self.keys.id, doctor };
}

describe('a thief with her passphrase', () => {
  it('erases none of her doctor’s entries, even after correcting them, and a suspension holds his request', async () => {
    const { self: thief, patient, doctor } = await patientOf('ann');
    await doctor.chart({ patient }).import(allergies(3));
    const [first, ...others] = await entriesOf(thief);
    await thief.chart().update(first, { ...first.resource, code: { text: 'x' } });
    s.days(8);
    for (const { id } of [first, ...others])
      await refused('erasure-not-requested', thief.submit('record.erase', { patient, records: [id] }));
    await refused('duplicates-waiting', thief.erasure.erasePerson(patient));
    expect(await doctor.erasure.requests(patient)).toMatchObject([{ by: patient, records: null }]);
    await s.north.admin.people.suspend(patient);
    s.days(8);
    await expect(thief.erasure.erasePerson(patient)).rejects.toMatchObject({ code: expect.any(String) });
    expect(await s.read(doctor, patient)).toEqual(['Allergen 0', 'Allergen 1', 'Allergen 2', 'x']);
    await thief.erasure.cancel(patient);
  });

  it('locks her out only until a recovery, after which her old code opens everything', async () => {
    const { self, patient, doctor } = await patientOf('eva');
    await s.write(doctor, patient, 'Latex');
    await self.care.endAssignment(patient, doctor.keys.id);
    const { keys } = await s.network.client(self.keys).rotation.rotate(s.network.person('thief'));
    await refused('duplicates-waiting', s.network.client(keys).erasure.erasePerson(patient));
    await s.north.admin.people.suspend(patient);
    const back = await s.recover(patient, 'eva again');
    await s.north.admin.people.reinstate(patient);
    await back.recoveries.regainWith(self.keys.root, { startAnew: true });
    expect(await s.read(back, patient)).toEqual(['Latex']);
    // His request is a week old by now, but it is not hers to complete by mistake.
    await refused('erasure-not-requested', back.submit('person.erase', { patient }));
  });
});

describe('an honest patient', () => {
  it('undoes a large import and erases her wearable’s records at once, however old they are', async () => {
    const { self, patient, doctor } = await patientOf('ida');
    const [chart, sensor] = [self.chart(), new Sensor(s.network, self)];
    await chart.import(allergies(40));
    await sensor.enrol([thisMonth()]);
    const readings = await sensor.write(
      [0, 1].map((i) => sensor.segment('8867-4', s.network.timeMs - i * 60_000, [70])),
    );
    s.days(8);
    expect(await chart.undoImport()).toMatchObject({ erased: 40 });
    await self.erasure.erase(
      patient,
      readings.map(({ recordId }) => recordId),
    );
    expect([await s.read(doctor, patient), await self.erasure.requests(patient)]).toEqual([[], []]);
  });

  it('erases her own entry at once, and her doctor’s entry and summary a week later', async () => {
    const { self, patient, doctor } = await patientOf('una');
    await self.emergencies.allow(patient);
    const [own, theirs] = [await s.write(self, patient, 'Her own'), await s.write(doctor, patient, 'Latex')];
    const first = await self.chart().erase(own);
    expect([kindsOf(first.erased).at(-1), kindsOf(first.waiting)]).toEqual(['version', ['summary']]);
    const second = await self.chart().erase(theirs);
    expect([second.erased, await s.read(doctor, patient)]).toEqual([[], ['Latex']]);
    s.days(7);
    for (const entry of [own, theirs])
      expect(await self.chart().erase(entry)).toMatchObject({ waiting: [], kept: [] });
    expect([await s.read(doctor, patient), await self.erasure.requests(patient)]).toEqual([[], []]);
  });

  it('undoes an import that her doctor’s summary quotes, and is told that the summary waits', async () => {
    const { self, patient, doctor } = await patientOf('liv');
    const chart = self.chart();
    await self.emergencies.allow(patient);
    await chart.import(allergies(1));
    await s.write(doctor, patient, 'Latex');
    const { erased, waitingUntilMs } = await chart.undoImport();
    expect([erased, Math.round((waitingUntilMs - s.network.timeMs) / DAY_MS)]).toEqual([1, 7]);
    s.days(7);
    await self.erasure.erase(patient, (await self.erasure.requests(patient))[0].records);
    const { hits } = await self.records.search({
      patient,
      categories: ['emergency'],
      months: ['all'],
      keywords: '*',
    });
    const texts = (await self.records.openAll(hits))
      .map(({ resource }) => Buffer.from(resource).toString())
      .join();
    expect(['Allergen', 'Latex'].filter((word) => texts.includes(word))).toEqual(['Latex']);
  });

  it('erases her account on the second call, whatever her doctor or a guardian without keys says', async () => {
    const { self, patient, doctor } = await patientOf('siv');
    const stranger = await s.register('stranger', 1);
    await s.appoint(patient, stranger);
    s.days(8);
    const { facts } = await self.erasure.erasePerson(patient).catch((error: unknown) => error);
    expect(facts.fromMs - s.network.timeMs).toBe(7 * DAY_MS);
    for (const other of [doctor, stranger]) await refused('not-permitted', other.erasure.cancel(patient));
    s.days(6);
    await expect(self.erasure.erasePerson(patient)).rejects.toMatchObject({ facts });
    s.days(1);
    await self.erasure.erasePerson(patient);
    expect(await s.north.admin.people.find(patient)).toMatchObject({ status: 'revoked' });
  });
});

it('lets administrators erase no dead patient through a recovery', async () => {
  const { self, patient, doctor } = await patientOf('dead');
  await s.write(self, patient, 'Latex');
  await s.close(doctor, s.north.admin, patient, DEATH);
  const taken = await s.recover(patient, 'not her');
  await refused('not-a-reader', taken.erasure.request(patient, 'person'));
});

describe('a patient who was enrolled for one stay', () => {
  async function discharged(name: string) {
    const enrolled = await s.enrol(name, { stay: true });
    await s.write(s.north.doctor, enrolled.patient, 'Latex');
    await s.north.doctor.carePeriods.end(enrolled.patient, s.north.team);
    return { patient: enrolled.patient, card: enrolled.card };
  }

  it('gets the home team that her institution approves, and a ward with a copied card loses access', async () => {
    const { north, east, south } = s;
    const { patient, card } = await discharged('Siv');
    for (const { doctor, team } of [south, east, east])
      expect(await doctor.carePeriods.setHomeTeam({ patient, card, team })).toMatchObject({
        awaitsApproval: true,
      });
    expect(await s.read(south.doctor, patient)).toEqual(['Latex']);
    await refused(
      'home-team-asks',
      south.doctor.carePeriods.setHomeTeam({ patient, card, team: s.west.team }),
    );
    await refused(
      'home-team-asks',
      south.doctor.referrals.send({ patient, card, team: s.west.team, scope: 'home' }),
    );
    const [practice, ward] = await north.admin.teams.pending(north.id);
    await refused('not-permitted', south.admin.teams.approve(ward));
    await north.admin.teams.approve(practice);
    await refused('not-permitted', north.admin.teams.approve(ward));
    await north.admin.cards.block(patient);
    s.days(93);
    await refused('compartment-locked', s.read(south.doctor, patient));
    expect([homeTeamOf(patient), await s.read(east.doctor, patient)]).toEqual([east.team, ['Latex']]);
  });

  it('loses nothing if nobody approves and her card is lost', async () => {
    const { north, east, south } = s;
    const { patient, card } = await discharged('Ulla');
    await east.doctor.carePeriods.setHomeTeam({ patient, card, team: east.team });
    s.days(93);
    await refused('compartment-locked', s.read(east.doctor, patient));
    await north.admin.cards.block(patient);
    for (const by of [north.doctor, south.admin])
      await by.submit('care.extend', { patient, team: north.team });
    expect(await s.read(north.doctor, patient)).toEqual(['Latex']);
  });
});

it('replaces the keys of lapsed cover, which administrators cannot revive by reappointing its namer', async () => {
  const { north, east, network } = s;
  const [ann, son] = [await s.register('mother'), await s.register('son', 1)];
  const patient = ann.keys.id;
  await s.write(ann, patient, 'Earlier');
  await s.appoint(patient, son);
  await ann.guardians.accept(son.keys.id);
  await son.guardians.cover({
    patient,
    doctors: [east.doctor.keys.id],
    untilMs: network.timeMs + 90 * DAY_MS,
  });
  expect(await s.read(east.doctor, patient)).toEqual(['Earlier']);
  await north.admin.guardians.end(patient, son.keys.id);
  await s.appoint(patient, son);
  s.days(8);
  const serial = readKitSerial(get, patient);
  await s.write(network.client(ann.keys), patient, 'Later');
  expect(await s.read(east.doctor, patient).catch(() => [])).toEqual([]);
  expect(readKitSerial(get, patient)).toBeGreaterThan(serial);
  const { lines } = await ann.audit.whoHasSeen(patient);
  expect(lines.filter(({ action }) => action === 'lapsed')).toMatchObject([{ subject: east.doctor.keys.id }]);
});

it('gives a lead’s archive only what his team can open, until the doctor whom he added accepts', async () => {
  const { network, north } = s;
  const solo = await registerAndApprove(network, 'solo', 'doctor', 0);
  const { self, patient } = await patientOf('private', solo);
  await nameArchive(network, north.team, north.team, north.doctor);
  await north.doctor.teams.addMembers(north.team, [solo.keys.id]);
  const [archive, ward] = [new MemoryArchive(north.team), await s.enrol('Ward')];
  const isKept = async (about, text, resourceType = 'AllergyIntolerance') => {
    await solo.chart({ patient: about }).create({ resourceType, code: { text } });
    await solo.archives.fill(about, north.team);
    await archive.collect(north.doctor);
    return archive.textOf(about).includes(text);
  };
  const hasArchive = async () =>
    !(await north.admin.archives.overview(north.id)).doctors.some(
      (id) => String(id) === String(solo.keys.id),
    );
  expect([await isKept(ward.patient, 'Latex'), await isKept(patient, 'Abacavir')]).toEqual([true, false]);
  await self.carePeriods.open({ patient, team: north.team, scope: 'summary' });
  expect([await isKept(patient, 'Iodine'), await isKept(patient, 'Termination', 'Procedure')]).toEqual([
    true,
    false,
  ]);
  await self.carePeriods.end(patient, north.team);

  expect([await solo.teams.invitations(), await hasArchive()]).toMatchObject([[{ id: north.team }], false]);
  await solo.teams.accept(north.team);
  expect([await solo.teams.invitations(), await hasArchive(), await isKept(patient, 'Nickel')]).toEqual([
    [],
    true,
    true,
  ]);
});

it('keeps a doctor’s entries in her own archive, although another lead has added her to a team with the summary', async () => {
  const { network, south } = s;
  const [lead, nurse] = [
    await registerAndApprove(network, 'pharmacist', 'doctor', 2),
    await registerAndApprove(network, 'assistant', 'staff', 2),
  ];
  const pharmacy = await createTeam(network, 'Pharmacy', 2, [lead, nurse]);
  await nameArchive(network, south.team, south.team, south.doctor);
  await nameArchive(network, pharmacy, pharmacy, lead);
  await lead.teams.addMembers(pharmacy, [south.doctor.keys.id]);
  const self = await s.register('dispensed', 2);
  const patient = self.keys.id;
  await south.admin.care.assign(patient, south.doctor.keys.id);
  await self.care.acceptAssignment(south.doctor.keys.id);
  await self.carePeriods.open({ patient, team: pharmacy, scope: 'summary' });
  await south.doctor.chart({ patient }).create({ resourceType: 'Procedure', code: { text: 'Biopsy' } });
  const [own, other] = [new MemoryArchive(south.team), new MemoryArchive(pharmacy)];
  await own.collect(south.doctor);
  await other.collect(lead);
  expect([own, other].map((archive) => archive.textOf(patient).includes('Biopsy'))).toEqual([true, false]);
});

// North leaves, so this is the last test on the shared scene.
it('lets no members take a departed member’s patient, and lets a suspended one move herself', async () => {
  const { north, east, south, west } = s;
  const profile = { given: 'Ida', family: 'Berg', birthDate: '1950-03-02' };
  const [active, ida] = [await s.register('active'), await s.register('suspended', 0, profile)];
  const [aunt, stay] = [await s.enrol('aunt'), await s.enrol('stay', { stay: true })];
  for (const { patient } of [aunt, stay]) await s.write(north.doctor, patient, 'Latex');
  await s.write(ida, ida.keys.id, 'Abacavir');
  await north.admin.people.suspend(ida.keys.id);
  await s.northLeaves();
  for (const { keys } of [active, ida])
    await refused('not-permitted', west.admin.people.move({ patient: keys.id, home: east.id }));

  await ida.people.move({ home: south.id });
  await south.admin.people.accept(ida.keys.id, { profile });
  expect(await south.admin.people.find(ida.keys.id)).toMatchObject({ status: 'suspended', home: south.id });
  await south.admin.people.reinstate(ida.keys.id);
  expect(await s.read(ida, ida.keys.id)).toEqual(['Abacavir']);

  for (const { card } of [aunt, stay]) await east.doctor.carePeriods.admit({ card, team: east.team });
  await west.admin.people.move({ patient: aunt.patient, home: east.id });
  await east.admin.people.accept(aunt.patient, { profile: aunt.profile });
  for (const { patient, card } of [aunt, stay])
    await east.doctor.carePeriods.setHomeTeam({ patient, card, team: east.team });
  s.days(93);
  for (const { patient } of [aunt, stay]) expect(await s.read(east.doctor, patient)).toEqual(['Latex']);
});

it('keeps what was pending at the vote, and stops no gateway or server of 0.10.0', async () => {
  s = await Scene.open(7);
  const { network, north, east } = s;
  const old = ({ keys }, node = 0) =>
    releasedClientOf('0.10.0', network, keys, { node, members: 'trust-node' });
  const { self, patient, doctor } = await patientOf('ann', north.partner);
  const [leaver, sensor] = [await s.register('leaver'), new Sensor(network, self)];
  await sensor.enrol([thisMonth()]);
  await nameArchive(network, north.team, north.team, north.doctor);
  await leaver.erasure.request(leaver.keys.id, 'person');
  const [early, late] = [await s.enrol('early', { stay: true }), await s.enrol('late', { stay: true })];
  await east.doctor.carePeriods.admit({ card: early.card, team: east.team });
  await east.doctor.carePeriods.setHomeTeam({ patient: early.patient, card: early.card, team: east.team });
  const [gateway, server] = [await old(sensor.client), await old(doctor)];
  await s.write(server, patient, 'Latex');
  await s.vote();

  await east.doctor.carePeriods.setHomeTeam({ patient: late.patient, card: late.card, team: east.team });
  expect(await (await old(north.admin)).teams.pending(north.id)).toEqual([]);
  await approvePending(north.admin);
  await doctor.teams.accept(north.team);
  await north.admin.submit('person.details', { patient, note: null, add: [patient], drop: [] });
  await north.admin.care.assign(patient, north.doctor.keys.id);
  await self.care.acceptAssignment(north.doctor.keys.id);
  await north.doctor.guardians.cover({
    patient,
    doctors: [east.doctor.keys.id],
    untilMs: network.timeMs + DAY_MS,
  });
  await self.submit('assignment.end', { patient, doctor: north.doctor.keys.id });

  await s.write(server, patient, 'Nickel');
  await gateway.records.upload({
    patient,
    records: [sensor.segment('8867-4', network.timeMs, Array(120).fill(190))],
  });
  await server.chart({ patient }).create({
    resourceType: 'Observation',
    status: 'final',
    code: { coding: [{ system: 'http://loinc.org', code: '2823-3' }] },
    effectiveDateTime: new Date(network.timeMs).toISOString(),
    valueQuantity: { value: 7.1, system: 'http://unitsofmeasure.org', code: 'mmol/L' },
  });
  expect((await network.client(doctor.keys).alerts.list({ patient })).alerts).toHaveLength(2);
  expect(await server.worklist.list()).toMatchObject({ complete: true });
  const { entries } = await (
    await old(east.doctor, 1)
  )
    .chart({ patient: late.patient })
    .search({ type: 'Patient' });
  expect([entries.length, homeTeamOf(early.patient), homeTeamOf(late.patient)]).toEqual([
    1,
    east.team,
    east.team,
  ]);
  const archive = new MemoryArchive(north.team);
  await archive.collect(north.doctor);
  expect(archive.textOf(patient)).toContain('Nickel');
  await refused('erasure-not-requested', self.submit('person.erase', { patient }));
  s.days(7);
  await leaver.erasure.erasePerson(leaver.keys.id);
});

it('seals an application to all of eighteen administrators', async () => {
  const { network, west } = s;
  const added = [];
  while (added.length < 16)
    added.push(await registerAndApprove(network, `office ${added.length}`, 'administrator', 3));
  const { keys } = await s.register('applicant', 3, { given: 'Ada', family: 'Berg' });
  expect(await added.at(-1).profiles.of(await west.admin.people.find(keys.id))).toMatchObject({
    family: 'Berg',
  });
});
