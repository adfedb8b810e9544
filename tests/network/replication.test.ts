import { randomBytes } from 'node:crypto';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  decode,
  DOMAIN,
  encode,
  linkOf,
  nobleBackend,
  sha256,
  signTagged,
  verifyTagged,
  type CID,
} from '#crypto';
import { storedHashOf } from '#consensus/ledger';
import { Replication, receiptsNeeded, replicaCount } from '../../node/replication/replication.ts';
import { REPLICA_PROTOCOL } from '../../node/replication/replica-messages.ts';
import type { RecordHeaderParser } from '../../node/replication/record-dag.ts';
import type { ReplicaReceipt } from '../../node/replication/receipt-collection.ts';
import { placement, StorageError } from '#storage';
import { captureRejection, Mesh, randomBlock, text } from './mesh.ts';
import { untilTrue } from '../until.ts';
import { damageBlock } from '../support/packs.ts';

const chainId = new Uint8Array(32).fill(1);
const patient = new Uint8Array(32).fill(2);
const somebodyElse = new Uint8Array(32).fill(3);
const signal = new AbortController().signal;

/** Test headers are [patient, body]. A header's record id is the hash of its body's link. */
const parseHeader: RecordHeaderParser = (header, of) => {
  const [named, body] = decode(header, 1000) as [Uint8Array, CID];
  if (Buffer.compare(named, of) !== 0) throw new Error('of another patient');
  return { recordId: sha256(body.bytes), links: [body] };
};

interface Sealed {
  readonly recordId: Uint8Array;
  readonly header: CID;
  readonly body: CID;
  readonly leaves: CID[];
  readonly blocks: { cid: CID; bytes: Uint8Array }[];
}

/** A record whose body has `bodyBlocks` blocks. A single block is its own root. */
function sealed(bodyBlocks = 1, of = patient): Sealed {
  const leaves = Array.from({ length: bodyBlocks }, () => randomBlock(3000));
  const rootBytes = encode(leaves.map(({ cid }) => cid));
  const root = bodyBlocks === 1 ? leaves[0]! : { cid: linkOf('dag-cbor', rootBytes), bytes: rootBytes };
  const headerBytes = encode([of, root.cid]);
  const header = { cid: linkOf('dag-cbor', headerBytes), bytes: headerBytes };
  const blocks = [header, ...(bodyBlocks === 1 ? [] : [root]), ...leaves];
  return {
    recordId: sha256(root.cid.bytes),
    header: header.cid,
    body: root.cid,
    leaves: leaves.map(({ cid }) => cid),
    blocks,
  };
}

