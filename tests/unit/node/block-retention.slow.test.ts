import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { createHeliaLight } from 'helia';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import {
  concatBytes,
  decodeRecordHeader,
  encodeRecordHeader,
  linkOf,
  parseLink,
  recordIdOf,
  sealKeyBox,
  sha256,
  toHex,
  utf8,
  type CID,
} from '#crypto';
import { decodeTransaction, genesisState, readCheckpoint } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { answerBlockRequest, sealBlockRequest } from '../../../node/backup/block-request.ts';
import { bodyBlocks } from '../../../node/replication/record-dag.ts';
import { BlockReferences } from '../../../node/retention/block-references.ts';
import { BlockRetention, ORPHANED_BODIES } from '../../../node/retention/block-retention.ts';
import { HeliaBlockstore, PinDatastore } from '../../../node/network/helia-stores.ts';
import { admitFetchedBlock } from '../../../node/retention/fetched-blocks.ts';
import { withoutErasedRecords } from '../../../node/retention/late-copies.ts';
import { PENDING_UPLOAD_TTL_MS, PendingUploads } from '../../../node/retention/pending-uploads.ts';
import { isBlockPinned } from '../../../node/retention/pins.ts';
import { ServingGate } from '../../../node/retention/serving-gate.ts';
import { systemClock } from '../../../node/runtime/clock.ts';
import { openBlockstore, openLedgerStore, StorageError } from '#storage';
import { openClinic, registerAndApprove, wearableReadings, type Clinic } from '../sdk/support/clinic.ts';
import { backend, genesisOf, node as nodeKeys } from '../ledger/consortium.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { generationOf, newestSerial } from '../sdk/support/generations.ts';
import { eraseAccount } from '../sdk/support/erasure.ts';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** A node's stores and block retention, which follow a network's chain on demand. */
async function openNode(clinic: Clinic, lacks: readonly CID[] = []) {
  const { network } = clinic;
  const directory = scratchDirectory();
  const released: string[] = [];
  const wanted: string[] = [];
  const linked: string[] = [];
  const faults = { deletes: 0, unreadable: '' };
  const clock = { nowMs: 0, now: () => clock.nowMs, setTimeout: () => () => undefined };
  const open = async () => {
    const store = openLedgerStore(join(directory, 'ledger'));
    const references = new BlockReferences(store);
    const blocks = await openBlockstore(join(directory, 'blocks'), {
      isErased: (digest, bytes) => references.isErased(digest, bytes),
    });
    const read = async (cid: CID) => {
      if (String(cid) === faults.unreadable) throw new StorageError('read-failed');
      return await blocks.findEvenErased(cid);
    };
    const isPinned = (digest: Uint8Array): boolean => isBlockPinned(digest, retention, uploads);
    const blockstore = new HeliaBlockstore(blocks, isPinned, (block): boolean =>
      admitFetchedBlock(block, retention, uploads),
    );
    const helia = createHeliaLight({ blockstore, datastore: new PinDatastore(isPinned) });
    const uploads = new PendingUploads({
      store,
      references,
      clock,
      logger,
      isSettled: (): boolean => retention.settled(),
      delete: async (cid) => await helia.blockstore.delete(cid),
    });
    const retention = new BlockRetention({
      store,
      references,
      clock: systemClock,
      logger,
      state: () => network.state,
      height: () => store.head()?.height ?? 0,
      decode: decodeTransaction,
      read,
      bodyOf: (header) => bodyBlocks(header, read),
      delete: async (cid) => {
        if (faults.deletes > 0) {
          faults.deletes -= 1;
          throw new Error('the disk is busy');
        }
        await helia.blockstore.delete(cid);
      },
      want: (cids) => wanted.push(...cids.map(String)),
      linked: (digests) => linked.push(...digests.map(toHex)),
      onRelease: (owner) => released.push(toHex(owner)),
    });
    return { store, blocks, references, read, retention, uploads, helia, blockstore };
  };
  let parts = await open();
  const missing = new Set(lacks.map(String));
  return {
    released,
    wanted,
    linked,
    faults,
    clock,
    parts: () => parts,
    holds: async (cid: CID) => await parts.blocks.has(cid),
    put: async (cid: CID) => await parts.blocks.put(cid, network.everStored(cid)!),
    seen: async (cid: CID) => await parts.retention.seen(cid),
    /** Handles a block as the node does after fetching it for a reader. Returns whether it is stored. */
    async fetch(cid: CID): Promise<boolean> {
      await parts.blockstore.put(cid, network.everStored(cid)!, { keep: true });
      await parts.retention.seen(cid);
      return (await parts.read(cid)) !== undefined;
    },
    settled: () => parts.retention.settled(),
    isScrubbed: () => parts.store.range('unscrubbed', new Uint8Array(0), 1).length === 0,
    /** Holds a read snapshot of the ledger until it is closed, as a backup does. */
    reader: () => {
      const database = new DatabaseSync(join(directory, 'ledger', 'ledger.sqlite'), { readOnly: true });
      database.exec('BEGIN');
      database.prepare('SELECT count(*) FROM private').get();
      return database;
    },
    /** Copies the network's record blocks and new ledger blocks, and waits until retention has finished. */
    async follow(): Promise<void> {
      for (const [name, bytes] of [...network.blocks, ...network.deletedBlocks]) {
        const isHere = missing.has(name) || (await parts.blocks.has(parseLink(name)));
        if (!isHere) await parts.blocks.put(parseLink(name), bytes).catch(() => undefined);
      }
      const from = parts.store.head()?.height ?? 0;
      for (const [i, { block, certificate }] of network.chain.slice(from).entries())
        parts.store.commit({ height: from + i + 1, block, certificate, changes: [] });
      // Every test here also shows that garbage collection deletes nothing before retention has read the new
      // blocks.
      await parts.helia.gc();
      parts.retention.wake();
      await expect
        .poll(() => (faults.unreadable ? parts.retention.isSafeToServe() : parts.retention.settled()))
        .toBe(true);
    },
    async restart(): Promise<void> {
      await parts.retention.stop();
      parts.store.close();
      parts = await open();
      parts.retention.start();
    },
  };
}

