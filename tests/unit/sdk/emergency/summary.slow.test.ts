import { describe, expect, it } from 'vitest';
import { toHex, utf8, type DelegateCompartment } from '#crypto';
import { RULES_KNOWN } from '#consensus/ledger';
import { deviceAnswer, type PhrClient } from '#client/sdk';
import { allergyFixture, uploadRecordFixture } from '../../dashboard-app/worker/helpers.ts';
import { createRouterCaller, createTestRouter } from '../../servers/fhir/router-fixture.ts';
import {
  CLINIC_MONTHS,
  failureCode,
  NOVEMBER,
  openClinic,
  registerAndApprove,
  resourceTexts,
  wearableReadings,
} from '../support/clinic.ts';
import { anchoredSince, findableWith, openableWith, snapshotKeys } from '../support/key-snapshots.ts';
import { eraseEntry } from '../support/erasure.ts';

const HOUR_MS = 3_600_000;
/** Upload options that skip the summary update, like an older client or a client that crashes. */
const WITHOUT_SUMMARY = { summary: 'later' } as const;

/** Maria has a latex allergy and emergency access turned on. Alice is her doctor; Bob works in another hospital's emergency room. */
async function scene(init: { rules?: number; threshold?: number } = {}) {
  const { rules = RULES_KNOWN, ...chosen } = init;
  const clinic = await openClinic(rules);
  const { network, maria, bob } = clinic;
  const patient = maria.keys.id;
  const countersigner = network.client(network.administrators[1]![0], { node: 1 });
  const enter = (by: PhrClient, name: string, options = {}) =>
    by.records.upload({ patient, records: [uploadRecordFixture(allergyFixture(name))] }, options);
  const request = async () => {
    const asked = { patient, reason: 'ETREAT', text: 'unconscious', lifetimeMs: HOUR_MS } as const;
    return (await bob.emergencies.request(asked)).emergency;
  };
  const begin = async () => {
    const emergency = await request();
    await countersigner.emergencies.countersign(emergency);
    return emergency;
  };
  const read = async (emergency: Uint8Array) => {
    const { records, complete, summary } = await bob.emergencies.open(emergency);
    const text = resourceTexts(records).join();
    const allergies = ['Latex', 'Penicillin', 'Peanut'].filter((name) => text.includes(name));
    return { allergies, complete, summary };
  };
  /** Runs one emergency from request to end. */
  const inEmergency = async () => {
    const emergency = await begin();
    const result = await read(emergency);
    await bob.emergencies.end(emergency);
    return result;
  };
  const pass = (ms: number) => {
    network.timeMs += ms;
    network.commit([]);
  };
  /** Lets one of Maria's shares expire. */
  const endShare = async () => {
    const terms = { categories: ['laboratory'], months: [NOVEMBER], purpose: 'TREAT' };
    await maria.sharing.grant({
      patient,
      delegate: bob.keys.id,
      ...terms,
      expiresAtMs: network.timeMs + HOUR_MS,
    });
    pass(2 * HOUR_MS);
  };
  await enter(maria, 'Latex');
  await maria.emergencies.optIn({ patient, ...chosen });
  return { ...clinic, patient, countersigner, enter, request, begin, read, inEmergency, pass, endShare };
}

const CURRENT = { allergies: ['Latex', 'Penicillin'], complete: true, summary: 'current' };
const BEHIND = { allergies: ['Latex'], complete: false, summary: 'behind' };

it('renewing a deposit does not make the renewer the author of a note', async () => {
  const { network, alice, maria, bob, patient, begin } = await scene();
  const note = { ...uploadRecordFixture(allergyFixture('Peanut')), category: 'emergency', month: 'all' };
  await alice.records.upload({ patient, records: [note] });
  await maria.emergencies.renew({ patient });
  await maria.emergencies.renew({ patient });
  const notesIn = async (chart: ReturnType<PhrClient['chart']>) =>
    (await chart.search({ type: 'AllergyIntolerance' })).entries.filter(({ resource }) =>
      JSON.stringify(resource).includes('Peanut'),
    );
  expect(await notesIn(bob.chart({ emergency: await begin() }))).toMatchObject([
    { author: { id: alice.keys.id }, refiledBy: { id: patient } },
  ]);
  const [own] = await notesIn(maria.chart());
  expect(own).toMatchObject({ isImported: true });
  await eraseEntry(network, maria.chart(), own!);
  expect(await notesIn(maria.chart())).toEqual([]);
});

