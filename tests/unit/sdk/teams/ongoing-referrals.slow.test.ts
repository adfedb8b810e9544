/** A service keeps a patient until a discharge, a bar or a new home team, and nobody loses one in silence. */
import { beforeAll, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { ONGOING_URL } from '../../../../client/sdk/teamwork/referrals/read-referrals.ts';
import { refused, Scene } from '../moves/scene.ts';
import { registerAndApprove } from '../support/clinic.ts';

let s: Scene;
beforeAll(async () => {
  s = await Scene.open();
});

async function refer(patient, terms = { isOngoing: true }) {
  await s.north.doctor.referrals.send({ patient, team: s.east.team, letter: 'Please review.', ...terms });
  await s.east.doctor.referrals.accept({ patient, team: s.east.team });
}

async function hire(name, { doctor, team, node }) {
  const one = await registerAndApprove(s.network, name, 'doctor', node);
  await doctor.teams.addMembers(team, [one.keys.id]);
  return one;
}

const isInCare = async (patient) =>
  (await s.east.doctor.carePeriods.patients(s.east.team)).some(
    (one) => toHex(one.patient) === toHex(patient),
  );

const rowsOf = async ({ worklist }, patient) =>
  (await worklist.list({ kinds: ['referral', 'care-ending'] })).items.filter(
    (one) => toHex(one.patient) === toHex(patient),
  );

/** Lets two terms of care pass, in which the home team's client runs. */
async function renewFor(rounds: number, { referrals } = s.north.partner) {
  for (let round = 0; round < rounds; round++) {
    s.days(61);
    expect((await referrals.renew()).failed).toEqual([]);
  }
}

it('keeps a patient for two years without a row, and loses her at once when she bars the team', async () => {
  const { north, east } = s;
  const greta = await s.register('greta');
  const patient = greta.keys.id;
  await s.write(greta, patient, 'Latex');
  await greta.carePeriods.setHomeTeam({ patient, team: north.team });
  await refer(patient);
  await s.write(east.doctor, patient, 'Metformin');
  for (let round = 0; round < 4; round++) {
    await renewFor(3, round % 2 === 0 ? north.partner : north.doctor);
    expect([await rowsOf(east.doctor, patient), await rowsOf(north.doctor, patient)]).toEqual([[], []]);
  }
  expect(await s.read(east.partner, patient)).toEqual(['Latex', 'Metformin']);
  expect((await greta.referrals.list({ patient })).referrals).toMatchObject([
    { status: 'accepted', isOngoing: true },
  ]);

  await greta.carePeriods.bar(patient, east.team);
  await expect(s.read(east.partner, patient)).rejects.toMatchObject({ code: 'no-access' });
  await renewFor(1);
  expect([await isInCare(patient), await rowsOf(east.doctor, patient)]).toEqual([false, []]);
});

it('renews only what the present home team has referred as ongoing, and the team has accepted', async () => {
  const { north, east, south } = s;
  const team = east.team;
  const markOngoing = async (writer, patient) => {
    await writer.chart({ patient }).create({
      resourceType: 'ServiceRequest',
      status: 'active',
      intent: 'order',
      performer: [{ reference: `CareTeam/${toHex(team)}` }],
      extension: [{ url: ONGOING_URL, valueReference: { reference: `CareTeam/${toHex(north.team)}` } }],
    });
    await east.doctor.referrals.accept({ patient, team });
  };
  const changeOngoing = async (writer, patient, change) => {
    const chart = writer.chart({ patient });
    const { entries } = await chart.search({ type: 'ServiceRequest' });
    const entry = entries.find(({ resource }) => resource.code.text.startsWith('Ongoing'));
    await chart.update(entry, { ...entry.resource, ...change });
  };
  const cases = {
    'a later question': async ({ patient }) => {
      await refer(patient);
      await north.doctor.referrals.send({ patient, team });
      await east.doctor.referrals.decline({ patient, team, reason: 'See my last letter.' });
    },
    'the summary': ({ patient }) => refer(patient, { isOngoing: true, scope: 'summary' }),
    'an ordinary referral': ({ patient }) => refer(patient, {}),
    'no answer': ({ patient }) => north.doctor.referrals.send({ patient, team, isOngoing: true }),
    'a discharge, and then an ordinary referral': async ({ patient }) => {
      await refer(patient);
      s.days(0.01);
      await east.doctor.carePeriods.end(patient, team);
      await refer(patient, {});
    },
    'a new home team': async ({ patient, card }) => {
      await refer(patient);
      await north.doctor.carePeriods.setHomeTeam({ patient, card, team: south.team });
    },
    'the summary, widened by her card': async ({ patient, card }) => {
      await refer(patient, { isOngoing: true, scope: 'summary' });
      await east.doctor.carePeriods.admit({ card, team });
    },
    'the team’s own request': async ({ patient }) => {
      await refer(patient, {});
      await refused('not-permitted', east.doctor.referrals.send({ patient, team, isOngoing: true }));
      await markOngoing(east.doctor, patient);
    },
    'a request to others, which the team has changed': async ({ patient }) => {
      await refer(patient, {});
      await north.doctor.referrals.send({ patient, team: south.team, isOngoing: true });
      await changeOngoing(east.doctor, patient, { performer: [{ reference: `CareTeam/${toHex(team)}` }] });
      await east.doctor.referrals.accept({ patient, team });
    },
    'a revoked request, which the team has made active again': async ({ patient }) => {
      await refer(patient);
      await changeOngoing(north.doctor, patient, { status: 'revoked' });
      await changeOngoing(east.doctor, patient, { status: 'active' });
    },
    'a merge into another record': async (enrolled) => {
      const twin = await s.enrol('Gretha');
      await refer(twin.patient);
      await s.close(north.doctor, north.admin, twin.patient, {
        reason: 'duplicate',
        survivor: enrolled.patient,
      });
      await north.doctor.cards.merge(twin.patient);
    },
    'a doctor who has since retired': async ({ patient }) => {
      const doctor = await hire('retiring', north);
      await doctor.referrals.send({ patient, team, isOngoing: true });
      await east.doctor.referrals.accept({ patient, team });
      await north.doctor.teams.removeMember(north.team, doctor.keys.id);
    },
  };
  const patients = new Map();
  for (const [name, act] of Object.entries(cases)) {
    const enrolled = await s.enrol('Greta');
    await act(enrolled);
    patients.set(name, enrolled.patient);
  }
  s.days(61);
  await Promise.all([north, south].map(({ partner }) => partner.referrals.renew()));
  s.days(34);
  await s.enrol('Somebody');
  const kept = [];
  for (const [name, patient] of patients) if (await isInCare(patient)) kept.push(name);
  expect(kept).toEqual([
    'a later question',
    'the summary',
    'a merge into another record',
    'a doctor who has since retired',
  ]);

  const lapsed = patients.get('an ordinary referral');
  const row = { kind: 'care-ending', hasEnded: true, person: { name: 'SANDVIK, Greta' } };
  expect(await rowsOf(east.partner, lapsed)).toMatchObject([row]);
  expect(await rowsOf(north.partner, lapsed)).toMatchObject([{ ...row, otherTeam: { name: 'Team 1' } }]);
  await refer(lapsed);
  expect([await rowsOf(east.partner, lapsed), await rowsOf(north.partner, lapsed)]).toEqual([[], []]);
});

it('does not undo a bar that overtakes the renewal', async () => {
  const { north, east } = s;
  s.days(93);
  const { patient } = await s.enrol('Ulla');
  await refer(patient);
  s.days(61);
  const { open } = north.partner.carePeriods;
  vi.spyOn(north.partner.carePeriods, 'open').mockImplementationOnce(async (...args) => {
    await north.doctor.carePeriods.bar(patient, east.team);
    return await open(...args);
  });
  expect((await north.partner.referrals.renew()).renewed).toEqual([]);
  expect(await north.doctor.carePeriods.of(patient)).toMatchObject({ barred: [east.team], periods: [{}] });
});

it('asks a team to answer again when care that is not ongoing is opened without a request', async () => {
  const { patient } = await s.enrol('Vera');
  await refer(patient, {});
  s.days(30);
  await s.north.doctor.carePeriods.open({ patient, team: s.east.team });
  expect(await rowsOf(s.east.doctor, patient)).toMatchObject([{ kind: 'referral' }]);
});

it('renews in a started client, before rules version 8 and while the referring doctor is suspended', async () => {
  s = await Scene.open(7);
  const { north, east, network } = s;
  const { patient } = await s.enrol('Wilma');
  const locum = await hire('locum', north);
  await locum.referrals.send({ patient, team: east.team, isOngoing: true });
  await east.doctor.referrals.accept({ patient, team: east.team });
  await north.admin.people.suspend(locum.keys.id);
  s.days(61);
  const { timeMs } = network;
  const endOf = async () => (await north.doctor.carePeriods.of(patient)).periods.at(-1).untilMs;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'], shouldAdvanceTime: true });
  const client = network.client(north.partner.keys);
  try {
    await client.start();
    await vi.advanceTimersByTimeAsync(10_000);
    await expect.poll(endOf).toBeGreaterThan(timeMs + 90 * DAY_MS);
  } finally {
    vi.useRealTimers();
    await client.stop();
  }
});
