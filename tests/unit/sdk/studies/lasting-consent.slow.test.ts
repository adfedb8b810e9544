import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { studyPurpose } from '#client/clinical';
import { newRecoveryCode } from '../../../../client/sdk/lifecycle/key-rotation/key-replacement.ts';
import { DAY_MS, recover, wait } from '../support/region.ts';
import { bundle, exportOf, ODILE, openStudyWorld, PROFILE } from './study-world.ts';

let world, odile, rita, other, patient;
const DECLINED = { reason: 'study-declined' };
const rowOf = async (researcher) => (await exportOf(researcher)).participants[0];
const askDoctor = (researcher) => world.invite(researcher, patient, { to: world.gp });
const enrolWithCard = () =>
  world.desk.cards.enrol({ profile: PROFILE, team: world.practice, emergency: false });

async function claim(card) {
  const client = await recover(world.network, patient, card, (subject) =>
    world.desk.cards.consent({ patient, subject, card }),
  );
  vi.setSystemTime(world.network.timeMs);
  await client.cards.claimKeys(card);
  return client;
}

beforeAll(async () => {
  world = await openStudyWorld();
  vi.setSystemTime(world.network.timeMs);
});
beforeEach(async () => {
  [odile, rita, other] = [await world.register(), await world.researcher(), await world.researcher()];
  patient = odile.keys.id;
  world.terms.endsAtMs = world.network.timeMs + 20 * DAY_MS;
});
afterAll(() => vi.useRealTimers());

it('two teams with one protocol number have separate codes and withdrawals', async () => {
  for (const team of [rita, other]) await world.enrol(odile, team);
  await world.withdraw(odile);
  const rows = [await rowOf(rita), await rowOf(other)];
  expect(rows).toMatchObject([{ status: 'taking-part' }, { status: 'withdrawn' }]);
  expect(rows[0].person).not.toBe(rows[1].person);
});

it('joining another study does not lift a refusal', async () => {
  await world.invite(rita, patient);
  await odile.sharing.refuseRequest((await odile.sharing.requests())[0]);
  await world.enrol(odile, rita, { protocol: 'OTHER-1' });
  await world.enrol(odile, other);
  await expect(world.gp.studies.accept(await askDoctor(rita), { basis: 'written' })).rejects.toMatchObject(
    DECLINED,
  );
  const plain = { delegate: rita.keys.id, categories: ['condition'], expiresAtMs: world.terms.endsAtMs };
  await expect(world.gp.chart({ patient }).share({ ...plain, purpose: 'HRESCH' })).rejects.toMatchObject(
    DECLINED,
  );
});

it('a waiver does not override a withdrawal through her doctor', async () => {
  await world.enrol(odile, rita);
  await world.withdraw(world.gp, patient);
  const request = await askDoctor(rita);
  await expect(world.gp.studies.accept(request, { basis: 'waiver' })).rejects.toMatchObject(DECLINED);
  await world.gp.studies.accept(request, { basis: 'written' });
});

it('a year of birth alone does not make her an adult early', async () => {
  const today = new Date(world.network.timeMs).toISOString();
  const year = String(Number(today.slice(0, 4)) - 18);
  const child = await world.register({ birthDate: '' });
  await child.chart().import(bundle([{ ...ODILE, birthDate: year }]), { people: ['mrn-7'] });
  await expect(world.enrol(child, rita)).rejects.toMatchObject({
    reason: 'guardian-needed',
  });
  await world.enrol(await world.register({ birthDate: year + today.slice(4, 10) }), rita);
});

it('her code and her withdrawal reach every manager after she replaces her keys', async () => {
  await world.enrol(odile, rita);
  const { person } = await rowOf(rita);
  const { client } = await odile.rotation.replaceKeys({
    recoveryCode: newRecoveryCode(world.network.backend),
  });
  await client.studies.accept((await client.studies.joined(patient))[0].request);
  expect(await client.chart().shares()).toHaveLength(1);
  await world.enrol(client, other, { managers: [rita.keys.id] });
  await world.withdraw(client);
  for (const manager of [rita, other])
    expect(await rowOf(manager)).toMatchObject({ person, status: 'withdrawn' });
});

it('a patient with a card keeps her refusal and her code when she claims her account', async () => {
  const enrolled = await enrolWithCard();
  ({ patient } = enrolled);
  const declined = { protocol: 'OTHER-1', to: world.gp };
  await world.gp.studies.decline(await world.invite(rita, patient, declined));
  await world.gp.studies.accept(await askDoctor(rita), { basis: 'written' });
  const { person } = await rowOf(rita);
  await world.enrol(await claim(enrolled.card), other, { managers: [rita.keys.id] });
  expect(await rowOf(other)).toMatchObject({ person, born: '1961' });
  await expect(
    world.gp.studies.accept(await world.invite(rita, patient, declined), { basis: 'waiver' }),
  ).rejects.toMatchObject(DECLINED);
});

it('a participant who withdrew and came back is not withdrawn when the study ends', async () => {
  await world.enrol(odile, rita);
  const renewal = await world.invite(rita, patient, { endsAtMs: world.network.timeMs + DAY_MS });
  await world.withdraw(odile);
  await odile.studies.accept(renewal);
  wait(world.network, 2 * DAY_MS);
  vi.setSystemTime(world.network.timeMs);
  const { person, status } = await rowOf(rita);
  expect(status).toBe('ended');

  // A code that is no longer listed would say that she has erased her account.
  const { categories, endsAtMs: expiresAtMs } = world.terms;
  await odile
    .chart()
    .share({ delegate: rita.keys.id, categories, expiresAtMs, purpose: studyPurpose(world.terms) });
  const { participants } = await exportOf(rita);
  expect(participants.filter((row) => row.person === person)).toMatchObject([{ status: 'ended' }]);
  expect(participants.filter((row) => row.person !== person)).toMatchObject([{ stable: 'false' }]);
});

it('an invitation that was answered with another share is not unreadable', async () => {
  const request = await world.invite(rita, patient);
  const expiresAtMs = world.network.timeMs + DAY_MS;
  await odile.chart().share({ request, delegate: rita.keys.id, categories: ['condition'], expiresAtMs });
  expect((await rita.studies.list()).studies).toMatchObject([
    { protocol: '', participants: [{ status: 'taking-part' }] },
    { participants: [{ status: 'ended' }] },
  ]);
});
