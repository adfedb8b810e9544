import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { concatBytes, decode, encode, toHex } from '#crypto';
import { decodeTransaction, signTransaction, stateKeys, type Transaction } from '#consensus/ledger';
import type { PhrClient, SearchResult } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import { PatientLog } from '../../../../client/sdk/records/search/patient-log.ts';
import { failureCode, openClinic, wearableReadings, type Clinic } from '../support/clinic.ts';
import { createRecordLog, MemoryRows } from '#testing/fake-record-log.ts';
import { fetchUrl, refusalResponse } from '../support/fake-responses.ts';

type Anchor = Record<string, unknown> & { transaction: Uint8Array };
const anchorIn = (bytes: Uint8Array): Anchor => decode(bytes, 1 << 22) as Anchor;
const kindOf = (bytes: Uint8Array): string => decodeTransaction(anchorIn(bytes).transaction).transaction.kind;

it('asks again for an erasure that was counted while a request was in flight', () => {
  const { erasures } = new PatientLog(new Uint8Array(32));
  erasures.growTo(5, '1 erasures');
  const [asked] = erasures.missing();
  erasures.growTo(6, '2 erasures');
  erasures.take([], asked!);
  expect(erasures.missing()).toHaveLength(1);
  erasures.take([], erasures.missing()[0]!);
  expect(erasures.missing()).toEqual([]);
});

