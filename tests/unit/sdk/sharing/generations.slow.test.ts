import { describe, expect, it } from 'vitest';
import {
  deriveCompartment,
  derivePersonKeys,
  DOMAIN,
  encode,
  hash,
  sealBox,
  toHex,
  writerKit,
  type Compartment,
} from '#crypto';
import { deviceAnswer, type PhrClient } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import {
  NOVEMBER,
  openClinic,
  registerAndApprove,
  wearableReadings,
  type Clinic,
} from '../support/clinic.ts';
import { recordAbout } from '../privacy/clinic-day.ts';
import { anchoredSince, findableWith, openableWith, snapshotKeys } from '../support/key-snapshots.ts';

const DAY_MS = 24 * 3_600_000;
const MONTHS = [NOVEMBER, 'all'];

/** One way in which a person gets the keys to Maria's record and later loses access. */
interface End {
  /** Gives that person the keys. */
  readonly begin: (clinic: Clinic) => Promise<PhrClient>;
  readonly end: (clinic: Clinic, who: PhrClient) => Promise<unknown>;
}

const alice = (clinic: Clinic): Promise<PhrClient> => Promise.resolve(clinic.alice);

async function covering(clinic: Clinic): Promise<PhrClient> {
  const { network, maria, alice: doctor, bob } = clinic;
  const patient = maria.keys.id;
  await doctor.guardians.cover({ patient, doctors: [bob.keys.id], untilMs: network.timeMs + DAY_MS });
  return bob;
}

async function guarding({ network, maria, alice: doctor, administrators }: Clinic): Promise<PhrClient> {
  const gwen = await registerAndApprove(network, 'gwen', 'patient', 1);
  const [patient, guardian] = [maria.keys.id, gwen.keys.id];
  await administrators[0]!.guardians.propose({ patient, guardian, untilMs: network.timeMs + DAY_MS });
  await administrators[1]!.guardians.confirm(patient, guardian);
  await doctor.guardians.vouch(patient, guardian);
  return gwen;
}

const ENDS: Record<string, End> = {
  'the hospital ended the assignment': {
    begin: alice,
    end: ({ administrators, maria }, who) =>
      administrators[0]!.care.endAssignment(maria.keys.id, who.keys.id),
  },
  'she gave the assignment back': {
    begin: alice,
    end: ({ maria }, who) => who.care.endAssignment(maria.keys.id, who.keys.id),
  },
  'he was suspended': {
    begin: alice,
    end: ({ administrators }, who) => administrators[0]!.people.suspend(who.keys.id),
  },
  'her keys were changed, since others may have the old ones': {
    begin: alice,
    end: ({ network }, who) =>
      who.rotation.rotate(derivePersonKeys(network.backend, new Uint8Array(32).fill(5))),
  },
  'cover ran out': {
    begin: covering,
    end: async ({ network }) => {
      network.timeMs += 2 * DAY_MS;
    },
  },
  'cover ran out, and the next was named': {
    begin: covering,
    end: async ({ network, maria, alice: doctor }) => {
      network.timeMs += 2 * DAY_MS;
      const dana = await registerAndApprove(network, 'dana', 'doctor');
      const untilMs = network.timeMs + DAY_MS;
      await doctor.guardians.cover({ patient: maria.keys.id, doctors: [dana.keys.id], untilMs });
    },
  },
  'the covering doctor ended the cover': {
    begin: covering,
    end: ({ maria }, who) => who.guardians.endCover(maria.keys.id, who.keys.id),
  },
  'the doctor who named the cover is no longer in charge': {
    begin: covering,
    end: ({ administrators, maria, alice: doctor }) =>
      administrators[0]!.care.endAssignment(maria.keys.id, doctor.keys.id),
  },
  'a guardianship ran out': {
    begin: guarding,
    end: async ({ network }) => {
      network.timeMs += 2 * DAY_MS;
    },
  },
  'a guardianship was ended': {
    begin: guarding,
    end: ({ maria }, who) => who.guardians.end(maria.keys.id, who.keys.id),
  },
};

/** Adds a record from a new client that has nothing cached, and returns what was anchored. */
async function writtenAfterwards(
  { network, maria }: Clinic,
  as = maria,
): Promise<ReturnType<typeof anchoredSince>> {
  const height = network.height;
  const next = network.client(as.keys);
  await next.records.upload({ patient: maria.keys.id, records: wearableReadings(1, Date.UTC(2026, 10, 24)) });
  return anchoredSince(network, height);
}

