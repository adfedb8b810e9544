/** A client remembers where each writer wrote and what matched there. That may change a search's cost, but never its result. */
import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import type { PhrClient, SearchResult } from '#client/sdk';
import { hmacs } from '../../../../crypto/hmac-count.ts';
import { Connection } from '../../../../client/sdk/network/connection.ts';
import { QUESTIONS_MAX } from '../../../../client/sdk/records/search/answers.ts';
import { PatientLogCache } from '../../../../client/sdk/records/search/record-log.ts';
import { SearchMemory } from '../../../../client/sdk/records/search/search-memory.ts';
import { fc } from '../../../seeded.ts';
import { byTier } from '../../../tier.ts';
import { NOVEMBER, openClinic, registerAndApprove } from '../support/clinic.ts';
import { DAY_MS } from '../support/region.ts';
import { makeErasable } from '../support/erasure.ts';

const CATEGORIES = ['laboratory', 'condition'];
const MONTHS = ['2019-03', '2026-10', NOVEMBER, 'all'];
const WORDS = ['apple', 'birch', 'cedar'];

const entry = (category: string, month: string, ...keywords: string[]) => ({
  resource: utf8(`${category} in ${month}`),
  category,
  month,
  keywords,
});

const idsOf = ({ hits }: SearchResult): string[] => hits.map(({ recordId }) => toHex(recordId)).toSorted();

async function setUp() {
  const clinic = await openClinic();
  const { network, maria, bob } = clinic;
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: [entry('encounter', NOVEMBER, 'first')] });
  const share = async () => {
    const terms = { patient, delegate: bob.keys.id, categories: CATEGORIES, months: MONTHS };
    return (await maria.sharing.grant({ ...terms, expiresAtMs: network.timeMs + 90 * DAY_MS })).grant;
  };
  return { ...clinic, patient, share };
}

async function hmacsOf(job: () => Promise<unknown>): Promise<number> {
  const before = hmacs.count;
  await job();
  return hmacs.count - before;
}

const some = (values: readonly string[]) => fc.shuffledSubarray([...values], { minLength: 1, maxLength: 2 });

const write = fc.record({
  isByDoctor: fc.boolean(),
  categories: some(CATEGORIES),
  months: some(MONTHS),
  words: some(WORDS),
  isUnlisted: fc.constantFrom(false, false, false, true),
});
const query = fc.record({
  categories: some(CATEGORIES),
  months: some(MONTHS),
  word: fc.constantFrom('*', ...WORDS),
});
const step = fc.oneof({ arbitrary: write, weight: 5 }, fc.constantFrom('renew' as const, 'erase' as const));

it('finds exactly the matching records after every write, renewal and erasure', async () => {
  const property = fc.property(
    fc.array(step, { minLength: 12, maxLength: 12 }),
    fc.array(query, { minLength: 4, maxLength: 4 }),
    async (steps, queries) => {
      const { network, maria, alice, bob, patient, share } = await setUp();
      const grant = await share();
      const stored: (Exclude<(typeof steps)[number], string> & { recordId: Uint8Array })[] = [];
      for (const one of steps) {
        if (one === 'renew') await maria.care.startGeneration(patient);
        else if (one === 'erase') {
          const last = stored.pop();
          if (last?.isByDoctor) await makeErasable(network, maria, [last.recordId]);
          if (last) await maria.erasure.erase(patient, [last.recordId]);
        } else {
          const [[category, ...categories], [month, ...months]] = [one.categories, one.months];
          const filing = one.isUnlisted
            ? { month: NOVEMBER, isUnlisted: true }
            : { alsoIn: { categories, months } };
          const records = [{ ...entry(category, month, ...one.words), ...filing }];
          const [{ recordId }] = await (one.isByDoctor ? alice : maria).records.upload({ patient, records });
          stored.push({
            ...one,
            ...(one.isUnlisted && { categories: [category], months: [NOVEMBER] }),
            recordId,
          });
        }
        for (const { categories, months, word } of queries) {
          const expected = stored
            .filter((record) => (word === '*' ? !record.isUnlisted : record.words.includes(word)))
            .filter((record) => record.categories.some((name) => categories.includes(name)))
            .filter((record) => record.months.some((month) => months.includes(month)))
            .map(({ recordId }) => toHex(recordId))
            .toSorted();
          const asked = { categories, months, keywords: word };
          expect(idsOf(await alice.records.search({ ...asked, patient }))).toEqual(expected);
          expect(idsOf(await bob.sharing.search({ ...asked, grant }))).toEqual(expected);
        }
      }
    },
  );
  await fc.assert(property, { numRuns: byTier(1, 3), endOnFailure: true });
});

