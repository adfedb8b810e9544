import { describe, expect, it, vi } from 'vitest';
import { deriveCompartment, DOMAIN, encode, hash, sealBox } from '#crypto';
import { Reconciler } from '../../../../client/sdk/keys/keyring/reconciler.ts';
import {
  failureCode,
  NOVEMBER,
  openClinic,
  openClinicWithSeedLists,
  registerAndApprove,
  selectAllRecords,
  wearableReadings,
} from '../support/clinic.ts';
import { anchoredSince, openableWith } from '../support/key-snapshots.ts';

const DAY_MS = 86_400_000;
const SEED = new Uint8Array(32).fill(7);

/** Stores a box with these contents, or with noise, in the recipient's slot for keys from custodians. */
async function sealTo({ network, maria }, sender, recipient, kitSerial, seeds?) {
  const { backend, chainId } = network;
  const patient = maria.keys.id;
  const bytes = seeds
    ? sealBox(backend, {
        sender: { id: sender.keys.id, secretKey: sender.keys.sign.secretKey },
        recipientSeal: recipient.keys.seal.publicKey,
        context: hash(DOMAIN.keyring, chainId, patient, recipient.keys.id),
        plaintext: encode({ version: 1, patient, seeds, kits: [], devices: [] }),
      })
    : backend.random(2048);
  const [box] = await sender.put([{ codec: 'raw', bytes }]);
  await sender.submit('keyring.update', {
    patient,
    entries: [{ recipient: recipient.keys.id, box }],
    kitSerial,
  });
}

/** Searches everything on a new device. */
async function searchAnew({ network, maria }, person = maria) {
  const search = { ...selectAllRecords(maria.keys.id), months: undefined, keywords: '*' };
  const { hits, complete, gap } = await network.client(person.keys).records.search(search);
  return { found: hits.length, complete, gap };
}

describe.each([3, 4])('under rules version %i, a doctor who leaves', (rules) => {
  it.each(['maria', 'alice'])(
    'cannot make the records that %s wrote under her key generation unreadable',
    async (writer) => {
      const clinic = await openClinicWithSeedLists(rules);
      const { network, maria, alice, administrators } = clinic;
      const patient = maria.keys.id;
      await alice.care.startGeneration(patient);
      await network.client(clinic[writer].keys).records.upload({ patient, records: wearableReadings(3) });
      await sealTo(clinic, alice, maria, 1);
      await administrators[0].care.endAssignment(patient, alice.keys.id);
      expect(await searchAnew(clinic)).toEqual({ found: 3, complete: true });
    },
  );

  it('the patient’s search is marked incomplete if the doctor wrote records under keys that she never shared', async () => {
    const clinic = await openClinicWithSeedLists(rules);
    const { maria, alice, administrators } = clinic;
    const patient = maria.keys.id;
    await maria.records.upload({ patient, records: wearableReadings(1) });
    await alice.care.fetchKeys(patient);
    const seeds = [...alice.vault.keyrings[0].seeds, { category: 'vital-signs', generation: 1, seed: SEED }];
    await sealTo(clinic, alice, alice, 1, seeds);
    // Disable the repair, because an unmodified client would give Maria the keys before it writes.
    const repair = vi.spyOn(Reconciler.prototype, 'repair').mockResolvedValue(true);
    await alice.records.upload({ patient, records: wearableReadings(2, Date.UTC(2026, 10, 23)) });
    repair.mockRestore();
    await administrators[0].care.endAssignment(patient, alice.keys.id);
    expect(await searchAnew(clinic)).toEqual({ found: 1, complete: false, gap: 'keys-missing' });
  });

  it.each(['maria', 'alice'])(
    'cannot read later records with keys that he planted on %s while covering',
    async (victim) => {
      const clinic = await openClinicWithSeedLists(rules);
      const { network, maria, alice, bob } = clinic;
      const patient = maria.keys.id;
      await alice.guardians.cover({ patient, doctors: [bob.keys.id], untilMs: network.timeMs + DAY_MS });
      const name = { category: 'vital-signs', generation: 1 };
      await sealTo(clinic, bob, clinic[victim], 1, [{ ...name, seed: SEED }]);
      await clinic[victim].care.fetchKeys(patient);
      await maria.submit('cover.end', { patient, doctor: bob.keys.id });
      const height = network.height;
      await clinic[victim].records.upload({ patient, records: wearableReadings(1) });
      const planted = deriveCompartment(network.backend, SEED, { ...name, period: NOVEMBER });
      const written = anchoredSince(network, height);
      expect([written.length, await openableWith(network, [planted], written)]).toEqual([1, []]);
      expect(await searchAnew(clinic)).toMatchObject({ found: 1 });
    },
  );
});