describe('a record written after somebody’s access has ended', () => {
  it.each(Object.entries(ENDS))(
    'the person who lost access can neither find nor open a later record: %s',
    async (_, { begin, end }) => {
      const clinic = await openClinic();
      const { network, maria } = clinic;
      const who = await begin(clinic);
      await who.care.fetchKeys(maria.keys.id);
      const kept = snapshotKeys(who, MONTHS);
      // Control: records written before the access ends are readable.
      const before = await writtenAfterwards(clinic);
      expect(await openableWith(network, kept, before)).toHaveLength(1);
      expect(findableWith(kept, before)).toHaveLength(1);
      await end(clinic, who);
      const after = await writtenAfterwards(clinic);
      expect(after).toHaveLength(1);
      expect(await openableWith(network, kept, after)).toHaveLength(0);
      expect(findableWith(kept, after)).toHaveLength(0);
      // The end of an access starts one generation, not one for each record.
      const [first, second] = [network.height, await writtenAfterwards(clinic)];
      expect(second).toHaveLength(1);
      expect(network.height - first).toBeLessThanOrEqual(1);
    },
  );

  it.each(['ran out', 'was revoked by another client'])(
    'a later record is not found by the delegate of a grant that %s',
    async (how) => {
      const clinic = await openClinic();
      const { network, maria, alice: doctor, bob } = clinic;
      const { grant } = await doctor.sharing.grant({
        patient: maria.keys.id,
        delegate: bob.keys.id,
        categories: ['vital-signs'],
        months: [NOVEMBER],
        expiresAtMs: network.timeMs + DAY_MS,
        purpose: 'TREAT',
      });
      const { terms } = await bob.sharing.open(grant);
      const kept = terms.compartments.map(({ compartment }) => compartment);
      expect(findableWith(kept, await writtenAfterwards(clinic))).toHaveLength(1);
      if (how === 'ran out') network.timeMs += 2 * DAY_MS;
      else await doctor.submit('grant.revoke', { grant });
      expect(findableWith(kept, await writtenAfterwards(clinic))).toHaveLength(0);
    },
  );

  it('one share can cover the records of all key generations, however often access has been withdrawn', async () => {
    const { network, maria, bob } = await openClinic();
    const patient = maria.keys.id;
    const selection = { patient, categories: CATEGORIES, months: [NOVEMBER] };
    const days = [20, 21, 22, 23, 24, 25];
    for (const day of days) {
      await maria.records.upload({ patient, records: wearableReadings(1, Date.UTC(2026, 10, day)) });
      await maria.care.startGeneration(patient);
    }
    const { grant } = await maria.sharing.grant({
      ...selection,
      delegate: bob.keys.id,
      expiresAtMs: network.timeMs + DAY_MS,
      purpose: 'TREAT',
    });
    expect((await bob.sharing.search({ grant, keywords: '*' })).hits).toHaveLength(days.length);
  });

  it('a new device finds the record after 40 years in which access has ended 50 times', async () => {
    const { network, maria } = await openClinic();
    const patient = maria.keys.id;
    const write = async (word: string): Promise<void> => {
      const month = new Date(network.timeMs).toISOString().slice(0, 7);
      await maria.records.upload({ patient, records: [recordAbout(word, 'condition', month)] });
    };
    for (let i = 0; i < 50; i++) {
      await write(i % 10 === 0 ? 'rare' : 'frequent');
      network.timeMs += 0.8 * 365 * DAY_MS;
      await maria.care.startGeneration(patient);
    }
    const search = { patient, categories: CATEGORIES, keywords: 'rare' };
    const { hits, complete } = await network.client(maria.keys).records.search(search);
    expect([hits.length, complete]).toEqual([5, true]);
    expect(new Set(hits.map(({ compartment }) => compartment.generation)).size).toBe(5);
  });

  it('two writers who start a key generation concurrently end up using the same one', async () => {
    const clinic = await openClinic();
    const { network, maria, alice: doctor, administrators } = clinic;
    const dana = await registerAndApprove(network, 'dana', 'doctor');
    const patient = maria.keys.id;
    await administrators[0]!.care.assign(patient, dana.keys.id);
    await maria.care.acceptAssignment(dana.keys.id);
    await administrators[0]!.care.endAssignment(patient, doctor.keys.id);
    const height = network.height;
    const both = [maria, dana].map(({ keys }) => network.client(keys));
    await Promise.all(
      both.map((client, i) =>
        client.records.upload({ patient, records: wearableReadings(1, Date.UTC(2026, 10, 24 + i)) }),
      ),
    );
    expect(anchoredSince(network, height)).toHaveLength(2);
    const selection = { patient, categories: ['vital-signs'], months: [NOVEMBER], keywords: '*' };
    for (const { keys } of [maria, dana]) {
      const { hits } = await network.client(keys).records.search(selection);
      expect(hits.map(({ compartment }) => compartment.generation)).toEqual([1, 1]);
    }
  });
});

