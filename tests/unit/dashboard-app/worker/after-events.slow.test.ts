import { expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { HEART_RATE, measure } from '#client/clinical';
import { listHomeNotices, markHomeNoticesSeen } from '../../../../dashboard/app/worker/desk/home-notices.ts';
import { getEventPage } from '../../../../dashboard/app/worker/auditor/events.ts';
import { exportAuditorFile } from '../../../../dashboard/app/worker/auditor/export.ts';
import { markRead } from '../../../../dashboard/app/worker/messaging/conversation.ts';
import { unreadMessages } from '../../../../dashboard/app/worker/messaging/unread.ts';
import { listResearcherAccesses } from '../../../../dashboard/app/worker/researcher/audit-log.ts';
import { getCoverOverview } from '../../../../dashboard/app/worker/team/cover.ts';
import { acknowledgeCardUses, getNewCardUses } from '../../../../dashboard/app/worker/team/history.ts';
import { getLatestObservations } from '../../../../dashboard/app/worker/team/latest-observations.ts';
import { phoneCalls } from '../../../../dashboard/app/worker/phone-calls.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { allergyFixture, fakeWorkerContext } from './helpers.ts';

it('needs no cover for a patient who has died, even if her doctor is in no team', async () => {
  using world = await World.open();
  await world.assign('alice');
  const page = fakeWorkerContext(await world.as('alice'), 'doctor');
  expect(await getCoverOverview(page)).toMatchObject({ patients: 1 });
  await world.close('alice', { reason: 'death', survivor: null });
  expect(await getCoverOverview(page)).toMatchObject({ patients: 0 });
});

it("lists a researcher's accesses from before her account was recovered", async () => {
  using world = await World.open();
  await (await world.as('pat')).createResource(allergyFixture('Latex'));
  const grant = await world.share('pat', 'rosa', { purpose: 'HRESCH', includeNew: false });
  await world.read('rosa', { grant });
  const page = fakeWorkerContext(await world.recover('rosa'), 'researcher');
  const { rows } = await listResearcherAccesses(page, { limit: 50 });
  expect(rows[0]).toMatchObject({ kind: 'access.request', patient: toHex(world.patient) });
});

it('reports a use of a card after a restart from a backup, which uses heights again', async () => {
  using world = await World.open();
  const [pat, team, nurse] = [await world.as('pat'), await world.team('ward'), await world.as('nurse')];
  const page = fakeWorkerContext(pat);
  const { card } = await pat.cards.issue(world.patient);
  world.backUp();
  for (let i = 0; i < 20; i += 1) world.network.commit([]);
  await acknowledgeCardUses(page, { height: (await nurse.carePeriods.admit({ card, team })).height });
  expect((await getNewCardUses(page, {})).rows).toEqual([]);
  await world.restart();
  const { height } = await nurse.carePeriods.admit({ card, team });
  expect((await getNewCardUses(page, {})).rows).toMatchObject([{ height }]);
  await acknowledgeCardUses(page, { height });
  expect((await getNewCardUses(page, {})).rows).toEqual([]);
});

it('names the home team’s doctors in the urgent advice of a patient who has none of her own', async () => {
  using world = await World.open();
  const [pat, team, gp] = [await world.as('pat'), await world.team('practice'), await world.as('gp')];
  await pat.carePeriods.setHomeTeam({ patient: world.patient, team });
  const names = await phoneCalls['phone.listDoctorNames'](fakeWorkerContext(pat), { patient: '' });
  expect(names.map(({ id }) => id)).toContain(toHex(gp.keys.id));
});

it('tells the home team of an admission after a restart from a backup', async () => {
  using world = await World.open();
  await world.enrol();
  await world.team('ward');
  const page = fakeWorkerContext(await world.as('gp'), 'doctor');
  const acknowledge = async () => {
    await world.admit('nurse', 'ward');
    const notices = await listHomeNotices(page);
    expect(notices).toMatchObject([{ kind: 'admission' }]);
    await markHomeNoticesSeen(page, notices[0]);
    expect(await listHomeNotices(page)).toEqual([]);
  };
  world.backUp();
  for (let i = 0; i < 20; i += 1) world.network.commit([]);
  await acknowledge();
  await world.restart();
  await acknowledge();
});

const eventsConcerning = (id) => ({
  groups: [],
  concerning: toHex(id),
  institution: '',
  fromMs: null,
  toMs: null,
});

it("shows an auditor what a guardian did in her ward's record", async () => {
  using world = await World.open();
  await world.write('pat', 'allergy', 'latex');
  await world.appoint('dad');
  await world.share('dad', 'bob');
  const filter = { ...eventsConcerning(await world.id('dad')), groups: ['sharing'], isSigner: true };
  const { rows } = await getEventPage(fakeWorkerContext(world.outsideAdministrator), { filter, shown: 1 });
  expect(rows).toMatchObject([{ patient: { id: toHex(world.patient) } }]);
});

it("shows an auditor that a patient's keys were unlocked together with another's", async () => {
  using world = await World.open();
  const patients = [(await world.enrol()).patient, (await world.enrol('other')).patient];
  const gp = await world.fresh('gp');
  await Promise.all(patients.map((patient) => world.read(gp, { patient })));
  const page = fakeWorkerContext(world.outsideAdministrator);
  const filter = { ...eventsConcerning(world.patient), groups: ['access'] };
  const { rows } = await getEventPage(page, { filter, shown: 50 });
  const unlocks = rows.filter(({ kind }) => kind === 'key.request');
  expect(unlocks).toMatchObject([{ patient: { id: toHex(world.patient) }, unlocked: { length: 2 } }]);
  const exported = async (concerning) => {
    const { bytes } = await exportAuditorFile(page, { format: 'fhir', filter: { ...filter, concerning } });
    return patients.map((id) => new TextDecoder().decode(bytes).includes(toHex(id)));
  };
  expect(await exported(filter.concerning)).toEqual([true, false]);
  expect(await exported(unlocks[0].transaction)).toEqual([true, true]);
});

async function sendMessage(world: World, text: string) {
  const alice = await world.as('alice');
  return await alice.messages.send(alice.chart({ patient: world.patient }), { text });
}

it("counts a doctor's message at a height that was read before a restart", async () => {
  using world = await World.open();
  await world.assign('alice');
  const page = fakeWorkerContext(await world.as('pat'));
  world.backUp();
  for (let i = 0; i < 20; i += 1) world.network.commit([]);
  await markRead(page, { height: (await sendMessage(world, 'All is well.')).height });
  expect(await unreadMessages(page)).toBe(0);
  await world.restart();
  const { height } = await sendMessage(world, 'Stop the tablets.');
  expect(await unreadMessages(page)).toBe(1);
  await markRead(page, { height });
  expect(await unreadMessages(page)).toBe(0);
});

it('reads a row of the patient list again if a baby’s birth date failed to load', async () => {
  using world = await World.open();
  const [team, desk, gp] = [await world.team('practice'), await world.as('desk'), await world.as('gp')];
  const birthDate = new Date(world.now - 60 * DAY_MS).toISOString().slice(0, 10);
  const { patient } = await desk.cards.enrol({
    profile: { given: 'Mia', family: 'Example', birthDate },
    team,
    emergency: false,
  });
  const id = toHex(patient);
  const taken = { subject: `Patient/${id}`, effective: new Date(world.now).toISOString() };
  await desk.chart({ patient }).create(measure(HEART_RATE, { value: 150 }, taken));
  const row = async () =>
    (await getLatestObservations(fakeWorkerContext(gp, 'doctor'), { patients: [id] }))[id];
  const failing = vi.spyOn(gp.records, 'named').mockRejectedValue(new Error('unreachable'));
  const first = await row();
  failing.mockRestore();
  expect(await row()).toMatchObject({ moments: [{ values: [{ flags: [] }] }] });
  expect(first).toMatchObject({ isPartial: true });
});
