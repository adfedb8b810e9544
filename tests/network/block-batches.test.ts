import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { decode, encode, type CID } from '#crypto';
import { BATCH_LINKS_MAX, BLOCK_BATCH_PROTOCOL } from '../../node/network/block-exchange.ts';
import { NetworkError } from '../../node/network/network-error.ts';
import { RequestResponse } from '../../node/network/request-response.ts';
import { fc } from '../seeded.ts';
import { Mesh, randomBlock } from './mesh.ts';

const { signal } = new AbortController();
const refused = new Set<string>();
const unwanted = new Set<string>();
let mesh: Mesh;

beforeAll(async () => {
  mesh = await Mesh.start(3, () => ({
    authorizeBlock: (_, cid) => !refused.has(String(cid)),
    admitFetched: ({ cid }) => !unwanted.has(String(cid)),
  }));
});
beforeEach(() => refused.clear());
afterAll(() => mesh.stop());

async function storedAt(holders: number[], count: number, length = 100): Promise<CID[]> {
  const blocks = Array.from({ length: count }, () => randomBlock(length));
  for (const holder of holders) await mesh.node(holder).network.blocks.putMany(blocks);
  return blocks.map(({ cid }) => cid);
}

/** Prefetches the blocks once at node 0, and returns which of them it then has. */
async function prefetched(cids: CID[]): Promise<boolean[]> {
  const { blocks } = mesh.node(0).network;
  await blocks.prefetch(cids, { signal });
  return await Promise.all(cids.map((cid) => blocks.has(cid)));
}

const ask = (request: Uint8Array): Promise<Uint8Array> =>
  mesh.node(0).network.request(mesh.node(1).id, BLOCK_BATCH_PROTOCOL, request, { bytesMax: 8 << 20 });

it('fetches a batch with one request per holder, and with no request once it is stored', async () => {
  const cids = [...(await storedAt([1], 64)), ...(await storedAt([2], 64))];
  using request = vi.spyOn(RequestResponse.prototype, 'request');
  expect(await prefetched(cids)).not.toContain(false);
  await prefetched(cids);
  expect(request).toHaveBeenCalledTimes(2);
});

it('stores a fetched block only if it is admitted, in a batch or alone', async () => {
  const cids = await storedAt([1], 2);
  const { blocks } = mesh.node(0).network;
  unwanted.add(String(cids[1]));
  expect(await prefetched(cids)).toEqual([true, false]);
  expect(await blocks.get(cids[1]!)).toHaveLength(100);
  expect(await blocks.has(cids[1]!)).toBe(false);
});

it('authorizes each block, and gives the same response for a refused block and a missing one', async () => {
  const cids = [...(await storedAt([1], 2)), randomBlock().cid];
  refused.add(String(cids[1]));
  expect(decode(await ask(encode(cids)), 1024)).toEqual([expect.any(Uint8Array), null, null]);
});

it('asks a busy holder again for a single block', async () => {
  const [cid] = await storedAt([1], 1);
  using request = vi.spyOn(RequestResponse.prototype, 'request');
  request.mockRejectedValueOnce(new NetworkError('busy')).mockRejectedValueOnce(new NetworkError('busy'));
  expect(await mesh.node(0).network.blocks.get(cid!)).toHaveLength(100);
});

it('gives up on holders that stay busy', async () => {
  let nowMs = performance.now();
  using _now = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  using _request = vi.spyOn(RequestResponse.prototype, 'request').mockImplementation(() => {
    nowMs += 1_900;
    return Promise.reject(new NetworkError('busy'));
  });
  await expect(mesh.node(0).network.blocks.get(randomBlock().cid)).rejects.toMatchObject({
    code: 'block-unavailable',
  });
});

it('stops adding blocks to a response after one megabyte', async () => {
  expect(await prefetched(await storedAt([1, 2], 4, 600_000))).toEqual([true, true, false, false]);
});

it('answers with the blocks read so far when a slow store would outlast the timeout', async () => {
  const cids = await storedAt([1], 3);
  const { blockstore } = mesh.node(1);
  let nowMs = performance.now();
  using _now = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  using _find = vi.spyOn(blockstore, 'find').mockImplementation((cid) => {
    nowMs += 1_900;
    return blockstore.findEvenErased(cid);
  });
  expect(await prefetched(cids)).toEqual([true, true, false]);
});

it.each([
  ['wrong blocks', encode([Uint8Array.of(1), Uint8Array.of(2)])],
  ['too few blocks', encode([null])],
  ['no CBOR', Uint8Array.of(0xff)],
])('asks the next member after a response with %s', async (_, answer) => {
  const cids = await storedAt([1, 2], 2);
  using request = vi.spyOn(RequestResponse.prototype, 'request').mockResolvedValueOnce(answer);
  expect(await prefetched(cids)).toEqual([true, true]);
  expect(request).toHaveBeenCalledTimes(2);
});

it('falls back to single requests for members without the batch protocol', async () => {
  const cids = await storedAt([1], 2);
  {
    using _ = vi.spyOn(RequestResponse.prototype, 'request').mockRejectedValue(new NetworkError('refused'));
    expect(await prefetched(cids)).toEqual([false, false]);
  }
  expect(await mesh.node(0).network.blocks.get(cids[0]!)).toHaveLength(100);
});

it('refuses malformed and oversized requests', async () => {
  const tooMany = Array.from({ length: BATCH_LINKS_MAX + 1 }, () => randomBlock(1).cid);
  const noise = await fc.sample(fc.uint8Array({ minLength: 1, maxLength: 80 }), { numRuns: 20 });
  for (const request of [encode([]), encode(['link']), encode(tooMany), ...noise])
    await expect(ask(request)).rejects.toMatchObject({ remoteCode: 'malformed' });
});
