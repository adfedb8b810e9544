import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { decodeTransaction, readCount, stateKeys } from '#consensus/ledger';
import { STATE_KEYS_MAX } from '#node/api';
import { STORE_REQUEST_BYTES_MAX, type Progress, type UploadRecord } from '#client/sdk';
import { CATEGORIES, categoryOf, clinicalMonthOf, keywordsOf, parseBundle } from '#client/clinical';
import {
  failureCode,
  NOVEMBER,
  openClinic,
  registerAndApprove,
  resourceTexts,
  wearableReadings,
} from '../support/clinic.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { frontRunAnchors, squatNonces } from '../support/front-runner.ts';
import { anchoredSince } from '../support/key-snapshots.ts';

const LUNA = new URL(
  '../../../fixtures/fhir/Luna60_McCullough561_6662f0ca-b617-4e02-8f55-7275e9f49aa0.json',
  import.meta.url,
);

const bundleRecords = (url: URL): UploadRecord[] =>
  parseBundle(readFileSync(url)).entries.map(({ bytes, resource }) => {
    const [category, month] = [categoryOf(resource), clinicalMonthOf(resource)];
    return { resource: bytes, category, month, keywords: keywordsOf(resource, { category, month }) };
  });

describe('a whole bundle', () => {
  it('round-trips byte for byte, in batches within every size limit', async () => {
    const { network, maria, alice } = await openClinic();
    const records = bundleRecords(LUNA);
    const months = [...new Set(records.map(({ month }) => month))];
    const progress: Progress[] = [];
    network.requests.length = 0;
    const uploaded = await maria.records.upload(
      { patient: maria.keys.id, records },
      { onProgress: (step) => progress.push(step) },
    );
    expect(uploaded).toHaveLength(223);
    expect(uploaded.map(({ sequence }) => sequence)).toEqual(uploaded.map((_, i) => i));
    expect(progress.filter(({ what }) => what === 'anchored').at(-1)).toEqual({
      what: 'anchored',
      done: 223,
      total: 223,
    });
    for (const { path, bytes, keys } of network.requests) {
      if (path === '/store') expect(bytes).toBeLessThanOrEqual(STORE_REQUEST_BYTES_MAX);
      expect(keys).toBeLessThanOrEqual(STATE_KEYS_MAX);
    }
    const selection = { patient: maria.keys.id, categories: CATEGORIES, months };
    const all = await alice.records.search({ ...selection, keywords: '*' });
    expect(all.complete).toBe(true);
    expect(all.hits).toHaveLength(223);
    expect(resourceTexts(await alice.records.openAll(all.hits))).toEqual(resourceTexts(records));
    const expected = records.filter(({ keywords }) => keywords.includes('loinc:8302-2'));
    const heights = await alice.records.search({ ...selection, keywords: 'loinc:8302-2' });
    expect(expected.length).toBeGreaterThan(3);
    expect(resourceTexts(await maria.records.openAll(heights.hits))).toEqual(resourceTexts(expected));
  });

  it('never reuses a position in a lane, however often the writer restarts', async () => {
    const { network, maria } = await openClinic();
    const patient = maria.keys.id;
    let total = 0;
    for (const count of [1, 2, 5, 70]) {
      // Use a new client for the same writer each time, so that it has to read its counters from the proven
      // state.
      const writer = network.client(network.person('maria'));
      await writer.records.upload({
        patient,
        records: wearableReadings(count, Date.UTC(2026, 10, 2 + total), count),
      });
      total += count;
      const { hits } = await writer.records.search({
        patient,
        categories: ['vital-signs'],
        months: [NOVEMBER],
        keywords: '*',
      });
      expect(hits).toHaveLength(total);
    }
  });

  it('rereads its lanes when another process of the same writer has extended them, and loses nothing', async () => {
    const { network, maria } = await openClinic();
    const patient = maria.keys.id;
    const [one, two] = [
      network.client(network.person('maria')),
      network.client(network.person('maria'), { node: 1 }),
    ];
    for (let day = 0; day < 3; day += 1) {
      await one.records.upload({ patient, records: wearableReadings(2, Date.UTC(2026, 10, 1 + day), day) });
      await two.records.upload({ patient, records: wearableReadings(2, Date.UTC(2026, 10, 11 + day), day) });
    }
    const { hits } = await one.records.search({
      patient,
      categories: ['vital-signs'],
      months: [NOVEMBER],
      keywords: '*',
    });
    expect(hits).toHaveLength(12);
    expect(await one.records.openAll(hits)).toHaveLength(12);
  });

  it('anchors every record once when another process extends the lanes while batches are in flight', async () => {
    const { network, maria } = await openClinic();
    const patient = maria.keys.id;
    const two = network.client(network.person('maria'), { node: 1 });
    const wire = network.fetchOf();
    let intrusions = 0;
    const otherUploads: Promise<unknown>[] = [];
    // Interrupt between storing a batch and anchoring it.
    const interrupted: typeof fetch = async (input, init) => {
      if (new Request(input).url.endsWith('/receipts') && intrusions < 2) {
        intrusions += 1;
        const records = wearableReadings(1, Date.UTC(2026, 10, 15 + intrusions), intrusions);
        otherUploads.push(two.records.upload({ patient, records }));
      }
      // Wait for the other upload here. Nothing awaits a dropped batch, so that upload could otherwise still
      // be running during the search below.
      await Promise.all(otherUploads);
      return await wire(input, init);
    };
    const one = network.clientOver(network.person('maria'), interrupted);
    const uploaded = await one.records.upload({
      patient,
      records: wearableReadings(300, Date.UTC(2026, 10, 1), 7),
    });
    expect(intrusions).toBe(2);
    expect(new Set(uploaded.map(({ recordId }) => toHex(recordId))).size).toBe(300);
    const selection = { patient, categories: ['vital-signs'], months: [NOVEMBER], keywords: '*' };
    const { hits, complete } = await one.records.search(selection);
    expect(complete).toBe(true);
    expect(hits.map(({ sequence }) => sequence).toSorted((a, b) => a - b)).toEqual(
      Array.from({ length: 302 }, (_, i) => i),
    );
    expect(await one.records.openAll(hits)).toHaveLength(302);
    // The control: the upload really had to retry, or this test would prove nothing.
    const refusals = network.refusals.filter((code) => code === 'tag-taken' || code === 'sequence-wrong');
    expect(refusals.length).toBeGreaterThan(0);
  });

  it('runs concurrent uploads one after the other', async () => {
    const { maria } = await openClinic();
    const patient = maria.keys.id;
    await Promise.all(
      [1, 2, 3].map((day) =>
        maria.records.upload({ patient, records: wearableReadings(2, Date.UTC(2026, 10, day), day) }),
      ),
    );
    const { hits } = await maria.records.search({
      patient,
      categories: ['vital-signs'],
      months: [NOVEMBER],
      keywords: '*',
    });
    expect(hits.map(({ sequence }) => sequence).toSorted()).toEqual([0, 1, 2, 3, 4, 5]);
  });

  it('does not duplicate records whose upload was aborted while their block was being committed', async () => {
    const { network, maria } = await openClinic();
    const patient = maria.keys.id;
    const records = wearableReadings(5, Date.UTC(2026, 10, 1));
    const giveUp = new AbortController();
    const commit = network.commit.bind(network);
    network.commit = (transactions) => {
      const refusal = commit(transactions);
      if (transactions.some((wire) => decodeTransaction(wire).transaction.kind === 'record.anchor')) {
        network.commit = commit;
        giveUp.abort();
        throw giveUp.signal.reason;
      }
      return refusal;
    };
    const given = maria.records.uploadOnce({ patient, records }, { signal: giveUp.signal });
    expect(await failureCode(given)).toBe('aborted');
    expect(giveUp.signal.aborted).toBe(true);
    const more = [...records, ...wearableReadings(2, Date.UTC(2026, 10, 20), 9)];
    const { uploaded, anchored } = await maria.records.uploadOnce({ patient, records: more });
    expect([uploaded.length, anchored]).toEqual([2, 5]);
    const selection = { patient, categories: ['vital-signs'], months: [NOVEMBER], keywords: '*' };
    expect((await maria.records.search(selection)).hits).toHaveLength(7);
  });

  it.each(['a failure', 'a saved vault'])('recognises a first import that followed %s', async (cause) => {
    const { network } = await openClinic();
    const { keys } = await registerAndApprove(network, 'newcomer', 'patient');
    const init = { patient: keys.id, records: wearableReadings(2, Date.UTC(2026, 10, 20), 9) };
    let isOffline = true;
    let client = network.clientOver(keys, async (url, request) => {
      if (isOffline && fetchUrl(url).endsWith('/store')) throw new TypeError('offline');
      return await network.fetchOf(0)(url, request);
    });
    expect(await failureCode(client.records.uploadOnce(init))).toBe('unreachable');
    isOffline = false;
    if (cause === 'a saved vault') client = network.client(keys, { vault: structuredClone(client.vault) });
    await client.records.uploadOnce(init);
    expect((await client.records.uploadOnce(init)).anchored).toBe(2);
  });

  it('stores a document that spans several blocks', async () => {
    const { network, maria } = await openClinic();
    const patient = maria.keys.id;
    const resource = network.backend.random(65_536);
    const document = new Uint8Array(5 * 1024 * 1024);
    for (let i = 0; i < document.length; i += resource.length) document.set(resource, i);
    const record = {
      resource: document,
      mediaType: 'application/pdf',
      category: 'document',
      month: 'all',
      keywords: ['scan'],
    };
    await maria.records.upload({ patient, records: [record] });
    const { hits } = await maria.records.search({
      patient,
      categories: ['document'],
      months: ['all'],
      keywords: 'scan',
    });
    const opened = await maria.records.open(hits[0]!);
    expect(opened.mediaType).toBe('application/pdf');
    expect(toHex(opened.resource.subarray(-64))).toBe(toHex(document.subarray(-64)));
    expect(opened.resource).toHaveLength(document.length);
  });

  it('seals each keyword’s position with the record, and pads the number of tags', async () => {
    const { network, maria } = await openClinic();
    const patient = maria.keys.id;
    const record = {
      resource: new Uint8Array([1]),
      category: 'survey',
      month: NOVEMBER,
      keywords: ['one', 'two'],
    };
    const { height } = network;
    const before = [...network.state.entries()].length;
    const uploaded = await maria.records.upload({ patient, records: [record, record] });
    const { hits } = await maria.records.search({
      patient,
      categories: ['survey'],
      months: [NOVEMBER],
      keywords: 'one',
    });
    const opened = await maria.records.openAll(hits);
    expect(opened.map(({ keywords }) => keywords)).toEqual([
      [
        { keyword: '*', n: 0 },
        { keyword: 'one', n: 0 },
        { keyword: 'two', n: 0 },
      ],
      [
        { keyword: '*', n: 1 },
        { keyword: 'one', n: 1 },
        { keyword: 'two', n: 1 },
      ],
    ]);
    // Each record adds two state entries (the record and its listing tag), and the first write adds five
    // more (lane, writers, `wordsSince`, chart head, `changesStart`). A record's three keywords are padded to
    // eight tags.
    expect([...network.state.entries()].length - before).toBe(2 * 2 + 5);
    const [first] = anchoredSince(network, height);
    const lengths = first!.record.tags.map(({ length }) => length).toSorted((a, b) => b - a);
    expect(lengths.join()).toBe('16,8,8,8,8,8,8,8');
    expect(uploaded).toHaveLength(2);
  });

  it('refuses too many keywords, and a category for which the writer has no keys', async () => {
    const { network, maria, alice } = await openClinic();
    const patient = maria.keys.id;
    const keywords = Array.from({ length: 64 }, (_, i) => `word${i}`);
    const record = { resource: new Uint8Array([1]), category: 'survey', month: NOVEMBER, keywords };
    expect(await failureCode(maria.records.upload({ patient, records: [record] }))).toBe('input-invalid');
    const study = { ...record, keywords: [], category: 'study-x' };
    expect(await failureCode(alice.records.upload({ patient, records: [study] }))).toBe('no-access');
    await maria.records.upload({ patient, records: [study] });
    await alice.records.upload({ patient, records: [study] });
    const stranger = await registerAndApprove(network, 'carol', 'doctor', 2);
    expect(
      await failureCode(stranger.records.upload({ patient, records: [{ ...record, keywords: [] }] })),
    ).toBe('no-access');
    const proven = await maria.read([stateKeys.auditCount(patient)]);
    expect(readCount(proven.get, 'audit', patient)).toBeGreaterThan(0);
  });
});

