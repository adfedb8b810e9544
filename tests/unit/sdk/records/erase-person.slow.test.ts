/**
 * Closing a record or erasing an account must end every kind of access, and must cover the duplicates that
 * were merged into it.
 */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { DAY_MS, outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { createFhirClient } from '../../servers/fhir/ward.ts';
import { eraseAccount } from '../support/erasure.ts';

const DEATH = { reason: 'death', survivor: null } as const;
const WAITING = { reason: 'duplicates-waiting' };

/** The practice enrols a patient a second time, writes a diagnosis, and merges that record into `survivor`. */
async function mergeTwin(world: World, name = 'twin', survivor = world.patient): Promise<Uint8Array> {
  const { patient } = await world.enrol(name);
  await world.write('gp', 'condition', `zq${name}`, { patient });
  await world.close('gp', { reason: 'duplicate', survivor }, name);
  await (await world.as('gp')).cards.copyDuplicate(patient);
  return patient;
}

async function openWithPatient(rules?: number): Promise<World> {
  const world = await World.open(rules);
  await world.write('pat', 'allergy', 'zqlatex');
  await world.assign('gp');
  return world;
}

/** Returns the entries that a doctor of the practice can read in a record. */
const readable = async (world: World, patient: Uint8Array): Promise<string[]> =>
  (await world.read('gp', { patient }).catch(() => undefined))?.tokens ?? [];

describe('closing a record', () => {
  it.each([
    ['a death', () => DEATH],
    ['a duplicate', (survivor: Uint8Array) => ({ reason: 'duplicate', survivor }) as const],
  ])('closing for %s ends a deposit from rules version 3 and any open emergency', async (_, closure) => {
    using world = await openWithPatient(3);
    const pat = await world.as('pat');
    await pat.emergencies.optIn({ patient: world.patient });
    await world.voteRules();
    const { patient: survivor } = await world.enrol('twin');
    const emergency = await world.emergency('erik');
    expect((await world.readEmergency('erik', emergency)).tokens).toEqual(['zqlatex']);

    await world.close('gp', closure(survivor));
    expect(await outcomeOf(world.readEmergency('erik', emergency))).not.toBe('ok');
    expect(await outcomeOf(world.emergency('bob'))).not.toBe('ok');
    expect(await outcomeOf(pat.emergencies.optIn({ patient: world.patient }))).toBe('record-closed');
    expect(await pat.emergencies.summaryStatus(world.patient)).toBe('off');
    const late = await outcomeOf(world.write('gp', 'lab', 'zqlate'));
    expect(late).toBe(closure(survivor) === DEATH ? 'ok' : 'no-access: record merged');
  });
});

describe('erasing an account', () => {
  it('also erases a merged duplicate with it, including nested duplicates', async () => {
    using world = await openWithPatient();
    const { patient: first } = await world.enrol('first');
    const second = await mergeTwin(world, 'second', first);
    await world.close('gp', { reason: 'duplicate', survivor: world.patient }, 'first');
    const { erasure } = await world.as('pat');
    expect(await readable(world, second)).toEqual(['zqsecond']);
    world.network.requests.length = 0;
    expect(await erasure.duplicates(world.patient)).toMatchObject([
      { patient: first, erasure: 'with-survivor' },
      { patient: second, erasure: 'with-survivor' },
    ]);
    expect([...new Set(world.network.requests.map(({ path }) => path))]).toEqual(['/state']);

    expect((await eraseAccount(world.network, await world.as('pat'))).remaining).toEqual([]);
    for (const patient of [world.patient, first, second]) expect(await readable(world, patient)).toEqual([]);
  });

  it('keeps a record whose merge was undone, and a record that was merged into another patient', async () => {
    using world = await openWithPatient();
    const reopened = await mergeTwin(world);
    await world.close('gp', null, 'twin');
    const other = await mergeTwin(world, 'other', reopened);
    expect((await eraseAccount(world.network, await world.as('pat'))).remaining).toEqual([]);
    expect(await readable(world, reopened)).toContain('zqtwin');
    expect(await readable(world, other)).toEqual(['zqother']);
  });

  it('applies the waiting period to a duplicate that was merged before the rules upgrade, and then erases both records', async () => {
    using world = await openWithPatient(4);
    const twin = await mergeTwin(world);
    await world.voteRules();
    const { erasure } = await world.as('pat');
    await expect(erasure.erasePerson(world.patient)).rejects.toMatchObject(WAITING);
    const [{ timeMs }] = await erasure.requests(twin);
    world.wait(29);
    await expect(erasure.erasePerson(world.patient)).rejects.toMatchObject({
      ...WAITING,
      facts: { duplicates: 1, fromMs: timeMs + 30 * DAY_MS },
    });
    expect(await erasure.requests(twin)).toHaveLength(1);
    expect(await readable(world, world.patient)).toContain('zqlatex');

    world.wait(2);
    expect((await erasure.erasePerson(world.patient)).remaining).toEqual([]);
    for (const patient of [world.patient, twin]) expect(await readable(world, patient)).toEqual([]);
  });

  it('lets the owner of a wrongly merged account object, and then reports that the account remains', async () => {
    using world = await openWithPatient();
    const [dad, stranger] = [await world.as('dad'), await world.id('dad')];
    await world.write('dad', 'allergy', 'zqstranger', { patient: stranger });
    await world.administratorOf('dad').care.assign(stranger, await world.id('gp'));
    await dad.care.acceptAssignment(await world.id('gp'));
    await world.close('gp', { reason: 'duplicate', survivor: world.patient }, 'dad');
    const { erasure } = await world.as('pat');
    await expect(erasure.erasePerson(world.patient)).rejects.toMatchObject(WAITING);
    await dad.erasure.cancel(stranger);
    world.wait(8);

    expect((await erasure.erasePerson(world.patient, { leaveDuplicates: true })).remaining).toEqual([
      stranger,
    ]);
    expect(await readable(world, world.patient)).toEqual([]);
    expect(await readable(world, stranger)).toEqual(['zqstranger']);
  });

  it('starts both waiting periods on a guardian’s request, and keeps the duplicate if the patient objects', async () => {
    using world = await openWithPatient(4);
    const twin = await mergeTwin(world);
    await world.voteRules();
    await world.appoint('mum', 'gp');
    const { erasure } = await world.as('mum');
    await erasure.request(world.patient, 'person');
    await (await world.as('pat')).erasure.cancel(world.patient);
    world.wait(22);
    await erasure.request(world.patient, 'person');
    await (await world.as('pat')).erasure.cancel(world.patient);
    world.wait(9);
    expect(await erasure.duplicates(world.patient)).toMatchObject([{ erasure: 'unrequested' }]);
    expect(await outcomeOf(erasure.erasePerson(world.patient))).toBe('erasure-not-requested');
    expect(await readable(world, twin)).toEqual(['zqtwin']);
  });

  it('leaves no duplicate behind when a guardian’s wait ends between two blocks', async () => {
    using world = await openWithPatient(4);
    await mergeTwin(world);
    await world.voteRules();
    await world.appoint('mum', 'gp');
    const { erasure } = await world.as('mum');
    await erasure.request(world.patient, 'person');
    const [{ timeMs }] = await erasure.requests(world.patient);
    world.network.timeMs = timeMs + 7 * DAY_MS - 30_000;
    world.wait(0);
    world.network.timeMs += 40_000;
    await expect(erasure.erasePerson(world.patient)).rejects.toMatchObject(WAITING);
  });

  it('lets a guardian complete both erasures with one call', async () => {
    using world = await openWithPatient(4);
    const twin = await mergeTwin(world);
    await world.voteRules();
    await world.appoint('mum', 'gp');
    const { erasure } = await world.as('mum');
    await erasure.request(world.patient, 'person');
    world.wait(31);
    expect((await erasure.erasePerson(world.patient)).remaining).toEqual([]);
    for (const patient of [world.patient, twin]) expect(await readable(world, patient)).toEqual([]);
  });

  it('reports a duplicate that cannot be erased under rules version 4', async () => {
    using world = await openWithPatient(4);
    const twin = await mergeTwin(world);
    expect((await (await world.as('pat')).erasure.erasePerson(world.patient)).remaining).toEqual([twin]);
    expect(await readable(world, world.patient)).toEqual([]);
  });

  it('leaves nothing in a doctor’s open chart or FHIR server', async () => {
    using world = await openWithPatient();
    const twin = await mergeTwin(world);
    const [gp, { patient }] = [await world.as('gp'), world];
    const router = new FhirRouter({
      version: '1',
      account: new PersonAccount(gp, vi.fn()),
      onFailure: vi.fn(),
    });
    onTestFinished(() => router.close());
    const server = createFhirClient(router);
    const shown = async (): Promise<string> =>
      JSON.stringify([
        await Promise.all([patient, twin].map((id) => gp.searchResources({ patient: id }).catch(() => ''))),
        await gp
          .chart({ patient })
          .keyInformation()
          .catch(() => ''),
        (await server.get('AllergyIntolerance')).body,
        (await server.get(`Patient/${toHex(patient)}`)).body,
      ]);
    expect(await shown()).toMatch(/zqtwin.*zqlatex.*Example/);

    await eraseAccount(world.network, await world.as('pat'));
    const later = performance.now() + 6_000;
    const clock = vi.spyOn(performance, 'now').mockReturnValue(later);
    onTestFinished(() => clock.mockRestore());
    expect(await shown()).not.toMatch(/zqtwin|zqlatex|Example/);
    expect((await server.get('Patient')).body.total).toBe(0);
  });
});
