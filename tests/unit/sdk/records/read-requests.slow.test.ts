import { beforeAll, describe, expect, it, vi } from 'vitest';
import { encode, linkOf, sha256, uint32, utf8 } from '#crypto';
import type { Hit } from '#client/sdk';
import { BlockClient } from '../../../../client/sdk/network/transport/block-client.ts';
import { NodeHttpClient } from '../../../../client/sdk/network/transport/http-client.ts';
import { byTier } from '../../../tier.ts';
import { failureCode, NOVEMBER, openClinic, resourceTexts, type Clinic } from '../support/clinic.ts';
import { countRoundTrips } from '../support/round-trips.ts';

const RECORDS = byTier(130, 2000);
/** Enough records to need three access requests. */
const SHARED = 130;
const categories = ['laboratory'];
const records = Array.from({ length: RECORDS }, (_, i) => ({
  resource: utf8(`record ${i}`),
  category: 'laboratory',
  month: NOVEMBER,
  keywords: ['type:observation'],
}));
let clinic: Clinic;
let patient: Uint8Array;

beforeAll(async () => {
  clinic = await openClinic();
  patient = clinic.maria.keys.id;
  await clinic.maria.records.upload({ patient, records });
});

function newDevice(name: string, under = clinic.network.fetchOf()) {
  const { counts, fetch } = countRoundTrips(under);
  return { counts, client: clinic.network.clientOver(clinic.network.person(name), fetch) };
}

it('a doctor on a new device lists and opens a chart in 30 round trips', async () => {
  const { client, counts } = newDevice('alice');
  const { hits } = await client.records.search({ patient, categories, keywords: '*' });
  expect(resourceTexts(await client.records.openAll(hits))).toEqual(resourceTexts(records));
  expect(counts.inSequence).toBeLessThanOrEqual(30);
  expect(counts.paths.filter((path) => path === '/store/read')).toHaveLength(2 * Math.ceil(RECORDS / 128));
});

it('proves 3,000 state keys in one round trip', async () => {
  const { client, counts } = newDevice('alice');
  const keys = Array.from({ length: 3000 }, (_, i) => sha256(uint32(i)));
  await client.read(keys.slice(0, 1));
  const before = counts.inSequence;
  expect((await client.read(keys)).values.size).toBe(keys.length);
  expect(counts.inSequence - before).toBe(1);
});

it('fetches a long list lazily, in rounds of six batches', async () => {
  const links = Array.from({ length: 10 * 768 }, (_, i) => linkOf('raw', uint32(i)));
  const stored = new Map(links.map((link, i) => [String(link), uint32(i)]));
  const { counts, fetch } = countRoundTrips(async (_, init) => {
    const { cids } = JSON.parse(init?.body as string) as { cids: string[] };
    return new Response(encode(cids.map((cid) => stored.get(cid))) as BodyInit);
  });
  const blocks = new BlockClient(new NodeHttpClient('http://node.test', fetch), clinic.network.backend);
  const reader = blocks.readAhead(links);
  await reader.get(links[0]!, {});
  expect(counts.paths).toHaveLength(6);
  for (const link of links.slice(1)) await reader.get(link, {});
  expect(counts.paths).toHaveLength(60);
  expect(counts).toMatchObject({ inSequence: 10, mostAtOnce: 6 });
});

describe('a delegate', () => {
  let shared: { grant: Uint8Array; hits: readonly Hit[] };
  const transactions = ({ paths }: { paths: string[] }): number =>
    paths.filter((path) => path === '/transactions').length;

  beforeAll(async () => {
    const { maria, bob, network } = clinic;
    const { grant } = await maria.sharing.grant({
      patient,
      delegate: bob.keys.id,
      categories,
      months: [NOVEMBER],
      purpose: 'TREAT',
      expiresAtMs: network.timeMs + 86_400_000,
    });
    const { hits } = await bob.sharing.search({ grant, keywords: '*' });
    shared = { grant, hits: hits.slice(0, SHARED) };
  });

  it('gets the records in order, with one receipt per 64 records, and verifies each conversion once', async () => {
    const { client, counts } = newDevice('bob');
    const { threshold } = (await client.sharing.open(shared.grant)).grant;
    const { group } = clinic.network.backend;
    using sum = vi.spyOn(group, 'sum');
    const opening = await client.sharing.openShared(shared);
    expect(opening.records.map(({ hit }) => hit)).toEqual(shared.hits);
    expect([opening.receipts.length, transactions(counts)]).toEqual([3, 3]);
    // Count the conversion proofs that were verified. Only those multiply a point other than the generator by
    // a full-size scalar.
    const proofs = sum.mock.calls.filter(
      ([[first]]) => first!.point !== group.generator && first!.coefficient > 1n << 64n,
    );
    expect(proofs).toHaveLength(threshold * SHARED);
  });

  it('does not request access in advance when reading one record at a time', async () => {
    const { client, counts } = newDevice('bob');
    const each = client.sharing.openSharedEach(shared);
    for (let i = 0; i < 64; i++) await each.next();
    expect(transactions(counts)).toBe(1);
    await each.next();
    expect(transactions(counts)).toBe(2);
  });

  it('leaves only one audit line when no proxy answers', async () => {
    const under = clinic.network.fetchOf();
    const { client, counts } = newDevice('bob', async (input, init) =>
      (input as string).endsWith('/conversions')
        ? Response.json({ answers: [], refusals: [] })
        : await under(input, init),
    );
    expect(await failureCode(client.sharing.openShared(shared))).toBe('not-enough-conversions');
    expect(transactions(counts)).toBe(1);
  });
});