describe('the cost of a search', () => {
  /** Maria has one record in each of 24 months, and a search of them costs at least two HMACs each. */
  const FILLED = 24;
  /** Every search of a key holder first checks her keys. */
  const KEY_CHECK = 1;

  async function openFilled() {
    const scene = await setUp();
    const { maria, alice, patient } = scene;
    const months = Array.from({ length: FILLED }, (_, i) =>
      new Date(Date.UTC(2026, 10 - i)).toISOString().slice(0, 7),
    );
    const records = months.map((month) => entry('laboratory', month, 'apple'));
    const uploaded = await maria.records.upload({ patient, records });
    const ask = async (keywords = 'apple', scope = {}): Promise<number> =>
      (await hmacsOf(() => alice.records.search({ patient, categories: CATEGORIES, keywords, ...scope }))) -
      KEY_CHECK;
    await ask();
    return { ...scene, uploaded, ask };
  }

  it('is nothing for a repeated question or a listing, and small after a write to one compartment', async () => {
    const { maria, patient, ask } = await openFilled();
    expect(await ask()).toBe(0);
    expect(await ask('*')).toBe(0);
    expect(await ask('apple', { months: MONTHS })).toBe(0);
    await maria.records.upload({ patient, records: [entry('laboratory', NOVEMBER, 'apple')] });
    await ask('*');
    expect(await ask()).toBeLessThan(5);
    expect(await ask('birch')).toBe(2 * FILLED);
  });

  it('is paid again after an erasure, a renewal of the keys, a sign-out, or many other questions', async () => {
    const { maria, alice, patient, uploaded, ask } = await openFilled();
    const events = [
      () => maria.erasure.erase(patient, [uploaded[0].recordId]),
      () => maria.care.startGeneration(patient),
      () => alice.signOut(),
      async () => {
        for (let i = 0; i < QUESTIONS_MAX; i += 1) await ask(`code:${i}`);
      },
    ];
    for (const event of events) {
      await event();
      await ask('*');
      expect(await ask()).toBeGreaterThanOrEqual(2 * FILLED);
      expect(await ask()).toBe(0);
    }
  });

  it('does not depend on the unchanged records in a repair that follows a write', async () => {
    const costs: number[] = [];
    for (const { maria, alice, patient, share } of [await setUp(), await openFilled()]) {
      await share();
      const chart = alice.chart({ patient });
      const repairAfterWrite = async (): Promise<number> => {
        await maria.records.upload({ patient, records: [entry('condition', NOVEMBER, 'birch')] });
        return await hmacsOf(async () => expect(await chart.repairShares()).toBe(true));
      };
      await repairAfterWrite();
      costs.push(await repairAfterWrite());
    }
    expect(costs[0]).toBeGreaterThan(0);
    // Each of the writer's compartments is asked once whether it has grown.
    expect(costs[1] - costs[0]).toBeLessThanOrEqual(2 * FILLED);
  });

  it('is paid for every search under a share that has ended', async () => {
    const { maria, bob, share } = await openFilled();
    const grant = await share();
    const ask = (): Promise<number> => hmacsOf(() => bob.sharing.search({ grant, keywords: 'apple' }));
    await ask();
    expect(await ask()).toBe(0);
    await maria.sharing.revoke(grant);
    expect(Math.min(await ask(), await ask())).toBeGreaterThan(0);
  });

  it('grows no faster than the chart for a delegate, although every generation has new writers', async () => {
    const { network, maria, bob, administrators, patient, share } = await setUp();
    const grant = await share();
    const costs: number[] = [];
    for (let stay = 1; stay <= 6; stay += 1) {
      const doctor = await registerAndApprove(network, `doctor ${stay}`, 'doctor');
      await administrators[0].care.assign(patient, doctor.keys.id);
      await maria.care.acceptAssignment(doctor.keys.id);
      await maria.care.startGeneration(patient);
      await doctor.records.upload({ patient, records: [entry('laboratory', NOVEMBER, 'apple')] });
      const colleague = network.client(bob.keys);
      await colleague.sharing.open(grant);
      costs.push(await hmacsOf(() => colleague.sharing.search({ grant, keywords: 'apple' })));
    }
    const growth = costs.slice(1).map((cost, i) => cost - costs[i]);
    expect(new Set(growth).size).toBe(1);
    expect(growth[0]).toBeGreaterThan(0);
  });
});

