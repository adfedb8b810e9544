import { beforeAll, expect, it } from 'vitest';
import type { SearchResult } from '#client/sdk';
import { openClinic, wearableReadings, type Clinic } from '../support/clinic.ts';
import { eraseAccount } from '../support/erasure.ts';

let clinic: Clinic;
const months = ['1987-03', '2026-10', '2026-11', 'all'];

beforeAll(async () => {
  clinic = await openClinic();
  const { maria, alice } = clinic;
  for (const [i, writer] of [maria, alice].entries()) {
    const records = wearableReadings(12).map((record, k) => ({ ...record, month: months[(i + k) % 4]! }));
    await writer.records.upload({ patient: maria.keys.id, records });
  }
});

/** Searches on a device that cannot hold the log, and returns the requests too. */
async function search(more = {}): Promise<{ found: SearchResult; paths: string[]; tags: number[] }> {
  const { network, maria } = clinic;
  const client = network.client(maria.keys, { matching: 'questions' });
  await client.signIn();
  const before = network.requests.length;
  const init = { patient: maria.keys.id, categories: ['vital-signs'], keywords: '*', ...more };
  const found = await client.records.search(init);
  const requests = network.requests.slice(before);
  const tags = requests.filter(({ path }) => path === '/log/tags').map(({ bytes }) => bytes);
  return { found, paths: requests.map(({ path }) => path), tags };
}

it('finds all months through a node’s index with fixed-size queries, and checks them against the ledger’s counts', async () => {
  const { found, paths, tags } = await search();
  expect([found.hits.length, found.complete, found.matched]).toEqual([24, true, 'questions']);
  expect(paths).not.toContain('/log');
  expect(paths.length).toBeLessThan(24);
  const sizes = [512, 1024, 2048, 4096].map((count) => Math.ceil((count * 16 * 4) / 3) + 88);
  expect(tags.every((bytes) => sizes.includes(bytes))).toBe(true);
});

it('is incomplete if the node withholds tags, and rejects tags that do not exist', async () => {
  const { network } = clinic;
  // Tags are sorted by their random values, so the node withholds by number and not by position: all but one.
  network.tampering = {
    tags: (bits) => bits.map((byte, i) => (i === bits.findIndex(Boolean) ? byte & -byte : 0)),
  };
  const { found } = await search();
  expect([found.complete, found.hits.length < 24]).toEqual([false, true]);
  network.tampering = { tags: (bits) => bits.map((byte, i) => (i === 7 ? 255 : byte)) };
  await expect(search()).rejects.toMatchObject({ code: 'proof-invalid' });
  network.tampering = {};
});

it('matches words in the anchors of listed records, and detects an anchor that the node omits', async () => {
  const { network, maria } = clinic;
  const where = { months: ['2026-10', 'all'], keywords: 'heart' };
  const { found } = await search(where);
  const known = await maria.records.search({
    patient: maria.keys.id,
    categories: ['vital-signs'],
    ...where,
  });
  expect([found.matched, known.matched]).toEqual(['questions', 'device']);
  expect(known.hits.length).toBeGreaterThan(2);
  expect(found.hits.map(({ recordId }) => recordId)).toEqual(known.hits.map(({ recordId }) => recordId));
  network.tampering = { log: (anchors) => anchors.slice(1) };
  await expect(search(where)).rejects.toMatchObject({ code: 'proof-invalid' });
  network.tampering = {};
});

it('counts a record with several slots once, and so still reaches the oldest months', async () => {
  const { network, maria } = clinic;
  const result = {
    resourceType: 'Observation',
    status: 'final',
    code: { text: 'Examination' },
    effectiveDateTime: new Date(network.timeMs).toISOString(),
  };
  for (let i = 0; i < 4; i += 1) await maria.createResource({ ...result, valueInteger: i });
  const { found } = await search();
  expect([found.hits.length, found.complete]).toEqual([24, true]);
});

it('lists the newest first, and then applies the limit', async () => {
  const more = { limit: 5 };
  const { maria } = clinic;
  const init = { patient: maria.keys.id, categories: ['vital-signs'], keywords: '*', ...more };
  const { hits } = await maria.records.search(init);
  expect(hits).not.toEqual([]);
  expect((await search(more)).found.hits).toEqual(hits);
});

it('returns nothing for an erased patient, whose tags the node has deleted', async () => {
  const { network, maria } = clinic;
  const patient = maria.keys.id;
  const ask = (): Promise<Uint8Array | undefined> =>
    network.tagIndex.find(patient, new Uint8Array(16 * 512), new AbortController().signal);
  expect(await ask()).toEqual(new Uint8Array(64));
  await eraseAccount(network, maria);
  expect(await ask()).toBeUndefined();
});