describe('block retention', () => {
  let clinic: Clinic;
  let tom: PhrClient;

  beforeAll(async () => {
    clinic = await openClinic();
    tom = await registerAndApprove(clinic.network, 'tom', 'patient');
  });

  async function upload(resource?: Uint8Array): Promise<{ recordId: Uint8Array; header: CID; body: CID }> {
    const { maria, network } = clinic;
    const records = wearableReadings(1).map((reading) => ({ ...reading, ...(resource && { resource }) }));
    const [one] = await maria.records.upload({ patient: maria.keys.id, records });
    const { recordId, header } = one!;
    return { recordId, header, body: decodeRecordHeader(network.everStored(header)!).bodyCid };
  }

  /** Tom anchors a header of his own that links somebody else's body. */
  async function anchorForeign(body: CID, name: string): Promise<{ recordId: Uint8Array; header: CID }> {
    const { network } = clinic;
    const nonce = sha256(utf8(name));
    const recordId = recordIdOf(tom.keys.id, tom.keys.id, nonce);
    const [mine] = await tom.records.upload({
      patient: tom.keys.id,
      records: wearableReadings(1, undefined, name.length),
    });
    const model = decodeRecordHeader(network.blocks.get(mine!.header.toString())!);
    const bytes = encodeRecordHeader({ ...model, recordId, bodyCid: body });
    const header = linkOf('dag-cbor', bytes);
    network.blocks.set(header.toString(), bytes);
    const receipts = await tom.receipts({ patient: tom.keys.id, headers: [header] });
    const records = [{ nonce, header, sequence: mine!.sequence + 1, previous: null, tags: [] }];
    await tom.submit('record.anchor', { patient: tom.keys.id, records, receipts, kitSerial: 0 });
    return { recordId, header };
  }

  test('an erased record in an unavailable bucket is not served, does not delay other deletions, and is deleted later', async () => {
    const node = await openNode(clinic);
    const records = [await upload(), await upload()].toSorted((a, b) =>
      Buffer.compare(a.recordId, b.recordId),
    );
    const stored = () =>
      Promise.all(
        records.map(async ({ body }) => (await node.parts().blocks.findEvenErased(body)) !== undefined),
      );
    await node.follow();
    node.faults.unreadable = String(records[0]!.body);
    await clinic.maria.erasure.erase(
      clinic.maria.keys.id,
      records.map(({ recordId }) => recordId),
    );
    await node.follow();
    expect([await stored(), await node.holds(records[0]!.body), node.settled()]).toEqual([
      [true, false],
      false,
      false,
    ]);
    node.faults.unreadable = '';
    await node.restart();
    await expect.poll(stored).toEqual([false, false]);
  });

  test.each(['with', 'before', 'after'])(
    'a late copy leaves nothing of an erased record whose body comes %s its header, and keeps a live one',
    async (order) => {
      const [erased, live] = [await upload(), await upload()];
      const node = await openNode(clinic, [erased.header, erased.body, live.header, live.body]);
      await clinic.maria.erasure.erase(clinic.maria.keys.id, [erased.recordId]);
      await node.follow();
      const requests = {
        with: [[erased.body, erased.header, live.header, live.body]],
        before: [
          [erased.body, live.body],
          [erased.header, live.header],
        ],
        after: [
          [erased.header, live.header],
          [erased.body, live.body],
        ],
      }[order]!;
      for (const cids of requests) {
        const offered = cids.map((cid) => ({ cid, bytes: clinic.network.everStored(cid)! }));
        for (const { cid } of await withoutErasedRecords(node.parts(), offered)) await node.put(cid);
      }
      await node.follow();
      const stored = [erased.header, erased.body, live.header, live.body].map(node.parts().read);
      expect((await Promise.all(stored)).map(Boolean)).toEqual([false, false, true, true]);
    },
  );

  test("a late header that is forged, or that links another record's body, deletes nothing", async () => {
    const [erased, live] = [await upload(), await upload()];
    const foreign = await anchorForeign(live.body, 'late');
    const node = await openNode(clinic, [erased.header, live.header, foreign.header]);
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [erased.recordId]);
    await tom.erasure.erase(tom.keys.id, [foreign.recordId]);
    await node.follow();
    const offer = async (cid: CID, source: CID): Promise<void> => {
      await withoutErasedRecords(node.parts(), [{ cid, bytes: clinic.network.everStored(source)! }]);
      await node.follow();
    };
    await offer(erased.header, live.header);
    await node.put(live.header);
    await node.seen(live.header);
    await offer(foreign.header, foreign.header);
    expect(await node.holds(live.body)).toBe(true);
  });

  test('a fetched body is kept only with its header, so that an erasure leaves nothing of it', async () => {
    const { recordId, header, body } = await upload();
    const node = await openNode(clinic, [header, body]);
    await node.follow();
    // The reader has the header from another node.
    expect(await node.fetch(body)).toBe(false);
    vi.spyOn(node.parts().blocks, 'put').mockRejectedValueOnce(new StorageError('write-failed'));
    expect([await node.fetch(header), await node.fetch(body)]).toEqual([false, false]);
    expect([await node.fetch(header), await node.fetch(body)]).toEqual([true, true]);
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [recordId]);
    await node.follow();
    expect(await Promise.all([header, body].map(node.parts().read))).toEqual([undefined, undefined]);
  });

  test.each([
    ['before', true],
    ['after', false],
  ])('a body of several blocks that is fetched %s its erasure does not stay', async (_, isBefore) => {
    const { maria, network } = clinic;
    const { recordId, header } = await upload(new Uint8Array(1_000_000));
    const body = (await bodyBlocks(header, async (cid) => network.everStored(cid)))!;
    const node = await openNode(clinic, [header, ...body]);
    await node.follow();
    expect([body.length, await node.fetch(body[0]!), await node.fetch(header)]).toEqual([3, false, true]);
    if (isBefore) for (const cid of body) expect(await node.fetch(cid)).toBe(true);
    await maria.erasure.erase(maria.keys.id, [recordId]);
    await node.follow();
    if (!isBefore) for (const cid of body) await node.fetch(cid);
    expect((await Promise.all([header, ...body].map(node.parts().read))).filter(Boolean)).toHaveLength(0);
  });

  test('a large file that a node has fetched only for its backup is marked as erased, block by block', async () => {
    const { maria, network } = clinic;
    const { recordId, header } = await upload(new Uint8Array(1_000_000));
    const cids = [header, ...(await bodyBlocks(header, async (cid) => network.everStored(cid)))!];
    const node = await openNode(clinic, cids);
    await node.follow();
    const { blockstore, retention, references } = node.parts();
    const signer = { backend, keys: nodeKeys('north') };
    const get = async (cid: CID, { keep = true } = {}) => {
      await blockstore.put(cid, network.everStored(cid)!, { keep });
      return network.everStored(cid)!;
    };
    for (const cid of cids)
      await answerBlockRequest(signer, { blocks: { get }, retention }, sealBlockRequest(signer, [cid]), {});
    const held = await Promise.all(cids.map(node.holds));
    await maria.erasure.erase(maria.keys.id, [recordId]);
    await node.follow();
    expect(cids.map((cid) => references.isErased(cid.multihash.digest))).toEqual([true, true, true, true]);
    expect(held).toEqual([true, true, false, false]);
  });

  test('a node that is catching up keeps what it fetches, and a body without its header expires', async () => {
    const [whole, headless] = [await upload(), await upload()];
    const cids = [whole.header, whole.body, headless.body];
    const node = await openNode(clinic, [...cids, headless.header]);
    const { block, certificate } = clinic.network.chain[0]!;
    node.parts().store.commit({ height: 1, block, certificate, changes: [] });
    for (const cid of cids) expect(await node.fetch(cid)).toBe(true);
    await node.follow();
    node.clock.nowMs += PENDING_UPLOAD_TTL_MS;
    await node.parts().uploads.sweep();
    expect(await Promise.all(cids.map(node.holds))).toEqual([true, true, false]);
  });

  test('the bodies that a backup lists as orphaned are deleted, unless a live record links them', async () => {
    const [erased, live] = [await upload(), await upload()];
    const node = await openNode(clinic, [erased.header, live.header]);
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [erased.recordId]);
    await node.follow();
    await node.put(live.header);
    const bodies = [erased.body, live.body];
    const stored = async () => (await Promise.all(bodies.map(node.parts().read))).map(Boolean);
    expect(await stored()).toEqual([true, true]);
    for (const { multihash, bytes } of bodies)
      node
        .parts()
        .store.put(ORPHANED_BODIES, concatBytes(erased.header.multihash.digest, multihash.digest), bytes);
    await node.restart();
    await expect.poll(async () => [node.settled(), await stored()]).toEqual([true, [false, true]]);
  });

  test('garbage collection by Helia deletes only expired uploads, even after a restart', async () => {
    const node = await openNode(clinic);
    const stage = async (bytes: Uint8Array): Promise<CID> => {
      const cid = linkOf('raw', bytes);
      node.parts().uploads.stage([{ cid, bytes }]);
      return await node.parts().helia.blockstore.put(cid, bytes);
    };
    const { header, body } = await upload();
    for (const cid of [header, body]) await stage(clinic.network.everStored(cid)!);
    const [expired, promised] = [await stage(utf8('expired')), await stage(utf8('promised'))];
    await node.parts().uploads.promise([promised]);
    const withoutRows = await node.parts().blocks.put(linkOf('raw', utf8('old')), utf8('old'));
    node.clock.nowMs += PENDING_UPLOAD_TTL_MS;
    const pending = await stage(utf8('pending'));
    await node.follow();
    await node.restart();
    await expect.poll(() => node.settled()).toBe(true);
    const { helia, retention } = node.parts();
    expect(await node.holds(expired)).toBe(true);
    await helia.gc();
    expect(await node.holds(expired)).toBe(false);
    for (const cid of [header, body, promised, pending, withoutRows]) {
      expect(await helia.pins.isPinned(cid)).toBe(true);
      await expect(helia.blockstore.delete(cid)).rejects.toMatchObject({ name: 'BlockPinnedError' });
      expect(await node.holds(cid)).toBe(true);
    }
    await expect(retention.discard(body)).rejects.toMatchObject({ name: 'BlockPinnedError' });
    await retention.discard(withoutRows);
    expect(await node.holds(withoutRows)).toBe(false);
  });

  test('the header and body of an erased record are deleted, and never served or accepted again', async () => {
    const node = await openNode(clinic);
    const { recordId, header, body } = await upload();
    await node.follow();
    expect([await node.holds(header), await node.holds(body)]).toEqual([true, true]);
    for (const { multihash } of [header, body]) expect(node.linked).toContain(toHex(multihash.digest));
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [recordId]);
    await node.follow();
    expect([await node.holds(header), await node.holds(body)]).toEqual([false, false]);
    await expect(node.put(header)).rejects.toThrow('erased');
    await node.restart();
    await expect(node.put(body)).rejects.toThrow('erased');
    expect(node.released).toContain(toHex(recordId));
  });

  test('a checkpoint is deleted when the next one is set, and by any erasure', async () => {
    const { maria, network } = clinic;
    const [node, { recordId }] = [await openNode(clinic), await upload()];
    const update = async (): Promise<CID> => {
      await maria.chart().updateCheckpoint({ isForced: true });
      await node.follow();
      return readCheckpoint((key) => network.state.get(key), maria.keys.id)!.block;
    };
    const [first, second] = [await update(), await update()];
    expect([await node.holds(first), await node.holds(second)]).toEqual([false, true]);
    await maria.submit('record.erase', { patient: maria.keys.id, records: [recordId] });
    await node.follow();
    expect(await node.holds(second)).toBe(false);
  });

  test('retention catches up to the newest block even if every time slice expires before its work starts', async () => {
    const node = await openNode(clinic);
    await upload();
    let nowMs = performance.now();
    const now = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 60_000));
    await node.follow();
    now.mockRestore();
    expect(node.settled()).toBe(true);
  });

  test('an erasure during a backup is scrubbed from the disk when the backup ends, even after a restart', async () => {
    const node = await openNode(clinic);
    const { recordId } = await upload();
    await node.follow();
    const backup = node.reader();
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [recordId]);
    await node.follow();
    expect(node.isScrubbed()).toBe(false);
    backup.close();
    await node.restart();
    await expect.poll(() => node.isScrubbed()).toBe(true);
  });

  test("nobody can delete another person's body block by linking it in a record and erasing that record", async () => {
    const node = await openNode(clinic);
    const { recordId, header, body } = await upload();
    const foreign = await anchorForeign(body, 'foreign');
    await node.follow();
    await tom.erasure.erase(tom.keys.id, [foreign.recordId]);
    await node.follow();
    expect(await node.holds(foreign.header)).toBe(false);
    expect([await node.holds(header), await node.holds(body)]).toEqual([true, true]);
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [recordId]);
    await node.follow();
    expect([await node.holds(header), await node.holds(body)]).toEqual([false, false]);
  });

  test('a node accepts a body block that was erased through somebody else’s record once the real record’s header arrives', async () => {
    const { header, body } = await upload();
    const node = await openNode(clinic, [header]);
    const foreign = await anchorForeign(body, 'foreign too');
    await node.follow();
    await tom.erasure.erase(tom.keys.id, [foreign.recordId]);
    await node.follow();
    expect(await node.holds(body)).toBe(false);
    await node.put(header);
    await node.seen(header);
    await node.put(body);
    expect(await node.holds(body)).toBe(true);
  });

  test('a body is deleted with its record even if the header arrived later without a notification', async () => {
    const [first, { recordId, header, body }] = [await upload(), await upload()];
    const node = await openNode(clinic, [header]);
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [first.recordId]);
    await node.follow();
    await node.put(header);
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [recordId]);
    await node.follow();
    expect([await node.holds(header), await node.holds(body)]).toEqual([false, false]);
  });

  test('a header is deleted with its record, even if somebody links it as an attachment', async () => {
    const node = await openNode(clinic);
    const { recordId, header } = await upload();
    const entries = [{ recipient: tom.keys.id, box: header }];
    await tom.submit('keyring.update', { patient: tom.keys.id, entries, kitSerial: 0 });
    await node.follow();
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [recordId]);
    await node.follow();
    expect(await node.holds(header)).toBe(false);
  });

  async function linkAsKeys(
    sender: PhrClient,
    { keys: { id: patient } }: PhrClient,
    box: CID,
  ): Promise<void> {
    const kitSerial = newestSerial(clinic.network, patient);
    await sender.submit('keyring.update', { patient, entries: [{ recipient: patient, box }], kitSerial });
  }

  async function storeKeyBox(owner: PhrClient): Promise<CID> {
    const { network } = clinic;
    const { id, seal } = owner.keys;
    const generation = { ...generationOf(network, id, newestSerial(network, id)), secret: id };
    const bytes = sealKeyBox(network.backend, generation, { id, seal: seal.publicKey });
    return (await owner.put([{ codec: 'raw', bytes }]))[0]!;
  }

  test.each([
    ['alice', 'after'],
    ['maria', 'after'],
    ['maria', 'before'],
  ] as const)(
    'a key box that %s sends is kept if another account linked it first and is erased %s the send',
    async (sender, when) => {
      const puppet = await registerAndApprove(clinic.network, `puppet ${sender} ${when}`, 'patient');
      const box = await storeKeyBox(clinic.maria);
      const [node, late] = [await openNode(clinic), await openNode(clinic, [box])];
      await linkAsKeys(puppet, puppet, box);
      const steps = [
        () => linkAsKeys(clinic[sender], clinic.maria, box),
        () => eraseAccount(clinic.network, puppet),
      ];
      for (const step of when === 'after' ? steps : steps.toReversed()) {
        await step();
        await Promise.all([node.follow(), late.follow()]);
      }
      await late.put(box);
      expect([await node.holds(box), await late.holds(box)]).toEqual([true, true]);
    },
  );

  test("a doctor cannot prevent the deletion of an erased person's block by linking it as a key box", async () => {
    const { network, alice, maria } = clinic;
    const ida = await registerAndApprove(network, 'ida', 'patient');
    const [record] = await ida.records.upload({ patient: ida.keys.id, records: wearableReadings(1) });
    const body = decodeRecordHeader(network.blocks.get(String(record!.header))!).bodyCid;
    const [box, overtaken] = [await storeKeyBox(ida), await storeKeyBox(ida)];
    await linkAsKeys(alice, maria, overtaken);
    for (const cid of [box, overtaken]) await linkAsKeys(ida, ida, cid);
    const hers = [body, box, overtaken];
    const [node, late] = [await openNode(clinic), await openNode(clinic, [body, box])];
    await Promise.all([node.follow(), late.follow()]);
    for (const cid of [body, box]) await linkAsKeys(alice, maria, cid);
    await eraseAccount(clinic.network, ida);
    await Promise.all([node.follow(), late.follow()]);
    expect(await Promise.all(hers.map(node.holds))).toEqual([false, false, false]);
    for (const cid of hers)
      for (const one of [node, late]) await expect(one.put(cid)).rejects.toThrow('erased');
  });

  test('a failed deletion is retried, even after a restart', async () => {
    const node = await openNode(clinic);
    const { recordId, header, body } = await upload();
    await node.follow();
    node.faults.deletes = 1;
    await clinic.maria.erasure.erase(clinic.maria.keys.id, [recordId]);
    const following = node.follow();
    await expect.poll(() => node.faults.deletes).toBe(0);
    // The block is not deleted yet, but is already refused.
    expect([await node.holds(header), node.settled()]).toEqual([false, false]);
    await node.restart();
    await following;
    expect([await node.holds(header), await node.holds(body)]).toEqual([false, false]);
  });

  test("erasing a person deletes every block that was first linked for that person, and nobody else's", async () => {
    const node = await openNode(clinic);
    const { network } = clinic;
    const eve = await registerAndApprove(network, 'eve', 'patient');
    const [before] = [new Set(network.blocks.keys())];
    await eve.records.upload({ patient: eve.keys.id, records: wearableReadings(2, undefined, 9) });
    await eve.emergencies.optIn({ patient: eve.keys.id });
    const hers = [...network.blocks.keys()].filter((name) => !before.has(name)).map(parseLink);
    // Tom links one of Maria's blocks as his own. That neither preserves her block nor endangers his.
    const toms = await tom.put([{ codec: 'raw', bytes: utf8('a box of Tom’s') }]);
    const entries = [{ recipient: tom.keys.id, box: hers[0]! }];
    await tom.submit('keyring.update', { patient: tom.keys.id, entries, kitSerial: 0 });
    const own = [{ recipient: tom.keys.id, box: toms[0]! }];
    await tom.submit('keyring.update', { patient: tom.keys.id, entries: own, kitSerial: 0 });
    await node.follow();
    for (const cid of hers) expect(await node.holds(cid)).toBe(true);
    await eraseAccount(clinic.network, eve);
    await node.follow();
    const left = await Promise.all(hers.map(async (cid) => await node.holds(cid)));
    expect(left).toEqual(hers.map(() => false));
    expect(await node.holds(toms[0]!)).toBe(true);
    // A node that processes the chain only after the erasure keeps none of her blocks either.
    const anew = await openNode(clinic);
    await anew.follow();
    expect(await Promise.all(hers.map(async (cid) => await anew.holds(cid)))).toEqual(left);
    expect(anew.wanted).toContain(String(toms[0]));
  });
});