describe('an attacker who front-runs the nonces and headers of pending records', () => {
  const text = (n: number): Uint8Array => new TextEncoder().encode(`{"resourceType":"Basic","id":"${n}"}`);
  const records = (count: number): UploadRecord[] =>
    Array.from({ length: count }, (_, n) => ({
      resource: text(n),
      category: 'notes',
      month: NOVEMBER,
      keywords: ['x'],
    }));
  const selection = (patient: Uint8Array) => ({
    patient,
    categories: ['notes'],
    months: [NOVEMBER],
    keywords: '*',
  });

  it('cannot disrupt an upload', async () => {
    const { network, maria } = await openClinic();
    const mallory = await registerAndApprove(network, 'mallory', 'patient', 2);
    const patient = maria.keys.id;
    const seen = frontRunAnchors(network, mallory, 2);
    const uploaded = await maria.records.upload({ patient, records: records(3) });
    expect(seen.taken).toBe(1);
    expect(uploaded).toHaveLength(3);
    const { hits } = await maria.records.search(selection(patient));
    expect(resourceTexts(await maria.records.openAll(hits))).toEqual(resourceTexts(records(3)));
    // Maria's records are anchored as originally sealed, without a retry.
    expect(network.requests.filter(({ path }) => path === '/receipts')).toHaveLength(1);
  });

  it('cannot make an import believe that its records are already anchored', async () => {
    const { network, maria, alice } = await openClinic();
    const mallory = await registerAndApprove(network, 'mallory', 'patient', 2);
    const patient = maria.keys.id;
    await maria.records.upload({ patient, records: records(4).slice(3) });
    const init = { patient, records: records(4).slice(0, 3) };
    const { fresh } = await maria.records.withoutAnchored(init);
    const seen = fresh.map(({ nonce }) => ({ nonce: nonce! }));
    expect(squatNonces(network, mallory, mallory.keys.id, seen.slice(0, 1))).toBeUndefined();
    // Maria's own doctor holds the seeds, and so can compute the nonces of Maria's imports.
    expect(squatNonces(network, alice, patient, seen.slice(1, 2))).toBeUndefined();
    const { fresh: left, anchored } = await maria.records.withoutAnchored(init);
    expect(anchored).toBe(0);
    expect(left).toEqual(fresh);
    await maria.records.upload({ patient, records: left });
    const { hits } = await maria.records.search(selection(patient));
    expect(resourceTexts(await maria.records.openAll(hits))).toEqual(resourceTexts(records(4)));
    // Records that a doctor really imported count as present for the patient too.
    await alice.care.fetchKeys(patient);
    const others = { patient, records: [{ ...records(1)[0]!, resource: text(9) }] };
    const own = await alice.records.withoutAnchored(others);
    await alice.records.upload({ patient, records: own.fresh });
    expect(await maria.records.withoutAnchored(others)).toEqual({ fresh: [], anchored: 1 });
  });
});
