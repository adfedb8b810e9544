/** A surname, phone or address is changed once, and every copy follows. */
import { beforeAll, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { DETAIL_NOTES_MAX, STATE } from '#consensus/ledger';
import { appliedRequestOf, typedDetailsOf } from '#client/clinical';
import { ClientError, knownPatients, updateOwner } from '#client/sdk';
import { catchUpDetails } from '../../../../client/sdk/teamwork/details/catch-up.ts';
import { checkDischarge } from '../../../../client/sdk/teamwork/worklist/discharge.ts';
import { identityOf, refused, Scene } from '../moves/scene.ts';
import { registerAndApprove } from '../support/clinic.ts';
import { eraseAccount } from '../support/erasure.ts';
import { openHospital } from '../support/hospital.ts';
import { keyHolders } from '../support/region.ts';

let s: Scene;
let desk;
let wardDesk;

async function receptionist(scene: Scene, name: string, { doctor, team, node }) {
  const one = await registerAndApprove(scene.network, name, 'staff', node, { given: 'Rosa', family: name });
  await doctor.teams.addMembers(team, [one.keys.id], { job: 'receptionist' });
  return one;
}

beforeAll(async () => {
  s = await Scene.open();
  desk = await receptionist(s, 'desk', s.north);
  wardDesk = await receptionist(s, 'ward desk', s.east);
});

const fresh = ({ keys }) => s.network.client(keys);
const notesOf = (patient) => STATE.details.read((key) => s.network.state.get(key), patient)?.notes ?? [];

/** Her Patient resource as it is stored, by a reading that applies no request. */
async function stored(patient) {
  const { entries } = await fresh(s.north.doctor).chart({ patient }).search({ text: 'type:Patient' });
  return entries.find(({ resource }) => resource.resourceType === 'Patient').resource;
}

async function shown(patient, reader = s.north.partner) {
  const [{ resource }] = (await fresh(reader).chart({ patient }).search({ type: 'Patient' })).entries;
  return resource;
}

const surnames = ({ name }) => name.map(({ family }) => family);

/** The surnames that find her in a team's list. */
async function listed(patient, families, who = desk, { team } = s.north) {
  const found = [];
  for (const query of families) {
    const { entries } = await who.roster.list(team, { query });
    if (entries.some((one) => toHex(one.patient) === toHex(patient))) found.push(query);
  }
  return found;
}

/** The surnames that find her from another institution. */
async function found({ patient, profile }, families) {
  s.days(1);
  const finding = [];
  for (const family of families) {
    const people = await s.findByName({ profile: { ...profile, family } });
    if (people.some((one) => toHex(one) === toHex(patient))) finding.push(family);
  }
  return finding;
}

it('takes a desk’s change to the list, the search, the chart, the summary and the feeds', async () => {
  const maria = await s.enrol('Maria', {
    profile: { family: 'Holm', birthDate: '1961-04-12', contact: '555 0100' },
  });
  const { patient } = maria;
  const change = { family: 'Lind', phone: '555 0111', address: '2 Elm Street' };
  const names = ['Holm', 'Lind', 'Nord'];
  await s.write(s.north.doctor, patient, 'Penicillin');
  await desk.details.change(patient, change);
  expect(await desk.details.status(patient)).toMatchObject({ isWaiting: true, search: 'done' });
  expect(await found(maria, names)).toEqual(['Holm', 'Lind']);
  // Opening the chart before the request is applied must not put the old name back.
  expect(surnames(await stored(patient))).toEqual(['Holm']);
  expect(await listed(patient, names)).toEqual(['Holm', 'Lind']);

  const resource = await shown(patient);
  expect([typedDetailsOf(resource), surnames(resource)]).toEqual([change, ['Lind', 'Holm']]);
  expect(appliedRequestOf(resource, 'by')).toBe('Rosa desk');
  expect(await desk.roster.details(s.north.team, [patient])).toMatchObject([
    { family: 'Lind', former: 'Holm' },
  ]);
  expect(await s.north.admin.details.status(patient)).toMatchObject({
    isWaiting: false,
    current: { family: 'Lind', former: 'Holm', phone: '555 0111' },
  });
  expect(await fresh(s.north.doctor).details.sync(patient)).toBe(false);
  expect(notesOf(patient).map(({ by }) => by)).toEqual([desk.keys.id, s.north.partner.keys.id]);
  expect(await s.north.doctor.emergencies.summaryStatus(patient)).toBe('current');
  expect(keyHolders(s.network, patient).map((id) => toHex(id))).not.toContain(toHex(desk.keys.id));
  await expect(s.read(desk, patient)).rejects.toMatchObject({ code: 'no-access' });

  await using hospital = await openHospital(fresh(s.north.partner), patient, '71');
  const result = (family, n) =>
    hospital.send(
      'ORU^R01',
      `2027-01-0${n}T08:00:00`,
      `PID|1||71^^^EAST^MR||${family}^Maria||19610412`,
      `OBR|1||F${n}|2823-3^Potassium^LN|||2027010${n}0700`,
      'OBX|1|NM|2823-3^Potassium^LN||4.1|mmol/L|||||F',
    );
  await result('Holm', 1);
  await result('Lind', 2);
  await hospital.send('ADT^A08', '2027-01-04T08:00:00', 'PID|1||71^^^EAST^MR||Holm^Maria||19610412');
  expect(surnames(await shown(patient))).toEqual(['Lind', 'Holm']);
  await expect(result('Nord', 5)).rejects.toThrow('details-differ');
});

it('survives a discharge and a correction, and yields to a doctor’s later word', async () => {
  const { north, east } = s;
  const eva = await s.enrol('Eva', { profile: { family: 'Berg' } });
  const { patient, card, profile } = eva;
  await wardDesk.carePeriods.admit({ card, team: east.team });
  await wardDesk.details.change(patient, { family: 'Ek' });
  await wardDesk.carePeriods.end(patient, east.team);
  await refused('not-permitted', wardDesk.details.change(patient, { family: 'Nord' }));
  const scope = { watchers: [north.team], family: [] };
  expect(await catchUpDetails(fresh(north.doctor), scope, s.network.height, {})).toBe(true);
  expect([surnames(await stored(patient)), await listed(patient, ['Berg', 'Ek'])]).toEqual([
    ['Ek', 'Berg'],
    ['Berg', 'Ek'],
  ]);
  await north.admin.people.correct(patient, { ...profile, family: 'Ek' });
  expect(await found(eva, ['Berg', 'Ek'])).toEqual(['Berg', 'Ek']);

  await desk.details.change(patient, { phone: '555 0101' });
  await north.doctor.details.change(patient, { phone: '555 0102' });
  expect(typedDetailsOf(await shown(patient)).phone).toBe('555 0102');

  const [entry] = (await north.doctor.chart({ patient }).search({ type: 'Patient' })).entries;
  await desk.details.change(patient, { phone: '555 0103', address: '1 Mill Lane' });
  const telecom = [{ system: 'phone', value: '555 0104' }];
  await north.doctor.chart({ patient }).update(entry, { ...entry.resource, telecom });
  expect(typedDetailsOf(await shown(patient))).toEqual({
    family: 'Ek',
    phone: '555 0104',
    address: '1 Mill Lane',
  });
});

it('updates another team’s list from a nurse’s change, in a started client', async () => {
  const { patient, card } = await s.enrol('Ida', { profile: { family: 'Ros' } });
  await wardDesk.carePeriods.admit({ card, team: s.east.team });
  await s.north.doctor.chart({ patient }).setDetails({ family: 'Vik' });
  await desk.details.change(patient, { phone: '555 0105' });
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'], shouldAdvanceTime: true });
  const client = fresh(s.east.doctor);
  try {
    await client.start();
    await vi.advanceTimersByTimeAsync(10_000);
    await expect.poll(() => desk.details.status(patient)).toMatchObject({ isWaiting: false, search: 'done' });
    await expect.poll(() => listed(patient, ['Ros', 'Vik'], wardDesk, s.east)).toEqual(['Ros', 'Vik']);
  } finally {
    vi.useRealTimers();
    await client.stop();
  }
});

it('finds a surname that the patient typed only once staff confirm it, until she has it forgotten', async () => {
  const profile = { family: 'Dahl', given: 'Sara', birthDate: '1980-06-14' };
  const sara = await s.register('sara', 0, profile);
  const patient = sara.keys.id;
  await sara.chart().setDetails({ phone: '555 0106' });
  await desk.carePeriods.admit({ card: (await sara.cards.issue(patient)).card, team: s.north.team });
  await sara.details.change(patient, { family: 'Moe' });
  expect((await knownPatients(sara, patient)).flatMap(surnames)).toEqual(['Dahl', 'Moe']);
  await fresh(s.north.doctor).details.sync(patient);
  await s.north.doctor.details.change(patient, { phone: '555 0107' });
  expect([await listed(patient, ['Dahl', 'Moe']), await found({ patient, profile }, ['Moe'])]).toEqual([
    ['Dahl', 'Moe'],
    [],
  ]);
  expect((await desk.details.status(patient)).search).toBe('unconfirmed');
  await refused('not-permitted', sara.details.confirm(patient, 'Moe'));
  await refused('details-changed', desk.details.confirm(patient, 'Dahl'));
  await desk.details.confirm(patient, 'Moe');
  await desk.details.change(patient, { family: 'Aas' });
  expect(await found({ patient, profile }, ['Moe', 'Aas'])).toEqual(['Moe', 'Aas']);

  await refused('not-permitted', desk.details.forgetFormerNames(patient));
  await sara.details.forgetFormerNames(patient);
  expect(await found({ patient, profile }, ['Moe', 'Aas'])).toEqual(['Aas']);
  const { lines } = await sara.audit.whoHasSeen(patient);
  expect(lines.filter(({ kind }) => kind === 'person.details').map(({ actor }) => actor)).toContainEqual(
    desk.keys.id,
  );
  const [{ note }] = notesOf(patient);
  await eraseAccount(s.network, sara);
  expect([await found({ patient, profile }, ['Aas']), s.network.blocks.has(String(note))]).toEqual([
    [],
    false,
  ]);
});

it('lets a false name lock nobody out, and marks it', async () => {
  const profile = { given: 'Anna', family: 'Falk', birthDate: '1975-07-15' };
  const falk = await s.enrol('Anna', { profile });
  await desk.details.change(falk.patient, { family: 'Sand' });
  const sand = await s.enrol('Anna', { profile: { ...profile, family: 'Sand' } });
  const { matches } = await s.west.doctor.identities.find(identityOf(sand.profile));
  expect(matches.map(({ person, isAlias }) => [person, isAlias])).toEqual([
    [sand.patient, undefined],
    [falk.patient, true],
  ]);
  await s.north.admin.details.change(falk.patient, { family: 'Falk' });
  await s.north.admin.details.forgetFormerNames(falk.patient);
  expect(await found(falk, ['Falk', 'Sand'])).toEqual(['Falk']);
});

it('refuses a bad change, passes over a bad note, and loses no request to a full list', async () => {
  const { patient } = await s.enrol('Lea');
  for (const change of [{}, { phone: 'none' }, { family: ' ' }, { birthDate: '1999-01-01' }])
    await refused('input-invalid', desk.details.change(patient, change));
  const [note] = await desk.put([{ codec: 'raw', bytes: Uint8Array.of(1, 2, 3) }]);
  await desk.submit('person.details', { patient, note, add: [], drop: [] });
  await desk.details.change(patient, { address: '1 Mill Lane' });
  for (let i = 1; i < DETAIL_NOTES_MAX; i++) await desk.details.change(patient, { phone: `555 020${i}` });
  await refused('details-waiting', desk.details.change(patient, { phone: '555 0300' }));
  expect(typedDetailsOf(await shown(patient))).toMatchObject({ address: '1 Mill Lane', phone: '555 0207' });
  expect((await desk.details.status(patient)).isWaiting).toBe(false);
});

it('changes a name while no identity check can run, and tags it later', async () => {
  const tora = await s.enrol('Tora');
  const withoutChecks = ({ keys }) => {
    const fetch = s.network.fetchOf(0);
    const failing = (url, init) =>
      String(url).includes('/identity/') ? Promise.reject(new TypeError('fetch failed')) : fetch(url, init);
    return s.network.clientOver(keys, failing, 0, { members: 'trust-node' });
  };
  await withoutChecks(desk).details.change(tora.patient, { family: 'Li' });
  expect(await withoutChecks(s.north.partner).details.sync(tora.patient)).toBe(true);
  expect((await desk.details.status(tora.patient)).search).toBe('due');
  await fresh(s.north.doctor).details.sync(tora.patient);
  expect(await found(tora, ['Sandvik', 'Li'])).toEqual(['Sandvik', 'Li']);
});

it('keeps the former surname after a correction of the profile, but no corrected given name', async () => {
  const profile = { family: 'Strand', given: 'Mario', birthDate: '1990-03-16' };
  const client = await s.register('maria', 0, profile);
  const patient = client.keys.id;
  await client.chart().setDetails({ address: '1 Mill Lane' });
  await s.north.admin.people.correct(patient, { ...profile, family: 'Lund', given: 'Maria' });
  await updateOwner(client);
  expect((await shown(patient, client)).name).toMatchObject([
    { use: 'official', family: 'Lund', given: ['Maria'] },
    { use: 'old', family: 'Strand', given: ['Maria'] },
  ]);
  expect((await s.north.admin.details.status(patient)).search).toBe('done');
});

it('forgets a surname that only a correction of the profile has replaced', async () => {
  const wrong = await s.enrol('Liv', { profile: { family: 'Aune' } });
  await s.north.admin.people.correct(wrong.patient, { ...wrong.profile, family: 'Tune' });
  expect(await found(wrong, ['Aune', 'Tune'])).toEqual(['Aune', 'Tune']);
  await s.north.admin.details.forgetFormerNames(wrong.patient);
  expect(await found(wrong, ['Aune', 'Tune'])).toEqual(['Tune']);
});

it('lets no later team pass over a request that it cannot open, unless its readers have gone', async () => {
  const { north, east } = s;
  const { patient, card } = await s.enrol('Nina', { profile: { family: 'Bakke' } });
  await desk.details.change(patient, { family: 'Haug', phone: '555 0108' });
  await wardDesk.carePeriods.admit({ card, team: east.team });
  await wardDesk.details.change(patient, { phone: '555 0109' });
  await fresh(east.doctor).details.sync(patient);
  expect(typedDetailsOf(await shown(patient))).toMatchObject({ family: 'Haug', phone: '555 0109' });

  await wardDesk.carePeriods.end(patient, east.team);
  await desk.details.change(patient, { address: '3 Mill Lane' });
  await north.doctor.carePeriods.setHomeTeam({ patient, card, team: east.team });
  await wardDesk.details.change(patient, { phone: '555 0110' });
  expect(typedDetailsOf(await shown(patient, east.doctor))).toMatchObject({ phone: '555 0110' });
});

it('seals nothing to a key that a former member holds, and outlasts new keys and a suspension', async () => {
  const { south, network } = s;
  const southDesk = await receptionist(s, 'south desk', south);
  const hire = async (name) => {
    const one = await registerAndApprove(network, name, 'doctor', south.node);
    await south.doctor.teams.addMembers(south.team, [one.keys.id]);
    return one;
  };
  const leaver = await hire('leaver');
  const { patient } = await s.enrol('Oda', {}, south);
  const scope = { watchers: [south.team], family: [] };
  await southDesk.details.change(patient, { phone: '555 0112' });
  await south.admin.teams.removeMember(south.team, leaver.keys.id);
  await refused('roster-key', southDesk.details.change(patient, { address: 'A refuge' }));
  await south.doctor.teams.renewKey(south.team);
  const newcomer = await hire('newcomer');
  await catchUpDetails(newcomer, scope, network.height, {});
  expect(await southDesk.details.status(patient)).toMatchObject({ isWaiting: false });

  await southDesk.details.change(patient, { address: 'A refuge' });
  await south.admin.people.suspend(southDesk.keys.id);
  await south.doctor.teams.renewKey(south.team);
  await catchUpDetails(newcomer, scope, network.height, {});
  expect(await south.admin.details.status(patient)).toMatchObject({ isWaiting: false });
  expect(typedDetailsOf(await shown(patient, south.partner))).toMatchObject({
    phone: '555 0112',
    address: 'A refuge',
  });
});

it('keeps finding a changed surname after a correction of the date of birth', async () => {
  const una = await s.enrol('Una', { profile: { family: 'Foss' } });
  await desk.details.change(una.patient, { family: 'Myhre' });
  await s.north.doctor.details.sync(una.patient);
  const profile = { ...una.profile, birthDate: '1955-05-25' };
  await s.north.admin.people.correct(una.patient, profile);
  expect(await found({ ...una, profile }, ['Foss', 'Myhre'])).toEqual(['Foss', 'Myhre']);
  expect(await found(una, ['Foss', 'Myhre'])).toEqual([]);
});

it('checks the last discharge although a change cannot be applied', async () => {
  const { east } = s;
  const { patient } = await s.enrol('Pia', { stay: true }, east);
  await wardDesk.details.change(patient, { phone: '555 0113' });
  const doctor = fresh(east.doctor);
  vi.spyOn(doctor.details, 'sync').mockRejectedValue(
    new ClientError('not-found', { what: 'personal details' }),
  );
  expect(await checkDischarge(doctor, patient, east.team, {})).toMatchObject({
    isLastCare: true,
    complete: false,
  });
});

it('writes nothing that release 0.10.0 cannot read before rules version 8', async () => {
  const old = await Scene.open(7);
  const oldDesk = await receptionist(old, 'desk', old.north);
  const { patient } = await old.enrol('Eva');
  await refused('details-need-vote', oldDesk.details.change(patient, { family: 'Ek' }));
  await old.north.doctor.details.change(patient, { family: 'Ek' });
  const [entry] = await oldDesk.roster.details(old.north.team, [patient]);
  expect([entry.family, entry.former]).toEqual(['Ek', undefined]);
});
