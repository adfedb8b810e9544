import { describe, expect, it } from 'vitest';
import { deriveCompartment, toHex } from '#crypto';
import { BACK_LINKS_MAX, readGenerations, SUPPLEMENTS_MAX } from '#consensus/ledger';
import {
  adoptNewestRules,
  failureCode,
  NOVEMBER,
  openClinic,
  registerAndApprove,
  wearableReadings,
} from '../support/clinic.ts';
import {
  committedTransactions,
  generationOf,
  newestSerial,
  seedsOpenedWith,
  startByHand,
} from '../support/generations.ts';
import { anchoredSince, openableWith } from '../support/key-snapshots.ts';

const NOISE = new Uint8Array(32).fill(9);

/** Sets up Maria with two doctors: Alice, who may be dishonest, and Dana. */
async function scene(rules?: number) {
  const clinic = await openClinic(rules);
  const { network, maria, administrators } = clinic;
  const patient = maria.keys.id;
  let written = 0;
  const assign = async (name) => {
    const doctor = await registerAndApprove(network, name, 'doctor');
    await administrators[0].care.assign(patient, doctor.keys.id);
    await maria.care.acceptAssignment(doctor.keys.id);
    return doctor;
  };
  const write = (writer, more = {}) => {
    const [record] = wearableReadings(1, Date.UTC(2026, 10, 1) + 3_600_000 * written++);
    return writer.records.upload({ patient, records: [{ ...record, ...more }] });
  };
  /** Returns the records that this person can open on a new device. */
  const read = async (person, category = 'vital-signs') => {
    const { records } = network.client(person.keys);
    const { hits, complete } = await records.search({ patient, categories: [category], keywords: '*' });
    return { opened: (await records.openAll(hits)).length, complete };
  };
  /** Returns the records that a new reader can open with only the box that `giver` seals now. */
  const readAsNewcomer = async (giver) => {
    await giver.guardians.cover({
      patient,
      doctors: [clinic.bob.keys.id],
      untilMs: network.timeMs + 86_400_000,
    });
    return await read(clinic.bob);
  };
  const sealings = () =>
    committedTransactions(network).filter(({ kind }) => kind.startsWith('keyring.')).length;
  return { ...clinic, patient, dana: await assign('dana'), assign, write, read, readAsNewcomer, sealings };
}

const withLinks = (change) => ({ alter: (body) => ({ ...body, backLinks: body.backLinks.flatMap(change) }) });

describe('the first honest write after a dishonest generation start', () => {
  it.each([
    ['no fault', () => ({}), 1],
    ['no box for the patient', ({ alice, dana }) => ({ to: [alice, dana] }), 1],
    ['a box that was never stored', ({ maria }) => ({ unstored: maria }), 1],
    [
      'another reader’s box for the patient',
      () => ({
        alter: (body) => ({
          ...body,
          entries: body.entries.with(0, { ...body.entries[0], box: body.entries[1].box }),
        }),
      }),
      1,
    ],
    ['no box for the writer', ({ alice }) => ({ to: [alice] }), 2],
    ['an unstored box for the writer', ({ dana }) => ({ unstored: dana }), 2],
    ['no back link', () => withLinks(() => []), 2],
    ['a false back link', () => withLinks((link) => ({ ...link, full: NOISE })), 2],
    ['a false summary link', () => withLinks((link) => ({ ...link, summary: NOISE })), 2],
    ['a false summary commitment', () => ({ commit: (sound) => ({ ...sound, summary: NOISE }) }), 2],
  ])('restores the whole record for every reader: %s', async (_, fault, serial) => {
    const all = await scene();
    const { network, patient, maria, alice, dana, write, read, readAsNewcomer, sealings } = all;
    await write(alice);
    await startByHand(network, patient, alice, { to: [maria, alice, dana], ...fault(all) });
    await write(dana);
    expect(newestSerial(network, patient)).toBe(serial);
    const repaired = sealings();
    await write(network.client(dana.keys));
    expect(sealings()).toBe(repaired);
    expect(await read(maria)).toEqual({ opened: 3, complete: true });
    expect(await readAsNewcomer(dana)).toEqual({ opened: 3, complete: true });
  });
});

it('repairs broken back links even if they do not all fit in one generation, and then starts no further generations', async () => {
  const { network, patient, maria, alice, dana, write, readAsNewcomer } = await scene();
  await write(dana);
  for (let i = 0; i <= BACK_LINKS_MAX; i++) await startByHand(network, patient, alice, { to: [maria, dana] });
  for (let i = 0; i < 3; i++) await write(dana);
  expect(newestSerial(network, patient)).toBe(BACK_LINKS_MAX + 3);
  expect(await readAsNewcomer(dana)).toEqual({ opened: 4, complete: true });
});

it('a departed doctor who started a generation can read earlier records, but not later ones', async () => {
  const { network, patient, maria, alice, dana, administrators, write } = await scene();
  await write(alice);
  await startByHand(network, patient, alice, { to: [maria, alice, dana] });
  await write(dana);
  await administrators[0].care.endAssignment(patient, alice.keys.id);
  await write(dana);
  const compartments = (await seedsOpenedWith(network, patient, [alice]))
    .filter(({ category }) => category === 'vital-signs')
    .map(({ seed, ...name }) => deriveCompartment(network.backend, seed, { ...name, period: NOVEMBER }));
  const written = anchoredSince(network, 0);
  expect([written.length, (await openableWith(network, compartments, written)).length]).toEqual([3, 2]);
});

