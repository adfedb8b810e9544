import { CID } from 'multiformats/cid';
import { identity } from 'multiformats/hashes/identity';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { StorageError } from '#storage';
import { untilTrue } from '../until.ts';
import { Mesh, randomBlock, text } from './mesh.ts';

let mesh: Mesh;
const isPinned = vi.fn<(digest: Uint8Array) => boolean>(() => false);
const authorizeBlock = vi.fn<() => Promise<boolean>>(async () => true);
beforeAll(async () => {
  mesh = await Mesh.start(2, () => ({ isPinned, authorizeBlock, limits: { blockTimeoutMs: 60_000 } }));
});
afterAll(() => mesh.stop());

test('a block is not deleted while it is pinned, even if the pin came after Helia checked', async () => {
  const { blocks } = mesh.node(0).network;
  const { cid, bytes } = randomBlock();
  await blocks.put(cid, bytes);
  isPinned.mockReturnValueOnce(true);
  await blocks.delete(cid);
  isPinned.mockReturnValueOnce(false).mockReturnValueOnce(true);
  await blocks.delete(cid);
  expect(await blocks.has(cid)).toBe(true);
  await blocks.delete(cid);
  expect(await blocks.has(cid)).toBe(false);
});

test('a hanging fetch or local read does not block writes and deletes', async () => {
  const {
    network: { blocks },
    blockstore,
  } = mesh.node(0);
  const [far, near] = [randomBlock(), randomBlock()];
  await mesh.node(1).network.blocks.put(far.cid, far.bytes);
  const gate = Promise.withResolvers<boolean>();
  authorizeBlock.mockClear().mockReturnValueOnce(gate.promise);
  const fetched = blocks.get(far.cid);
  await untilTrue(() => authorizeBlock.mock.calls.length > 0);
  using _ = vi.spyOn(blockstore, 'find').mockReturnValueOnce(gate.promise.then(() => undefined));
  const read = blocks.getLocal(near.cid);
  await blocks.put(near.cid, near.bytes);
  await blocks.delete(near.cid);
  expect(await blocks.has(near.cid)).toBe(false);
  gate.resolve(true);
  expect(await Promise.all([fetched, read])).toEqual([far.bytes, undefined]);
});

test('every write goes to the store before it is acknowledged, even if the block is already present', async () => {
  const { network, blockstore } = mesh.node(0);
  const block = randomBlock();
  await network.blocks.putMany([block]);
  await expect(network.blocks.put(block.cid, text('other'))).rejects.toMatchObject({
    code: 'block-mismatch',
  });
  using _ = vi.spyOn(blockstore, 'put').mockRejectedValue(new StorageError('write-failed'));
  await expect(network.blocks.putMany([block])).rejects.toMatchObject({ code: 'write-failed' });
});

test('a block that cannot be read locally is fetched from another member', async () => {
  const { cid, bytes } = randomBlock();
  await mesh.node(1).network.blocks.put(cid, bytes);
  using _ = vi.spyOn(mesh.node(0).blockstore, 'find').mockRejectedValue(new StorageError('read-failed'));
  expect(await mesh.node(0).network.blocks.get(cid)).toEqual(bytes);
});

test('an identity CID never counts as stored', async () => {
  const { blocks } = mesh.node(0).network;
  const cid = CID.createV1(0x55, identity.digest(text('inline')));
  for (const call of [
    () => blocks.has(cid),
    () => blocks.getLocal(cid),
    () => blocks.put(cid, text('inline')),
  ])
    await expect(call()).rejects.toMatchObject({ code: 'block-unsupported' });
});