test('a node starts serving once it has processed the chain and a quorum has confirmed its view, and then keeps serving', () => {
  const world = { fresh: false, settled: false };
  const gate = new ServingGate(() => world.fresh);
  world.fresh = true;
  expect(gate.isOpen()).toBe(false);
  gate.watch({ settled: () => world.settled });
  expect(gate.isOpen()).toBe(false);
  world.settled = true;
  world.fresh = false;
  expect(gate.isOpen()).toBe(false);
  world.fresh = true;
  expect(gate.isOpen()).toBe(true);
  world.settled = world.fresh = false;
  expect(gate.isOpen()).toBe(true);
});

test('unread headers are checked in batches once after a crash, and not again for each erasure', async () => {
  const store = openLedgerStore(scratchDirectory());
  const references = new BlockReferences(store);
  const id = (name: string | number): Uint8Array => sha256(utf8(String(name)));
  const asked = vi.fn(() => Promise.resolve(undefined));
  const ranges = vi.spyOn(store, 'range');
  const open = (): BlockRetention =>
    new BlockRetention({
      store,
      references,
      clock: systemClock,
      logger,
      state: () => genesisState(genesisOf()),
      height: () => 0,
      decode: decodeTransaction,
      read: () => Promise.resolve(undefined),
      bodyOf: asked,
      delete: () => Promise.resolve(),
      want: () => undefined,
      linked: () => undefined,
      onRelease: () => undefined,
    });
  let retention = open();
  const elsewhere = concatBytes(id('maria'), linkOf('dag-cbor', utf8('a header')).bytes);
  const records = 1_200;
  store.write(Array.from({ length: records }, (_, i) => ['bodies-unread', id(i), elsewhere] as const));
  store.put('leaving', id('a record'), id('maria'));
  retention.wake();
  const isClean = (): boolean =>
    retention.settled() && store.range('unscrubbed', new Uint8Array(0), 1).length === 0;
  await expect.poll(isClean).toBe(true);
  expect(asked).toHaveBeenCalledTimes(records);
  expect(Math.max(...ranges.mock.results.map(({ value }) => (value as unknown[]).length))).toBeLessThan(
    1_000,
  );
  store.put('unscrubbed', utf8('height'), new Uint8Array(0));
  retention.wake();
  await expect.poll(isClean).toBe(true);
  expect(asked).toHaveBeenCalledTimes(records);
  const lookedAtBy = async (erased: number): Promise<number> => {
    asked.mockClear();
    store.put('leaving', id(erased), id('maria'));
    retention = open();
    retention.wake();
    await expect.poll(isClean).toBe(true);
    return asked.mock.calls.length;
  };
  await retention.stop();
  expect(await lookedAtBy(1)).toBe(1);
  // The previous instance was never stopped, which simulates a crash.
  expect(await lookedAtBy(2)).toBe(records);
  await retention.stop();
  store.close();
});
