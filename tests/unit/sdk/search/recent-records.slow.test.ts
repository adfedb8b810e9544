import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient, SearchResult } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import { openClinic, wearableReadings, type Clinic } from '../support/clinic.ts';
import { fetchUrl } from '../support/fake-responses.ts';

const WEEK_MS = 7 * 24 * 3_600_000;

describe('a search of a patient’s recent records', () => {
  let clinic: Clinic;
  let sinceMs: number;

  beforeAll(async () => {
    clinic = await openClinic();
    const { network, maria, alice } = clinic;
    const patient = maria.keys.id;
    for (let i = 0; i < 30; i += 1)
      await maria.records.upload({ patient, records: wearableReadings(2, network.timeMs, i) });
    network.timeMs += 2 * WEEK_MS;
    sinceMs = network.timeMs;
    await maria.records.upload({ patient, records: wearableReadings(3, network.timeMs, 40) });
    await alice.records.upload({ patient, records: wearableReadings(1, network.timeMs, 41) });
  });

  const idsOf = ({ hits }: SearchResult): string[] => hits.map(({ recordId }) => toHex(recordId)).toSorted();

  /** Searches on a new device since `sinceMs`, and counts the anchors that it received. */
  const look = async (
    keywords: string,
  ): Promise<{ found: SearchResult; anchors: number; whole: string[] }> => {
    const { network, maria } = clinic;
    const search = { patient: maria.keys.id, categories: CATEGORIES, keywords };
    let anchors = 0;
    network.tampering.log = (all) => {
      anchors += all.length;
      return all;
    };
    const found = await network.client(maria.keys).records.search({ ...search, sinceMs });
    network.tampering = {};
    const all = await network.client(maria.keys).records.search(search);
    const whole = idsOf({ ...all, hits: all.hits.filter(({ timeMs }) => timeMs >= sinceMs) });
    return { found, anchors, whole };
  };

  it('fetches only a small part of a long log, and returns a complete result', async () => {
    for (const [keywords, count] of [
      ['*', 4],
      ['heart', undefined],
    ] as const) {
      const { found, anchors, whole } = await look(keywords);
      expect(idsOf(found)).toEqual(whole);
      expect([found.complete, found.matched]).toEqual([true, 'device']);
      expect(found.hits.length).toBe(count ?? whole.length);
      expect(anchors).toBeLessThan(15);
    }
  });

  /** A new device whose log responses hold one anchor each. `ask` runs before each log request. */
  const slowly = (ask: (nth: number) => Promise<void> | void): { client: PhrClient; anchors: string[] } => {
    const { network, maria } = clinic;
    const anchors: string[] = [];
    network.tampering = {
      logBytesMax: 1,
      log: (all) => {
        anchors.push(...all.map(toHex));
        return all;
      },
    };
    const wire = network.fetchOf();
    let asked = 0;
    const client = network.clientOver(maria.keys, async (input, init) => {
      if (fetchUrl(input).endsWith('/log')) await ask(++asked);
      return await wire(input, init);
    });
    return { client, anchors };
  };

  it('finishes before a concurrent read of the whole log, and no anchor is fetched twice', async () => {
    const { network, maria } = clinic;
    const search = { patient: maria.keys.id, categories: CATEGORIES, keywords: '*' };
    const all = await network.client(maria.keys).records.search(search);
    const begun = Promise.withResolvers<void>();
    const seen = Promise.withResolvers<void>();
    const { client, anchors } = slowly(async (nth) => {
      begun.resolve();
      // The oldest anchors arrive only after the recent search has finished, so waiting for the whole log
      // would hang.
      if (nth > 15) await seen.promise;
    });
    const whole = client.records.search(search);
    await begun.promise;
    const recent = await client.records.search({ ...search, sinceMs });
    expect(idsOf(recent)).toEqual(
      idsOf({ ...all, hits: all.hits.filter(({ timeMs }) => timeMs >= sinceMs) }),
    );
    expect(recent.complete).toBe(true);
    expect(anchors.length).toBeLessThanOrEqual(15);
    seen.resolve();
    expect((await whole).hits).toEqual(all.hits);
    expect(anchors.length).toBeGreaterThan(30);
    expect(new Set(anchors).size).toBe(anchors.length);
    network.tampering = {};
  });

  it('completes for the remaining caller when others who shared its requests abort', async () => {
    const { network, maria } = clinic;
    const search = { patient: maria.keys.id, categories: CATEGORIES, keywords: '*' };
    const all = await network.client(maria.keys).records.search(search);
    const leaving = new AbortController();
    const begun = Promise.withResolvers<void>();
    const { client } = slowly((nth) => {
      begun.resolve();
      if (nth === 5) leaving.abort();
    });
    const { signal } = leaving;
    const left = [client.records.search(search, { signal })];
    await begun.promise;
    left.push(client.records.search(search, { signal }));
    const stayed = client.records.search(search);
    expect((await Promise.allSettled(left)).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
    expect((await stayed).hits).toEqual(all.hits);
    network.tampering = {};
  });

  it('finds a record that is filed under a month long ago, by reading the whole log', async () => {
    const { maria } = clinic;
    const [old] = wearableReadings(1, Date.UTC(1987, 4, 3), 50);
    await maria.records.upload({ patient: maria.keys.id, records: [{ ...old!, month: '1987-05' }] });
    const { found, anchors, whole } = await look('*');
    expect(found.hits).toHaveLength(5);
    expect(idsOf(found)).toEqual(whole);
    expect(anchors).toBeGreaterThan(30);
  });

  it('omits a backdated record from the initial result, and reports the result as incomplete', async () => {
    const { network, maria } = clinic;
    let anchors = 0;
    network.tampering.log = (all) => {
      anchors += all.length;
      return all;
    };
    const search = { patient: maria.keys.id, categories: CATEGORIES, keywords: '*', sinceMs };
    const { hits, complete } = await network
      .client(maria.keys)
      .records.search({ ...search, isFirstLook: true });
    network.tampering = {};
    expect([hits.length, complete]).toEqual([4, false]);
    expect(anchors).toBeLessThan(15);
  });

  it('a client that has searched before finds both new and older records, without duplicates', async () => {
    const { network, maria } = clinic;
    const client: PhrClient = network.client(maria.keys);
    const search = { patient: maria.keys.id, categories: CATEGORIES, keywords: '*' };
    const before = await client.records.search({ ...search, sinceMs });
    await maria.records.upload({ patient: maria.keys.id, records: wearableReadings(1, network.timeMs, 60) });
    expect((await client.records.search({ ...search, sinceMs })).hits).toHaveLength(before.hits.length + 1);
    expect((await client.records.search(search)).hits).toHaveLength(66);
  });
});