it('two devices that write a new patient’s first records concurrently agree on one generation and keep both labels', async () => {
  const { network } = await openClinic();
  const { keys } = await registerAndApprove(network, 'nina', 'patient');
  const labels = ['study-a', 'study-b'];
  const [one, two] = labels.map(() => network.client(keys));
  const records = wearableReadings(2).map((record, i) => ({ ...record, labels: [labels[i]] }));
  // Searching first makes the second device generate its own draft secret.
  await two.records.search({ patient: keys.id, categories: [labels[1]], keywords: '*' });
  await Promise.all(
    [one, two].map((device, i) => device.records.upload({ patient: keys.id, records: [records[i]] })),
  );
  const third = network.client(keys);
  const { hits } = await third.records.search({ patient: keys.id, categories: labels, keywords: '*' });
  expect([newestSerial(network, keys.id), (await third.records.openAll(hits)).length]).toEqual([0, 2]);
});

describe('the ledger', () => {
  it.each([
    ['a serial that is already used', { kitSerial: 0 }],
    ['a serial that skips one', { kitSerial: 2 }],
    ['a link to itself', { backLinks: [{ serial: 1, full: NOISE, summary: NOISE }] }],
  ])('refuses a generation start with %s', async (_, change) => {
    const { network, maria, alice } = await openClinic();
    const start = startByHand(network, maria.keys.id, alice, {
      to: [maria],
      alter: (body) => ({ ...body, ...change }),
    });
    expect(await failureCode(start)).toBe('kit-serial-wrong');
  });

  it('no longer accepts new keys through a keyring update, or a box for an unrelated person', async () => {
    const { network, maria, alice, bob } = await openClinic();
    const patient = maria.keys.id;
    const { entries } = generationOf(network, patient, 0);
    for (const serial of [{ kitSerial: 1 }, {}])
      expect(await failureCode(alice.submit('keyring.update', { patient, entries, ...serial }))).toBe(
        'kit-serial-wrong',
      );
    expect(await failureCode(startByHand(network, patient, alice, { to: [bob] }))).toBe(
      'recipient-not-allowed',
    );
  });

  it('keeps the key supplements from the migration and from the patient, however many others are added', async () => {
    const { network, patient, maria, alice, assign, write, read } = await scene(3);
    await adoptNewestRules(network);
    await alice.care.startGeneration(patient);
    await write(maria, { labels: ['study-a'] });
    const state = () => readGenerations((key) => network.state.get(key), patient);
    const kept = state().supplements;
    const [block] = await alice.put([{ codec: 'raw', bytes: NOISE }]);
    const send = (by, after = state().supplementCount) =>
      by.submit('keyring.supplement', { patient, kitSerial: 1, supplement: { block, after } });
    expect(await failureCode(send(alice, 1))).toBe('kit-serial-wrong');
    await send(alice);
    for (let i = 0; i < SUPPLEMENTS_MAX - 2; i++) await send(await assign(`doctor ${i}`));
    expect([state().supplements.length, state().supplements.slice(0, 2)]).toEqual([SUPPLEMENTS_MAX, kept]);
    expect(await read(maria, 'study-a')).toEqual({ opened: 1, complete: true });
  });
});

describe('a patient from before version 4', () => {
  async function earlierPatient() {
    const all = await scene(3);
    await all.write(all.alice);
    await all.maria.care.startGeneration(all.patient);
    await all.write(all.maria, { labels: ['study-a'] });
    await adoptNewestRules(all.network);
    return all;
  }

  it('is migrated when a doctor starts the next generation, and keeps all records and labels', async () => {
    const { network, patient, maria, alice, dana, bob, administrators, write, read, readAsNewcomer } =
      await earlierPatient();
    await write(dana);
    expect(newestSerial(network, patient)).toBe(1);
    await administrators[0].care.endAssignment(patient, alice.keys.id);
    await write(dana, { labels: ['study-a'] });
    expect(toHex(generationOf(network, patient, 2).starter)).toBe(toHex(dana.keys.id));
    expect(await readAsNewcomer(dana)).toEqual({ opened: 4, complete: true });
    for (const reader of [maria, bob])
      expect(await read(reader, 'study-a')).toEqual({ opened: 2, complete: true });
  });

  it.each([
    ['no seeds', []],
    ['false seeds', [0, 1].map((generation) => ({ category: 'vital-signs', generation, seed: NOISE }))],
  ])('loses nothing when a doctor migrates her with %s', async (_, seeds) => {
    const { network, patient, maria, alice, dana, write, read, readAsNewcomer, sealings } =
      await earlierPatient();
    await startByHand(network, patient, alice, {
      to: [maria, alice, dana],
      supplement: { seeds, devices: [] },
    });
    expect(await read(maria)).toEqual({ opened: 2, complete: true });
    await write(network.client(dana.keys));
    const repaired = sealings();
    await write(network.client(dana.keys));
    expect(sealings()).toBe(repaired);
    expect(await readAsNewcomer(dana)).toEqual({ opened: 4, complete: true });
  });
});