/** Seals arbitrary contents, as a custodian's modified client could. */
async function plant(
  { network, maria }: Clinic,
  from: PhrClient,
  to: { readonly id: Uint8Array; readonly seal: Uint8Array },
  contents: object,
): Promise<void> {
  const patient = maria.keys.id;
  const box = sealBox(network.backend, {
    sender: { id: from.keys.id, secretKey: from.keys.sign.secretKey },
    recipientSeal: to.seal,
    context: hash(DOMAIN.keyring, network.chainId, patient, to.id),
    plaintext: encode({ version: 1, patient, seeds: [], kits: [], devices: [], ...contents }),
  });
  const [link] = await from.put([{ codec: 'raw', bytes: box }]);
  const entries = [{ recipient: to.id, box: link! }];
  await from.submit('keyring.update', { patient, entries, kitSerial: 0 });
}

describe('keys that a doctor in charge planted to use after her departure', () => {
  const SECRET = new Uint8Array(32).fill(7);
  const planted = ({ network }: Clinic, generation: number): Compartment =>
    deriveCompartment(network.backend, SECRET, { category: 'vital-signs', generation, period: NOVEMBER });

  it.each(['the patient', 'another doctor'])('planted keys are not used for writing by %s', async (whom) => {
    const clinic = await openClinic();
    const { network, maria, alice: doctor, administrators } = clinic;
    const patient = maria.keys.id;
    const dana = await registerAndApprove(network, 'dana', 'doctor');
    await administrators[0]!.care.assign(patient, dana.keys.id);
    await maria.care.acceptAssignment(dana.keys.id);
    const writer = whom === 'the patient' ? maria : dana;
    const { id, publicKeys } = { id: writer.keys.id, publicKeys: writer.keys.publicKeys };
    for (const generation of [2, 3])
      await plant(
        clinic,
        doctor,
        { id, seal: publicKeys.seal },
        {
          seeds: Array.from({ length: generation - 1 }, (_, i) => ({
            category: 'vital-signs',
            generation: 2 + i,
            seed: SECRET,
          })),
        },
      );
    await maria.care.endAssignment(patient, doctor.keys.id);
    for (let day = 0; day < 3; day++) {
      const after = await writtenAfterwards(clinic, writer);
      expect(after).toHaveLength(1);
      expect(
        await openableWith(
          network,
          [2, 3, 4].map((one) => planted(clinic, one)),
          after,
        ),
      ).toHaveLength(0);
      // The patient can still find the new record.
      const own = network.client(maria.keys);
      const { hits } = await own.records.search({
        patient,
        categories: ['vital-signs'],
        months: [NOVEMBER],
        keywords: '*',
      });
      expect(hits).toHaveLength(day + 1);
    }
  });

  it('planted keys cannot hide a device’s readings from the patient, before or after a custodian signs in', async () => {
    const clinic = await openClinic();
    const { network, maria, alice: doctor, administrators } = clinic;
    const patient = maria.keys.id;
    const watch = derivePersonKeys(network.backend, new Uint8Array(32).fill(99));
    const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, watch);
    await maria.care.enrolDevice({ ...answer, categories: ['vital-signs'], months: [NOVEMBER] });
    const own = planted(clinic, 0xffff_ffff);
    const kit = writerKit(network.backend, own, watch.id, 0);
    await plant(clinic, doctor, { id: watch.id, seal: watch.publicKeys.seal }, { kits: [kit] });
    await administrators[0]!.care.endAssignment(patient, doctor.keys.id);
    const selection = { patient, categories: ['vital-signs'], months: [NOVEMBER], keywords: '*' };
    for (const day of [24, 25]) {
      const height = network.height;
      await network
        .client(watch)
        .records.upload({ patient, records: wearableReadings(1, Date.UTC(2026, 10, day)) });
      expect(findableWith([own], anchoredSince(network, height))).toHaveLength(0);
      const reader = network.client(maria.keys);
      expect((await reader.records.search(selection)).hits).toHaveLength(day - 23);
      await reader.care.startGeneration(patient);
    }
  });
});

describe('keyring boxes', () => {
  it('a keyring box has the same length whether access was withdrawn once or four times', async () => {
    const { network, maria } = await openClinic(3);
    const lengths = new Set<number>();
    for (let i = 0; i < 4; i++) {
      await maria.care.startGeneration(maria.keys.id);
      const [link] = maria.vault.keyrings[0]!.boxes.slice(-1);
      lengths.add(network.blocks.get(link!)!.length);
    }
    expect([...lengths]).toHaveLength(1);
    const { seeds, devices } = maria.vault.keyrings[0]!;
    const anew = network.client(maria.keys);
    await anew.care.fetchKeys(maria.keys.id);
    const textOf = (list: typeof seeds): string[] => list.map(({ seed }) => toHex(seed)).toSorted();
    expect(textOf(anew.vault.keyrings[0]!.seeds)).toEqual(textOf(seeds));
    expect(anew.vault.keyrings[0]!.devices).toEqual(devices);
  });
});