describe('the emergency summary', () => {
  it('includes an allergy entered after a share ended, without the patient signing in', async () => {
    const { alice, patient, enter, endShare, inEmergency } = await scene({ threshold: 4 });
    await endShare();
    await enter(alice, 'Penicillin');
    expect(await alice.emergencies.deposit(patient)).toMatchObject({ issuer: alice.keys.id, threshold: 4 });
    expect(await inEmergency()).toEqual(CURRENT);
  });

  it('includes an allergy sent to a doctor’s FHIR server after a share ended', async () => {
    const { alice, patient, endShare, inEmergency } = await scene();
    await endShare();
    const body = { ...allergyFixture('Penicillin'), patient: { reference: `Patient/${toHex(patient)}` } };
    expect(
      await createRouterCaller(createTestRouter(alice))('POST', 'AllergyIntolerance', { body }),
    ).toMatchObject({
      status: 201,
    });
    expect(await inEmergency()).toEqual(CURRENT);
  });

  it('includes an allergy regardless of its keywords', async () => {
    const { alice, patient, inEmergency } = await scene();
    await alice.records.upload({
      patient,
      records: [{ ...uploadRecordFixture(allergyFixture('Penicillin')), keywords: ['new'] }],
    });
    expect(await inEmergency()).toEqual(CURRENT);
  });

  it('includes entries that two people write concurrently', async () => {
    const { alice, maria, enter, endShare, inEmergency } = await scene();
    await endShare();
    await Promise.all([enter(alice, 'Penicillin'), enter(maria, 'Peanut')]);
    expect(await inEmergency()).toEqual({ ...CURRENT, allergies: ['Latex', 'Penicillin', 'Peanut'] });
  });

  it('stays current after an unrelated result, without the doctor opening any record', async () => {
    const { alice, maria, patient } = await scene();
    const lines = async () => (await maria.audit.whoHasSeen(patient)).lines.length;
    const before = await lines();
    await alice.records.upload({ patient, records: wearableReadings(1) });
    expect(await maria.emergencies.summaryStatus(patient)).toBe('current');
    expect(await lines()).toBe(before);
  });

  it('drops an allergy that the patient erases', async () => {
    const { maria, patient, enter, inEmergency } = await scene();
    const [peanut] = await enter(maria, 'Peanut');
    await maria.erasure.erase(patient, [peanut!.recordId], WITHOUT_SUMMARY);
    expect(await maria.emergencies.summaryStatus(patient)).toBe('behind');
    const [penicillin] = await enter(maria, 'Penicillin');
    await maria.erasure.erase(patient, [penicillin!.recordId]);
    expect(await inEmergency()).toEqual({ ...CURRENT, allergies: ['Latex'] });
  });

  it.each(['record.anchor', 'emergency.share', 'emergency.confirm'])(
    'is repaired by the next writer after a client failed at %s',
    async (kind) => {
      const { network, alice, patient, enter, endShare, inEmergency } = await scene();
      await enter(alice, 'Penicillin');
      await endShare();
      const wire = network.fetchOf(0);
      let failures = 0;
      const failing: typeof fetch = async (input, init) => {
        const { transaction = '' } = JSON.parse(typeof init?.body === 'string' ? init.body : '{}') as {
          transaction?: string;
        };
        if (!Buffer.from(transaction, 'base64url').includes(kind)) return await wire(input, init);
        failures += 1;
        throw new TypeError('fetch failed');
      };
      await network.clientOver(alice.keys, failing, 0).care.renewKeys(patient);
      expect(failures).toBeGreaterThan(0);
      await network.client(alice.keys).records.upload({ patient, records: wearableReadings(1) });
      expect(await inEmergency()).toEqual(CURRENT);
    },
  );
});