describe('replication', () => {
  let mesh: Mesh;
  let replications: Replication[];
  let keys: { publicKey: Uint8Array; secretKey: Uint8Array }[];
  const forgers = new Set<number>();
  // Long enough that a slow machine does not turn a holder into a straggler. One test shortens it.
  let stragglerMs = 60_000;
  const start = async (size: number): Promise<void> => {
    replications = [];
    keys = Array.from({ length: size }, () =>
      nobleBackend.signatures.keyPair(new Uint8Array(randomBytes(32))),
    );
    forgers.clear();
    // A node admits no fetched block of an uncommitted record.
    mesh = await Mesh.start(
      size,
      () => ({ admitFetched: () => false }),
      (network, index, node) => {
        replications.push(
          new Replication({
            network,
            chainId,
            self: node.id,
            nodes: () => mesh.members.map(({ id }) => id),
            parseHeader,
            storedHashOf,
            signReceipt: (storedHash) =>
              signTagged(
                nobleBackend,
                DOMAIN.receipt,
                forgers.has(index) ? chainId : storedHash,
                keys[index]!.secretKey,
              ),
            verifyReceipt,
            stragglerMs,
            logger: { debug() {}, info() {}, warn() {}, error() {} },
          }),
        );
      },
    );
  };
  const indexOf = (node: Uint8Array): number =>
    mesh.nodes.findIndex(({ id }) => Buffer.compare(id, node) === 0);
  const verifyReceipt = (node: Uint8Array, storedHash: Uint8Array, signature: Uint8Array): boolean => {
    const key = keys[indexOf(node)];
    return (
      key !== undefined && verifyTagged(nobleBackend, DOMAIN.receipt, storedHash, signature, key.publicKey)
    );
  };
  const upload = async (index: number, ...records: Sealed[]): Promise<CID[]> => {
    for (const { cid, bytes } of records.flatMap(({ blocks }) => blocks))
      await mesh.node(index).network.blocks.put(cid, bytes);
    return records.map(({ header }) => header);
  };
  const order = (...records: Sealed[]): number[] =>
    placement(
      storedHashOf(chainId, patient, records),
      mesh.members.map(({ id }) => id),
      99,
    ).map(indexOf);
  const signers = (receipts: ReplicaReceipt[]): number[] =>
    receipts.map(({ node }) => indexOf(node)).toSorted((a, b) => a - b);
  const ask = async (to: number, value: unknown, from = 0): Promise<unknown> =>
    decode(
      await mesh
        .node(from)
        .network.request(mesh.node(to).id, REPLICA_PROTOCOL, encode(value), { bytesMax: 1 << 20 }),
      1 << 20,
    );
  /**
   * Uploads from a node that is not among the record's first holders, so that every receipt comes over the
   * network.
   */
  const uploadUnplaced = async (
    make: () => Sealed,
  ): Promise<{ record: Sealed; from: number; holders: number[] }> => {
    for (;;) {
      const record = make();
      const holders = order(record).slice(0, 3);
      const from = mesh.nodes.findIndex((_, index) => !holders.includes(index));
      if (from === -1) continue;
      await upload(from, record);
      return { record, from, holders };
    }
  };
  afterEach(async () => mesh.stop());

  it('computes the number of copies and receipts for each network size', () => {
    expect([1, 2, 3, 4, 7, 10, 13, 31].map(replicaCount)).toEqual([1, 2, 3, 3, 3, 4, 5, 11]);
    expect([1, 2, 3, 4, 7, 10, 13, 31].map(receiptsNeeded)).toEqual([1, 2, 2, 2, 3, 4, 5, 11]);
    mesh = new Mesh();
  });

  it('sends whole records to the holders chosen by placement, and their receipts verify', async () => {
    await start(4);
    const records = [sealed(1), sealed(5), sealed(2)];
    const headers = await upload(0, ...records);
    const receipts = await replications[0]!.collectReceipts({ patient, headers }, { signal });
    const holders = order(...records)
      .slice(0, 3)
      .toSorted((a, b) => a - b);
    expect(signers(receipts)).toEqual(holders);
    const storedHash = storedHashOf(chainId, patient, records);
    for (const { node, signature } of receipts) expect(verifyReceipt(node, storedHash, signature)).toBe(true);
    for (const holder of holders) {
      for (const { cid, bytes } of records.flatMap(({ blocks }) => blocks)) {
        expect(Buffer.compare(await mesh.node(holder).blockstore.read(cid), bytes)).toBe(0);
      }
    }
  });

  it('sends a holder small records in one request', async () => {
    await start(2);
    const { network } = mesh.node(0);
    const request = network.request.bind(network);
    const kinds: string[] = [];
    vi.spyOn(network, 'request').mockImplementation((to, protocol, bytes, options) => {
      const { kind } = decode(bytes, 1 << 20) as { kind: string };
      kinds.push(kind);
      return request(to, protocol, bytes, options);
    });
    const headers = await upload(0, sealed(1), sealed(3));
    expect(signers(await replications[0]!.collectReceipts({ patient, headers }, { signal }))).toEqual([0, 1]);
    expect(kinds).toEqual(['hold']);
  });

  it('signs a receipt for inline blocks only if they are complete, valid and for this chain', async () => {
    await start(2);
    const { header, body, blocks } = sealed(1);
    const hold = { kind: 'hold', chainId, patient, headers: [header], blocks };
    const refusal = async (change: object) => await captureRejection(ask(1, { ...hold, ...change }));
    expect(await refusal({ chainId: somebodyElse })).toMatchObject({ remoteCode: 'refused' });
    expect(await refusal({ blocks: [{ cid: body, bytes: text('other') }] })).toMatchObject({
      remoteCode: 'block-mismatch',
    });
    expect(await refusal({ blocks: Array.from({ length: 257 }, () => blocks[0]) })).toMatchObject({
      remoteCode: 'malformed',
    });
    expect(await ask(1, { ...hold, blocks: blocks.slice(0, 1) })).toMatchObject({ kind: 'missing' });
    expect(await ask(1, hold)).toMatchObject({ kind: 'receipt' });
  });

  it('carries a body that is larger than one request', async () => {
    await start(2);
    const leaves = Array.from({ length: 9 }, () => randomBlock(1 << 20));
    const rootBytes = encode(leaves.map(({ cid }) => cid));
    const root = linkOf('dag-cbor', rootBytes);
    const headerBytes = encode([patient, root]);
    const header = linkOf('dag-cbor', headerBytes);
    for (const { cid, bytes } of leaves) await mesh.node(0).network.blocks.put(cid, bytes);
    await mesh.node(0).network.blocks.put(root, rootBytes);
    await mesh.node(0).network.blocks.put(header, headerBytes);
    const receipts = await replications[0]!.collectReceipts({ patient, headers: [header] }, { signal });
    expect(signers(receipts)).toEqual([0, 1]);
  });

  it('replaces an unreachable holder with the next node in the placement order', async () => {
    await start(4);
    const { record, from, holders } = await uploadUnplaced(() => sealed(2));
    await mesh.node(holders[0]!).network.stop();
    const receipts = await replications[from]!.collectReceipts(
      { patient, headers: [record.header] },
      { signal },
    );
    expect(signers(receipts)).toEqual([0, 1, 2, 3].filter((index) => index !== holders[0]));
  });

  it('replaces a holder whose receipt does not verify', async () => {
    await start(4);
    const { record, from, holders } = await uploadUnplaced(() => sealed(2));
    forgers.add(holders[0]!);
    const receipts = await replications[from]!.collectReceipts(
      { patient, headers: [record.header] },
      { signal },
    );
    expect(signers(receipts)).not.toContain(holders[0]);
    expect(receipts).toHaveLength(3);
  });

  it('accepts f+1 receipts when no more are available, and fails with fewer', async () => {
    await start(4);
    const headers = await upload(0, sealed(2));
    await mesh.node(2).network.stop();
    await mesh.node(3).network.stop();
    await untilTrue(() => mesh.node(0).network.connected().length === 1);
    const receipts = await replications[0]!.collectReceipts({ patient, headers }, { signal });
    expect(signers(receipts)).toEqual([0, 1]);
    await mesh.node(1).network.stop();
    const failure = await captureRejection(
      replications[0]!.collectReceipts({ patient, headers }, { signal }),
    );
    expect(failure).toMatchObject({ code: 'not-enough-holders', facts: { given: 1, needed: 2 } });
  });

  it('gives no receipt while a block of the body is missing or damaged, and names that block', async () => {
    await start(2);
    const record = sealed(4);
    const request = { kind: 'receipt', chainId, patient, headers: [record.header] };
    for (const withheld of record.blocks) {
      for (const { cid, bytes } of record.blocks) {
        if (cid.equals(withheld.cid)) await mesh.node(1).blockstore.delete(cid);
        else await mesh.node(1).blockstore.put(cid, bytes);
      }
      const answer = (await ask(1, request)) as { kind: string; cids: CID[] };
      expect(answer.kind).toBe('missing');
      expect(answer.cids.map(String)).toEqual([withheld.cid.toString()]);
    }
    for (const { cid, bytes } of record.blocks) await mesh.node(1).blockstore.put(cid, bytes);
    expect(await ask(1, request)).toMatchObject({ kind: 'receipt' });
    damageBlock(mesh.node(1).blockDirectory, record.leaves[2]!);
    expect(await ask(1, request)).toMatchObject({ kind: 'missing' });
  });

  it("repairs a holder's damaged copy while collecting its receipt", async () => {
    await start(2);
    const record = sealed(3);
    const headers = await upload(0, record);
    await replications[0]!.collectReceipts({ patient, headers }, { signal });
    damageBlock(mesh.node(1).blockDirectory, record.leaves[1]!);
    const receipts = await replications[0]!.collectReceipts({ patient, headers }, { signal });
    expect(signers(receipts)).toEqual([0, 1]);
    expect(await mesh.node(1).blockstore.read(record.leaves[1]!)).toHaveLength(3000);
  });

  it('fetches blocks that the uploading node lacks, and fails with a clear error when no node has them', async () => {
    await start(3);
    const record = sealed(2);
    await upload(1, record);
    const receipts = await replications[0]!.collectReceipts(
      { patient, headers: [record.header] },
      { signal },
    );
    expect(receipts).toHaveLength(3);
    const lost = sealed(2);
    await mesh.node(0).network.blocks.put(lost.header, lost.blocks[0]!.bytes);
    const failure = await captureRejection(
      replications[0]!.collectReceipts({ patient, headers: [lost.header] }, { signal }),
    );
    expect(failure).toMatchObject({ code: 'block-unavailable' });
  });

  it('does not store a fetched body after the write of its header has failed', async () => {
    await start(4);
    const { record, from, holders } = await uploadUnplaced(() => sealed(2));
    for (const { cid } of record.blocks) await mesh.node(from).network.blocks.delete(cid);
    await upload(holders[0]!, record);
    const { blockstore } = mesh.node(from);
    vi.spyOn(blockstore, 'put').mockRejectedValueOnce(new StorageError('write-failed'));
    const receipts = await replications[from]!.collectReceipts(
      { patient, headers: [record.header] },
      { signal },
    );
    expect(receipts).toHaveLength(3);
    expect(await Promise.all(record.blocks.map(({ cid }) => blockstore.has(cid)))).not.toContain(true);
  });

  it('refuses to sign a receipt for another chain, another patient or a malformed header', async () => {
    await start(2);
    const record = sealed(1, somebodyElse);
    const junk = randomBlock();
    for (const { cid, bytes } of [...record.blocks, junk]) await mesh.node(1).blockstore.put(cid, bytes);
    const receipt = { kind: 'receipt', chainId, patient: somebodyElse, headers: [record.header] };
    expect(await ask(1, receipt)).toMatchObject({ kind: 'receipt' });
    expect(await captureRejection(ask(1, { ...receipt, chainId: new Uint8Array(32) }))).toMatchObject({
      remoteCode: 'refused',
    });
    expect(await captureRejection(ask(1, { ...receipt, patient }))).toMatchObject({
      remoteCode: 'malformed',
    });
    expect(await captureRejection(ask(1, { ...receipt, headers: [junk.cid] }))).toMatchObject({
      remoteCode: 'malformed',
    });
  });

  it('refuses a block that does not match its CID, and malformed requests', async () => {
    await start(2);
    const { cid, bytes } = randomBlock();
    const forged = { kind: 'store', blocks: [{ cid, bytes: Uint8Array.from(bytes, (byte) => byte ^ 1) }] };
    expect(await captureRejection(ask(1, forged))).toMatchObject({ remoteCode: 'block-mismatch' });
    expect(await mesh.node(1).blockstore.has(cid)).toBe(false);
    const malformed: unknown[] = [
      {},
      [],
      { kind: 'have' },
      { kind: 'have', cids: ['text'] },
      { kind: 'have', cids: [], more: 1 },
      { kind: 'store', blocks: [{ cid, bytes: 'text' }] },
      { kind: 'receipt', chainId: new Uint8Array(31), patient, headers: [] },
      { kind: 'receipt', chainId, patient, headers: Array.from({ length: 65 }, () => cid) },
    ];
    for (const value of malformed)
      expect(await captureRejection(ask(1, value))).toMatchObject({ remoteCode: 'malformed' });
    const cut = await captureRejection(
      mesh.node(0).network.request(mesh.node(1).id, REPLICA_PROTOCOL, text('\u00ff'), { bytesMax: 100 }),
    );
    expect(cut).toMatchObject({ remoteCode: 'malformed' });
  });

  it('does not wait for a slow holder once f+1 holders have signed', async () => {
    stragglerMs = 50;
    try {
      await start(4);
      const { record, from, holders } = await uploadUnplaced(() => sealed(1));
      const gate = Promise.withResolvers<void>();
      const store = mesh.node(holders[0]!).blockstore;
      const find = store.find.bind(store);
      store.find = async (cid) => {
        await gate.promise;
        return find(cid);
      };
      const receipts = await replications[from]!.collectReceipts(
        { patient, headers: [record.header] },
        { signal },
      );
      expect(signers(receipts)).not.toContain(holders[0]);
      expect(receipts.length).toBeGreaterThanOrEqual(2);
      gate.resolve();
    } finally {
      stragglerMs = 60_000;
    }
  });

  it('sends each block once, although a retry and a repair ask for the running copy', async () => {
    await start(2);
    const record = sealed(400);
    const args = { patient, headers: await upload(0, record) };
    const [gate, arrived] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const { blocks } = mesh.node(1).network;
    const putMany = blocks.putMany.bind(blocks);
    const stored: CID[] = [];
    blocks.putMany = async (batch) => {
      stored.push(...batch.map(({ cid }) => cid));
      arrived.resolve();
      await gate.promise;
      await putMany(batch);
    };
    const [sender, leaving] = [replications[0]!, new AbortController()];
    const first = captureRejection(sender.collectReceipts(args, { signal: leaving.signal }));
    await arrived.promise;
    leaving.abort();
    expect(await first).toMatchObject({ code: 'aborted' });
    let moved = 0;
    const retry = sender.collectReceipts(args, { signal, onProgress: (bytes) => void (moved += bytes) });
    const repair = sender.copy(mesh.node(1).id, args, { signal });
    gate.resolve();
    expect(signers(await retry)).toEqual([0, 1]);
    expect(await repair).toBe(0);
    expect(stored).toHaveLength(record.blocks.length);
    expect(moved).toBeGreaterThan(400_000);
  });

  it('refuses an empty or oversized batch, and stops when the caller aborts', async () => {
    await start(2);
    const many = Array.from({ length: 65 }, () => randomBlock(1).cid);
    for (const headers of [[], many]) {
      expect(
        await captureRejection(replications[0]!.collectReceipts({ patient, headers }, { signal })),
      ).toMatchObject({ code: 'malformed' });
    }
    const headers = await upload(0, sealed(1));
    const gone = AbortSignal.abort();
    expect(
      await captureRejection(replications[0]!.collectReceipts({ patient, headers }, { signal: gone })),
    ).toMatchObject({ code: 'aborted' });
  });

  it("sends a transaction's attachments to all reachable members, and resolves when f+1 have stored them", async () => {
    await start(4);
    const boxes = [randomBlock(1200), randomBlock(3000)];
    for (const { cid, bytes } of boxes) await mesh.node(1).network.blocks.put(cid, bytes);
    await replications[1]!.spread(
      boxes.map(({ cid }) => cid),
      { signal },
    );
    await untilTrue(async () => {
      for (const node of mesh.nodes)
        for (const { cid } of boxes) if (!(await node.blockstore.has(cid))) return false;
      return true;
    });
  });

  it('fails to distribute blocks when too few members store them, or when no node has them', async () => {
    await start(4);
    const box = randomBlock(1200);
    await mesh.node(0).network.blocks.put(box.cid, box.bytes);
    for (const index of [1, 2, 3]) await mesh.node(index).network.stop();
    await untilTrue(() => mesh.node(0).network.connected().length === 0);
    expect(await captureRejection(replications[0]!.spread([box.cid], { signal }))).toMatchObject({
      code: 'not-enough-holders',
    });
    const nowhere = randomBlock(100);
    expect(await captureRejection(replications[0]!.spread([nowhere.cid], { signal }))).toMatchObject({
      code: 'block-unavailable',
    });
  });
});