describe('a covering doctor who was never given the keys', () => {
  const scene = async (rules) => {
    const clinic = await openClinic(rules);
    const { network, maria, alice, bob } = clinic;
    const patient = maria.keys.id;
    await alice.submit('cover.create', { patient, doctors: [bob.keys.id], untilMs: network.timeMs + DAY_MS });
    const plant = () =>
      sealTo(clinic, bob, maria, 0, [{ category: 'vital-signs', generation: 1, seed: SEED }]);
    return { ...clinic, patient, plant };
  };

  it('cannot seal keys to the patient', async () => {
    expect(await failureCode((await scene(4)).plant())).toBe('not-a-reader');
  });

  it('cannot read later records with keys that he planted on the patient under rules version 3', async () => {
    const { network, maria, bob, patient, plant } = await scene(3);
    await plant();
    await maria.care.fetchKeys(patient);
    await maria.guardians.endCover(patient, bob.keys.id);
    await maria.records.upload({ patient, records: wearableReadings(1) });
    const planted = deriveCompartment(network.backend, SEED, {
      category: 'vital-signs',
      generation: 1,
      period: NOVEMBER,
    });
    const written = anchoredSince(network, 0);
    expect([written.length, await openableWith(network, [planted], written)]).toEqual([1, []]);
  });
});

it('a reassigned doctor is told that records from the interim are missing, until she is given the keys', async () => {
  const clinic = await openClinic();
  const { network, maria, alice, administrators } = clinic;
  const patient = maria.keys.id;
  const dana = await registerAndApprove(network, 'dana', 'doctor');
  await administrators[0].care.assign(patient, dana.keys.id);
  await maria.care.acceptAssignment(dana.keys.id);
  await maria.records.upload({ patient, records: wearableReadings(1) });
  await maria.care.endAssignment(patient, alice.keys.id);
  await maria.records.upload({ patient, records: wearableReadings(2, Date.UTC(2026, 10, 23)) });
  await administrators[0].care.assign(patient, alice.keys.id);
  await maria.submit('assignment.accept', { patient, doctor: alice.keys.id });
  await dana.care.startGeneration(patient);
  expect(await searchAnew(clinic, alice)).toEqual({ found: 1, complete: false, gap: 'keys-missing' });
  await dana.care.giveKeys(patient, alice.keys.id);
  expect(await searchAnew(clinic, alice)).toEqual({ found: 3, complete: true });
});

it('the patient summary of a doctor who lacks keys does not deny an allergy from the interim', async () => {
  const { network, maria, alice, administrators } = await openClinic();
  const patient = maria.keys.id;
  const add = (code) => maria.chart().create({ resourceType: 'AllergyIntolerance', code });
  await add({ coding: [{ system: 'http://snomed.info/sct', code: '716186003' }], text: 'No known allergy' });
  await maria.care.endAssignment(patient, alice.keys.id);
  await add({ text: 'Penicillin' });
  await administrators[0].care.assign(patient, alice.keys.id);
  await maria.submit('assignment.accept', { patient, doctor: alice.keys.id });
  const { bytes } = await (await network.client(alice.keys).chart({ patient }).export()).summary();
  const { section } = JSON.parse(new TextDecoder().decode(bytes)).entry[0].resource;
  expect(section.find(({ title }) => /allerg/i.test(title)).text.div).toContain('not everything is shared');
});
