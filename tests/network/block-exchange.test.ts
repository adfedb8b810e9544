import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { StorageError } from '#storage';
import { toHex, type CID } from '#crypto';
import { BLOCK_PROTOCOL } from '../../node/network/block-exchange.ts';
import { captureRejection, Mesh, randomBlock, text } from './mesh.ts';
import { untilTrue } from '../until.ts';
import { damageBlock } from '../support/packs.ts';

describe('block exchange', () => {
  let mesh: Mesh;
  const refusedTo = new Set<string>();
  const asked: string[] = [];
  let stuck = false;
  let refuser: number | undefined;
  beforeAll(async () => {
    mesh = await Mesh.start(4, (index) => ({
      authorizeBlock: async (node: Uint8Array, cid: CID) => {
        asked.push(`${index}:${cid.toString()}`);
        if (index === 3 && stuck) await new Promise<never>(() => undefined);
        if (refusedTo.has('throw')) throw new Error('no idea');
        return index !== refuser && !refusedTo.has(toHex(node));
      },
      limits: { blockTimeoutMs: 4_000 },
    }));
  });
  afterAll(async () => mesh.stop());
  const damagedAt = (index: number, cid: CID): void => damageBlock(mesh.node(index).blockDirectory, cid);

  it('fetches a block from a member that holds it, and stores it locally', async () => {
    for (const length of [0, 1, 2 << 20]) {
      const { cid, bytes } = randomBlock(length);
      await mesh.node(1).network.blocks.put(cid, bytes);
      expect(Buffer.compare(await mesh.node(0).network.blocks.get(cid), bytes)).toBe(0);
      expect(await mesh.node(0).network.blocks.has(cid)).toBe(true);
      expect(await mesh.node(2).network.blocks.has(cid)).toBe(false);
    }
  });

  it('asks the holders that the caller names first', async () => {
    const { cid, bytes } = randomBlock();
    await mesh.node(1).network.blocks.put(cid, bytes);
    await mesh.node(2).network.blocks.put(cid, bytes);
    asked.length = 0;
    await mesh.node(0).network.blocks.get(cid, { holders: [mesh.node(2).id] });
    expect(asked).toEqual([`2:${cid.toString()}`]);
  });

  it('tries the next holder when the first lacks the block, hangs or refuses', async () => {
    const { cid, bytes } = randomBlock();
    await mesh.node(1).network.blocks.put(cid, bytes);
    expect(
      await mesh.node(0).network.blocks.get(cid, { holders: [mesh.node(2).id, mesh.node(1).id] }),
    ).toEqual(bytes);
    const other = randomBlock();
    await mesh.node(1).network.blocks.put(other.cid, other.bytes);
    stuck = true;
    expect(
      await mesh.node(0).network.blocks.get(other.cid, { holders: [mesh.node(3).id, mesh.node(1).id] }),
    ).toEqual(other.bytes);
    stuck = false;
    const refused = randomBlock();
    for (const index of [1, 2]) await mesh.node(index).network.blocks.put(refused.cid, refused.bytes);
    refuser = 2;
    expect(
      await mesh.node(0).network.blocks.get(refused.cid, { holders: [mesh.node(2).id, mesh.node(1).id] }),
    ).toEqual(refused.bytes);
    refuser = undefined;
    for (const index of [1, 2]) expect(asked).toContain(`${index}:${refused.cid.toString()}`);
  });

  it('returns a fetched block without storing it when the disk is full, unless the block was erased', async () => {
    const { cid, bytes } = randomBlock();
    const { blockstore, network } = mesh.node(0);
    await mesh.node(2).network.blocks.put(cid, bytes);
    using put = vi.spyOn(blockstore, 'put').mockRejectedValue(new StorageError('disk-full'));
    expect(await network.blocks.get(cid)).toEqual(bytes);
    expect(await network.blocks.get(cid, { keep: false })).toEqual(bytes);
    expect(put).toHaveBeenCalledTimes(1);
    using _ = vi.spyOn(blockstore, 'isErased').mockReturnValue(true);
    await expect(network.blocks.get(cid, { keep: false })).rejects.toMatchObject({
      code: 'block-unavailable',
    });
  });

  it('quarantines a damaged local block and fetches it again from a holder', async () => {
    const { cid, bytes } = randomBlock();
    await mesh.node(0).network.blocks.put(cid, bytes);
    await mesh.node(2).network.blocks.put(cid, bytes);
    damagedAt(0, cid);
    const before = mesh.node(0).blockstore.quarantined;
    expect(await mesh.node(0).network.blocks.get(cid)).toEqual(bytes);
    expect(mesh.node(0).blockstore.quarantined).toBe(before + 1);
    expect(await mesh.node(0).blockstore.read(cid)).toEqual(bytes);
  });

  it("tries the next holder when the first holder's copy is damaged", async () => {
    const { cid, bytes } = randomBlock();
    await mesh.node(1).network.blocks.put(cid, bytes);
    await mesh.node(2).network.blocks.put(cid, bytes);
    damagedAt(1, cid);
    const got = await mesh.node(0).network.blocks.get(cid, { holders: [mesh.node(1).id, mesh.node(2).id] });
    expect(got).toEqual(bytes);
    expect(mesh.node(1).blockstore.quarantined).toBeGreaterThan(0);
  });

  it('replaces a damaged copy when the block is stored again', async () => {
    const { cid, bytes } = randomBlock();
    await mesh.node(0).network.blocks.put(cid, bytes);
    damagedAt(0, cid);
    await mesh.node(0).network.blocks.put(cid, bytes);
    expect(await mesh.node(0).blockstore.read(cid)).toEqual(bytes);
  });

  it('refuses a block to an unauthorized member, and when the authorization check throws', async () => {
    const { cid, bytes } = randomBlock();
    await mesh.node(1).network.blocks.put(cid, bytes);
    for (const reason of [toHex(mesh.node(0).id), 'throw']) {
      refusedTo.add(reason);
      expect(await captureRejection(mesh.node(0).network.blocks.get(cid))).toMatchObject({
        code: 'block-unavailable',
      });
      const direct = await captureRejection(
        mesh.node(0).network.request(mesh.node(1).id, BLOCK_PROTOCOL, cid.bytes, { bytesMax: 3 << 20 }),
      );
      expect(direct).toMatchObject({ code: 'remote-failed', remoteCode: 'refused' });
      refusedTo.delete(reason);
    }
    expect(await mesh.node(0).network.blocks.get(cid)).toEqual(bytes);
  });

  it('reports a block as unavailable in bounded time when no member has it', async () => {
    const { cid } = randomBlock();
    const failure = await captureRejection(mesh.node(0).network.blocks.get(cid));
    expect(failure).toMatchObject({ name: 'NetworkError', code: 'block-unavailable' });
    expect(await mesh.node(0).network.blocks.has(cid)).toBe(false);
  });

  it('stops waiting for a block when the caller aborts', async () => {
    const { cid } = randomBlock();
    stuck = true;
    const giveUp = new AbortController();
    const getting = captureRejection(
      mesh.node(0).network.blocks.get(cid, { signal: giveUp.signal, holders: [mesh.node(3).id] }),
    );
    await untilTrue(() => asked.includes(`3:${cid.toString()}`));
    giveUp.abort();
    expect(await getting).toMatchObject({ code: 'aborted' });
    stuck = false;
  });

  it('deletes a block while another fetch hangs', async () => {
    const { cid, bytes } = randomBlock();
    const missing = randomBlock();
    await mesh.node(0).network.blocks.put(cid, bytes);
    stuck = true;
    const giveUp = new AbortController();
    const hanging = captureRejection(
      mesh.node(0).network.blocks.get(missing.cid, { signal: giveUp.signal, holders: [mesh.node(3).id] }),
    );
    await mesh.node(0).network.blocks.delete(cid);
    expect(await mesh.node(0).network.blocks.has(cid)).toBe(false);
    giveUp.abort();
    await hanging;
    stuck = false;
  });

  it('serves nothing for a request that is not a CID', async () => {
    for (const junk of [text(''), text('junk'), new Uint8Array(64).fill(255)]) {
      const failure = await captureRejection(
        mesh.node(0).network.request(mesh.node(1).id, BLOCK_PROTOCOL, junk, { bytesMax: 100 }),
      );
      expect(failure).toMatchObject({ code: 'remote-failed', remoteCode: 'malformed' });
    }
  });

  it('fetches from the second holder when the first is offline', async () => {
    const { cid, bytes } = randomBlock();
    await mesh.node(1).network.blocks.put(cid, bytes);
    await mesh.node(2).network.blocks.put(cid, bytes);
    await mesh.node(1).network.stop();
    const got = await mesh.node(0).network.blocks.get(cid, { holders: [mesh.node(1).id, mesh.node(2).id] });
    expect(got).toEqual(bytes);
  });
});