describe('an emergency doctor’s view of the summary', () => {
  it('the summary is marked incomplete after a writer skipped its update, until the next write', async () => {
    const { alice, patient, enter, begin, read } = await scene();
    await enter(alice, 'Penicillin', WITHOUT_SUMMARY);
    const emergency = await begin();
    expect(await read(emergency)).toEqual(BEHIND);
    await alice.records.upload({ patient, records: wearableReadings(1) });
    expect(await read(emergency)).toEqual(CURRENT);
  });

  it('the summary is marked incomplete but stays readable when a new key generation begins during the emergency', async () => {
    const { alice, patient, enter, begin, read, pass, inEmergency } = await scene();
    const emergency = await begin();
    await alice.care.startGeneration(patient);
    await enter(alice, 'Penicillin');
    expect(await read(emergency)).toEqual(BEHIND);
    pass(HOUR_MS);
    await alice.care.renewKeys(patient);
    expect(await inEmergency()).toEqual(CURRENT);
  });

  it('the summary is marked incomplete when a device has written since its last update', async () => {
    const { network, maria, patient, inEmergency } = await scene();
    const keys = network.person('watch');
    const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, keys);
    await maria.care.enrolDevice({ ...answer, categories: ['vital-signs'], months: [NOVEMBER] });
    await network.client(keys).records.upload({ patient, records: wearableReadings(1) });
    expect(await inEmergency()).toEqual({ ...BEHIND, summary: 'devices' });
  });

  it('the summary is marked incomplete when an allergy is not stored as FHIR, because it cannot show that allergy', async () => {
    const { alice, patient, inEmergency } = await scene();
    const note = { resource: utf8('Penicillin'), mediaType: 'text/plain', keywords: ['note'] };
    await alice.records.upload({ patient, records: [{ ...note, category: 'allergy', month: 'all' }] });
    expect(await inEmergency()).toEqual(BEHIND);
  });

  it('the result is marked incomplete when keywords narrow the search', async () => {
    const { bob, maria, patient, begin } = await scene();
    const note = { resource: utf8('{}'), category: 'emergency', month: 'all', keywords: ['latex'] };
    const [replaced] = await maria.records.upload({ patient, records: [note] });
    await maria.records.upload({ patient, records: [{ ...note, keywords: ['nickel'], amends: replaced! }] });
    const opening = await bob.emergencies.open(await begin(), { keywords: 'latex' });
    expect(opening).toMatchObject({ records: [], complete: false });
  });

  it('the summary is marked incomplete under rules version 3, where only the patient can renew the deposit', async () => {
    const { alice, maria, patient, enter, endShare, inEmergency } = await scene({ rules: 3 });
    await endShare();
    await enter(alice, 'Penicillin');
    expect(await inEmergency()).toEqual(BEHIND);
    await maria.care.renewKeys(patient);
    expect(await inEmergency()).toEqual({ ...CURRENT, complete: false, summary: 'unknown' });
  });
});

describe('a renewed deposit', () => {
  it('reveals nothing new to a former doctor or an earlier emergency’s doctor, even if they collude', async () => {
    const { network, maria, alice, bob, administrators, patient, enter, begin, inEmergency } = await scene();
    const dana = await registerAndApprove(network, 'dana', 'doctor');
    await administrators[0]!.care.assign(patient, dana.keys.id);
    await maria.care.acceptAssignment(dana.keys.id);
    await dana.care.renewKeys(patient);
    // Dana's keys include everything that an emergency releases: the index and body keys of the emergency
    // compartment.
    const kept = snapshotKeys(dana, CLINIC_MONTHS);
    const released: DelegateCompartment[] = kept.filter(({ name }) => name.category === 'emergency');
    const emergency = await begin();
    await bob.emergencies.open(emergency);
    let { height } = network;
    await enter(alice, 'Peanut');
    expect(findableWith(released, anchoredSince(network, height))).toHaveLength(1);
    expect(await openableWith(network, kept, anchoredSince(network, height))).toHaveLength(2);

    await bob.emergencies.end(emergency);
    ({ height } = network);
    await enter(alice, 'Penicillin');
    expect(findableWith(released, anchoredSince(network, height))).toEqual([]);
    expect(await failureCode(bob.emergencies.open(emergency))).toBe('not-enough-conversions');

    await dana.care.renewKeys(patient);
    kept.push(...snapshotKeys(dana, CLINIC_MONTHS));
    await administrators[0]!.care.endAssignment(patient, dana.keys.id);
    ({ height } = network);
    await enter(alice, 'Iodine');
    const later = anchoredSince(network, height);
    expect(later.length).toBeGreaterThan(1);
    expect([...findableWith(kept, later), ...(await openableWith(network, kept, later))]).toEqual([]);
    expect(await failureCode(dana.emergencies.optIn({ patient }))).toBe('not-permitted');
    expect(await inEmergency()).toMatchObject({
      allergies: ['Latex', 'Penicillin', 'Peanut'],
      complete: true,
    });
  });

  it('the deposit is never renewed for a patient who turned emergency access off', async () => {
    const { maria, alice, patient, enter, endShare } = await scene();
    await maria.emergencies.unshare(patient);
    await endShare();
    await enter(alice, 'Penicillin');
    await alice.emergencies.refresh(patient);
    expect(await failureCode(alice.emergencies.optIn({ patient }))).toBe('sharing-off');
    expect(await alice.emergencies.summaryStatus(patient)).toBe('off');
  });

  it('requests that are never countersigned do not delay the renewal, and the renewed deposit opens for the latest request', async () => {
    const { alice, patient, countersigner, enter, request, read, pass } = await scene();
    await request();
    await alice.care.startGeneration(patient);
    await enter(alice, 'Penicillin');
    expect(await alice.emergencies.summaryStatus(patient)).toBe('behind');
    pass(HOUR_MS);
    const waiting = await request();
    await alice.care.renewKeys(patient);
    await countersigner.emergencies.countersign(waiting);
    expect(await read(waiting)).toEqual(CURRENT);
  });
});