describe('a client that reads many charts', () => {
  async function openCharts() {
    const { network, alice, administrators } = await openClinic();
    const patients: PhrClient[] = [];
    for (const name of ['a', 'b', 'c']) {
      const client = await registerAndApprove(network, name, 'patient');
      await administrators[0].care.assign(client.keys.id, alice.keys.id);
      await client.care.acceptAssignment(alice.keys.id);
      await client.records.upload({
        patient: client.keys.id,
        records: [entry('laboratory', NOVEMBER, 'apple')],
      });
      patients.push(client);
    }
    const connection = new Connection({
      baseUrl: 'http://node.test',
      genesis: network.genesisBytes,
      nodeId: toHex(network.nodes[0].id),
      backend: network.backend,
      fetch: network.fetchOf(0),
      keys: alice.keys,
      clock: { now: () => network.timeMs },
    });
    return { connection, patients };
  }

  it('drops the least recently read log, and fetches it again when it is needed', async () => {
    const { connection, patients } = await openCharts();
    const [a, b, c] = patients.map(({ keys }) => keys.id);
    // There is room for two logs with one writer each.
    const logs = new PatientLogCache(connection, 35);
    const read = (patient: Uint8Array): Promise<number> => logs.read(patient, {}, ({ size }) => size);
    const [, size] = [await read(a), await read(b), await read(a), await read(c)];
    expect([a, b, c].map((patient) => logs.peek(patient) !== undefined)).toEqual([true, false, true]);
    expect(await read(b)).toBe(size);
  });

  it('keeps its search keys and answers within one bound', async () => {
    const { connection, patients } = await openCharts();
    const logs = new PatientLogCache(connection);
    let probes = 0;
    const sizesWith = async (memory: SearchMemory): Promise<number[]> => {
      const sizes: number[] = [];
      for (const { keys, vault } of patients) {
        await logs.read(keys.id, {}, (log) =>
          memory.use({ held: vault.keyrings[0].seeds }, log, ({ written }) => {
            const before = hmacs.count;
            for (const lane of log.lanes.values()) expect(written.of(lane).unlisted.size).toBe(0);
            probes += hmacs.count - before;
          }),
        );
        sizes.push(memory.size);
      }
      return sizes;
    };
    const [one, two, three] = await sizesWith(new SearchMemory());
    expect(three).toBeGreaterThan(two);
    for (const sizeMax of [two, one])
      expect(Math.max(...(await sizesWith(new SearchMemory(sizeMax))))).toBeLessThanOrEqual(sizeMax);
    // Other charts lose their guesses first, so that a round of a ward finds no compartment twice.
    const crowded = new SearchMemory(three - 1);
    await sizesWith(crowded);
    expect(probes).toBeGreaterThan(0);
    probes = 0;
    await sizesWith(crowded);
    expect(probes).toBe(0);
    // A chart that is too large alone keeps only its filled compartments.
    expect(Math.max(...(await sizesWith(new SearchMemory(one - 1))))).toBeLessThan(one);
  });
});