describe('a node that serves a patient’s record log', () => {
  let clinic: Clinic;
  const uploads = 4;

  beforeAll(async () => {
    clinic = await openClinic();
    const { maria, alice } = clinic;
    const patient = maria.keys.id;
    for (let i = 0; i < uploads; i += 1)
      await maria.records.upload({ patient, records: wearableReadings(3, Date.UTC(2026, 10, 2 + i), i) });
    await alice.records.upload({ patient, records: wearableReadings(2, Date.UTC(2026, 9, 3), 9) });
  });

  beforeEach(() => {
    clinic.network.tampering = {};
  });

  const newcomer = (node = 0): PhrClient => clinic.network.client(clinic.network.person('maria'), { node });
  const list = (client: PhrClient): Promise<SearchResult> =>
    client.records.search({ patient: clinic.maria.keys.id, categories: CATEGORIES, keywords: '*' });

  it('cannot make a key that was not requested look absent', async () => {
    const { maria, alice } = clinic;
    const { get } = await newcomer().read([stateKeys.person(maria.keys.id)]);
    expect(() => get(stateKeys.person(alice.keys.id))).toThrow(
      expect.objectContaining({ code: 'input-invalid' }),
    );
  });

  it('answers a search although another search, whose request it shares, is cancelled', async () => {
    const { network, maria } = clinic;
    const [first, joined] = [new AbortController(), Promise.withResolvers<void>()];
    const query = { patient: maria.keys.id, categories: CATEGORIES, keywords: '*' };
    let second: Promise<SearchResult> | undefined;
    const client = network.clientOver(maria.keys, async (input, init) => {
      if (second === undefined && String(fetchUrl(input)).endsWith('/log')) {
        second = client.records.search(query, { onProgress: () => joined.resolve() });
        await joined.promise;
        first.abort();
        first.signal.throwIfAborted();
      }
      return await network.fetchOf(0)(input, init);
    });
    expect(await failureCode(client.records.search(query, { signal: first.signal }))).toBe('aborted');
    expect((await second)?.hits).toEqual((await list(newcomer())).hits);
  });

  it('returns the whole log with proofs, however small its responses are', async () => {
    const { network } = clinic;
    const whole = await list(newcomer());
    expect([whole.hits.length, whole.complete, whole.matched]).toEqual([14, true, 'device']);
    network.tampering.logBytesMax = 1;
    expect((await list(newcomer(1))).hits).toEqual(whole.hits);
  });

  it('returns the same anchors from rows that an earlier version stored in full', () => {
    const { network, maria } = clinic;
    const store = new MemoryRows(network.chain);
    const log = createRecordLog(network, store);
    const { id } = maria.keys;
    const read = (): Uint8Array[] => log.read(id, [{ writer: id, from: 0, to: 3 * uploads }], 1 << 22) ?? [];
    let anchors = read();
    while (anchors.length === 0) anchors = read();
    const rows = store.range('record-log', concatBytes(id, id), uploads);
    store.writeSoon(rows.map(([key], i) => ['record-log', key, anchors[i] ?? null]));
    expect(rows).toHaveLength(anchors.length);
    expect(read()).toEqual(anchors);
  });

  /** Returns the sequence number of an anchor's first record. */
  const startOf = (bytes: Uint8Array): number => {
    const { transaction } = decodeTransaction(anchorIn(bytes).transaction);
    return transaction.kind === 'record.anchor' ? (transaction.body.records[0]?.sequence ?? -1) : -1;
  };

  it.each([
    ['the newest', 3 * (uploads - 1)],
    ['one in the middle', 3],
    ['the oldest', 0],
  ])('cannot omit %s', async (_, start) => {
    clinic.network.tampering.log = (anchors) => anchors.filter((anchor) => startOf(anchor) !== start);
    expect(await failureCode(list(newcomer()))).toBe('proof-invalid');
  });

  it('cannot omit new anchors for a client that has the older ones', async () => {
    const { network, maria } = clinic;
    const client = newcomer();
    const before = await list(client);
    await maria.records.upload({
      patient: maria.keys.id,
      records: wearableReadings(1, Date.UTC(2026, 10, 20), 20),
    });
    network.tampering.log = () => [];
    expect(await failureCode(list(client))).toBe('proof-invalid');
    network.tampering = {};
    expect((await list(client)).hits).toHaveLength(before.hits.length + 1);
  });

  it('cannot return an anchor twice, in the wrong block, or from another patient', async () => {
    const { network } = clinic;
    network.tampering.log = ([first, , ...others]) => [first!, first!, ...others];
    expect(await failureCode(list(newcomer()))).toBe('proof-invalid');
    network.tampering.log = ([first, second, ...others]) => {
      const { header, certificate } = anchorIn(second!);
      return [encode({ ...anchorIn(first!), header, certificate }), second!, ...others];
    };
    expect(await failureCode(list(newcomer()))).toBe('proof-invalid');
    const foreign = network.recordLog.read(
      clinic.maria.keys.id,
      [{ writer: clinic.alice.keys.id, from: 0, to: 2 }],
      1,
    );
    network.tampering.log = (anchors) => [...foreign!, ...foreign!, ...anchors];
    expect(await failureCode(list(newcomer()))).toBe('proof-invalid');
  });

  it('cannot drop a record’s tags, even with the writer as an accomplice', async () => {
    const { network, maria } = clinic;
    network.tampering.log = ([first, ...others]) => {
      const anchor = anchorIn(first!);
      const { transaction } = decodeTransaction(anchor.transaction);
      if (transaction.kind !== 'record.anchor') throw new Error('no anchor');
      const records = transaction.body.records.map((one) => ({ ...one, tags: one.tags.slice(8) }));
      const less: Transaction = { ...transaction, body: { ...transaction.body, records } };
      const signed = signTransaction(network.backend, less, maria.keys.sign.secretKey);
      return [encode({ ...anchor, transaction: signed }), ...others];
    };
    expect(await failureCode(list(newcomer()))).toBe('proof-invalid');
  });

  it('cannot return a state from before the newest record', async () => {
    const { network, maria } = clinic;
    const client = newcomer();
    await list(client);
    const old = { head: network.heads.at(-1)!, state: network.state };
    await maria.records.upload({
      patient: maria.keys.id,
      records: wearableReadings(1, Date.UTC(2026, 10, 21), 21),
    });
    await client.people.myself();
    network.tampering.state = (_, keys) => ({ ...old.head, proof: old.state.prove(keys) });
    expect(await failureCode(list(client))).toBe('stale-head');
  });

  it('the client falls back to the node’s index if the node has no log, and the result says so', async () => {
    const expected = await list(newcomer());
    clinic.network.tampering.isWithoutLog = true;
    const asked = await list(newcomer());
    expect(asked.hits.map(({ recordId }) => toHex(recordId)).toSorted()).toEqual(
      expected.hits.map(({ recordId }) => toHex(recordId)).toSorted(),
    );
    // A remote search reaches back only some years, so it is not complete.
    expect([asked.matched, asked.complete]).toEqual(['questions', false]);
  });

  it('can withhold an erasure so that the record is listed, but opening it fails', async () => {
    const { maria, network } = clinic;
    const patient = maria.keys.id;
    const [one] = await maria.records.upload({
      patient,
      records: wearableReadings(1, Date.UTC(2026, 10, 25), 25),
    });
    await maria.submit('record.erase', { patient, records: [one!.recordId] });
    const foundBy = async (client: PhrClient) =>
      (await list(client)).hits.find(({ recordId }) => toHex(recordId) === toHex(one!.recordId));
    expect(await foundBy(newcomer())).toBeUndefined();
    network.tampering = { log: (anchors) => anchors.filter((anchor) => kindOf(anchor) !== 'record.erase') };
    const found = await foundBy(newcomer());
    expect(await failureCode(newcomer().records.open(found!))).not.toBe('nothing thrown');
  });

  it('is asked for an erasure again once it has rebuilt its log', async () => {
    const { maria, network } = clinic;
    const patient = maria.keys.id;
    let isBuilding = false;
    const wire = network.fetchOf();
    const client = network.clientOver(maria.keys, async (input, init) =>
      isBuilding && fetchUrl(input).endsWith('/log')
        ? refusalResponse(503, 'unavailable')
        : await wire(input, init),
    );
    const query = { patient, categories: ['vital-signs'], months: ['2026-11'], keywords: '*' };
    const hits = async () => (await client.records.search(query, { patienceMs: 0 })).hits;
    const [first, ...others] = await hits();
    await maria.submit('record.erase', { patient, records: [first!.recordId] });
    isBuilding = true;
    expect(await hits()).toHaveLength(others.length);
    isBuilding = false;
    expect(await hits()).toEqual(others);
  });

  it('returns every record of a lane that grows while it is being read', async () => {
    const { network, maria } = clinic;
    const patient = maria.keys.id;
    const before = (await list(newcomer())).hits.length;
    let hasGrown = false;
    const wire = network.fetchOf();
    const client = network.clientOver(maria.keys, async (input, init) => {
      if (fetchUrl(input).endsWith('/log') && !hasGrown) {
        hasGrown = true;
        await maria.records.upload({ patient, records: wearableReadings(2, Date.UTC(2026, 10, 26), 26) });
      }
      return await wire(input, init);
    });
    expect((await list(client)).hits).toHaveLength(before);
    expect((await list(client)).hits).toHaveLength(before + 2);
  });
});
