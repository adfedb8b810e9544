import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { linkOf, sha256, toHex, utf8, type CID } from '#crypto';
import { BlockReferences } from '../../../node/retention/block-references.ts';
import { PENDING_UPLOAD_TTL_MS, PendingUploads } from '../../../node/retention/pending-uploads.ts';
import { openLedgerStore, type LedgerStore } from '#storage';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const [maria, tom] = [sha256(utf8('maria')), sha256(utf8('tom'))];
const BYTES_MAX = 10_000;

const blockOf = (name: string, length = 1_000): { cid: CID; bytes: Uint8Array } => {
  const bytes = new Uint8Array(length);
  bytes.set(utf8(name));
  return { cid: linkOf('raw', bytes), bytes };
};

describe('blocks of unfinished uploads', () => {
  let directory: string;
  let store: LedgerStore;
  let references: BlockReferences;
  let nowMs: number;
  let isSettled: boolean;
  let deleted: string[];
  let deletion: Promise<void>;
  let uploads: PendingUploads;

  const open = (): PendingUploads =>
    new PendingUploads({
      store,
      references,
      logger,
      clock: { now: () => nowMs, setTimeout: () => () => undefined },
      isSettled: () => isSettled,
      delete: async (cid) => {
        await deletion;
        deleted.push(toHex(cid.multihash.digest));
      },
      bytesMax: BYTES_MAX,
    });
  const commit = (person: Uint8Array, ...blocks: { cid: CID }[]): void =>
    store.write(
      references.link(
        sha256(utf8('a record')),
        person,
        blocks.map(({ cid }) => cid),
        2,
      ),
    );
  const digestOf = ({ cid }: { cid: CID }): string => toHex(cid.multihash.digest);

  beforeEach(() => {
    directory = scratchDirectory();
    store = openLedgerStore(join(directory, 'ledger'));
    references = new BlockReferences(store);
    nowMs = 1_000_000;
    isSettled = true;
    deleted = [];
    deletion = Promise.resolve();
    uploads = open();
  });

  it('uploaded blocks are deleted after a day, and not before', async () => {
    const block = blockOf('one');
    expect(uploads.stage([block], maria)).toBe(true);
    nowMs += PENDING_UPLOAD_TTL_MS - 1;
    expect(await uploads.sweep()).toBe(0);
    nowMs += 1;
    expect(await uploads.sweep()).toBe(1);
    expect(deleted).toEqual([digestOf(block)]);
    expect(await uploads.sweep()).toBe(0);
  });

  it('blocks are kept if a committed record links them, they were uploaded again, or a receipt was signed for them', async () => {
    const [named, again, promised, left] = ['a', 'b', 'c', 'd'].map((name) => blockOf(name));
    uploads.stage([named!, again!, promised!, left!], maria);
    commit(maria, named!);
    await uploads.promise([promised!.cid]);
    nowMs += PENDING_UPLOAD_TTL_MS - 10;
    uploads.stage([again!], tom);
    nowMs += 10;
    expect(await uploads.sweep()).toBe(1);
    expect(deleted).toEqual([digestOf(left!)]);
    // A receipt may be used at any time, so its blocks never expire.
    nowMs += 1_000 * PENDING_UPLOAD_TTL_MS;
    await uploads.sweep();
    expect(deleted).toEqual([digestOf(left!), digestOf(again!)]);
  });

  it('expired blocks are not deleted until this node has processed the whole chain', async () => {
    uploads.stage([blockOf('one')], maria);
    nowMs += 2 * PENDING_UPLOAD_TTL_MS;
    isSettled = false;
    expect(await uploads.sweep()).toBe(0);
    isSettled = true;
    expect(await uploads.sweep()).toBe(1);
  });

  it('each person has a separate quota for pending blocks', () => {
    const mine = Array.from({ length: 10 }, (_, i) => blockOf(`mine ${i}`));
    expect(uploads.stage(mine, maria)).toBe(true);
    expect(uploads.stage([blockOf('one more', 10)], maria)).toBe(false);
    // Blocks that are already staged cost nothing more, and other people have their own quotas.
    expect(uploads.stage(mine.slice(0, 3), maria)).toBe(true);
    expect(uploads.stage([blockOf('of tom')], tom)).toBe(true);
    // Replicas are not limited here, because each member enforces its own users' quotas.
    expect(uploads.stage([blockOf('replica', 50_000)])).toBe(true);
    // The count survives a restart.
    uploads = open();
    expect(uploads.stage([blockOf('one more', 10)], maria)).toBe(false);
    commit(maria, mine[0]!);
    expect(uploads.stage([blockOf('one more', 10)], maria)).toBe(true);
    expect(uploads.stage([blockOf('and more', 1_000)], maria)).toBe(false);
  });

  it('blocks survive a power cut once a receipt is signed, and signing waits for an fsync only if their pending rows are on disk', async () => {
    const afterCut = (): LedgerStore => openLedgerStore(join(directory, 'ledger'));
    const roomsOf = ({ cid }: { cid: CID }): string[] => {
      const left = afterCut();
      const rooms = ['unfinished-blocks', 'promised-blocks'].filter(
        (room) => left.get(room, cid.multihash.digest) !== undefined,
      );
      left.close();
      return rooms;
    };
    const [quick, late] = [blockOf('quick'), blockOf('late')];
    uploads.stage([late]);
    await store.allSynced();
    expect(roomsOf(late)).toEqual(['unfinished-blocks']);
    uploads.stage([quick]);
    await uploads.promise([quick.cid]);
    expect(roomsOf(quick)).toEqual([]);
    await uploads.promise([late.cid]);
    for (const block of [quick, late])
      expect(roomsOf(block)).toEqual(['unfinished-blocks', 'promised-blocks']);

    // A block is deleted and staged again before the next sync, so the disk still has its old, expired row.
    const back = blockOf('back');
    uploads.stage([back]);
    await store.allSynced();
    nowMs += PENDING_UPLOAD_TTL_MS;
    await uploads.sweep();
    uploads.stage([back]);
    await uploads.promise([back.cid]);
    expect(roomsOf(back)).toEqual(['unfinished-blocks', 'promised-blocks']);
  });

  it('a block’s pending row is removed once a committed record links the block', async () => {
    const [named, other] = [blockOf('a'), blockOf('b')];
    const rows = (room: string): string[] => [...store.list(room)].map(([digest]) => toHex(digest));
    uploads.stage([named, other]);
    await uploads.promise([named.cid, other.cid]);
    commit(maria, named);
    uploads.finished([named.cid.multihash.digest, sha256(utf8('unknown'))]);
    for (const room of ['unfinished-blocks', 'promised-blocks'])
      expect(rows(room)).toEqual([digestOf(other)]);
  });

  it('a block is not tracked as pending if a committed record already links it', async () => {
    const block = blockOf('known');
    commit(tom, block);
    uploads.stage([block], maria);
    nowMs += 2 * PENDING_UPLOAD_TTL_MS;
    expect(await uploads.sweep()).toBe(0);
  });

  it('no block is deleted while a receipt is being signed, and signing waits for a running deletion', async () => {
    uploads.stage([blockOf('one')], maria);
    nowMs += PENDING_UPLOAD_TTL_MS;
    const looking = Promise.withResolvers<void>();
    const receipt = uploads.withoutDeletions(() => looking.promise);
    expect(await uploads.sweep()).toBe(0);
    looking.resolve();
    await receipt;

    const slow = Promise.withResolvers<void>();
    deletion = slow.promise;
    const sweeping = uploads.sweep();
    let seen: number | undefined;
    const second = uploads.withoutDeletions(async () => {
      seen = deleted.length;
    });
    await Promise.resolve();
    expect(seen).toBeUndefined();
    slow.resolve();
    await Promise.all([sweeping, second]);
    expect(seen).toBe(1);
  });

  it('a failed deletion is retried by a later sweep', async () => {
    uploads.stage([blockOf('one')], maria);
    nowMs += PENDING_UPLOAD_TTL_MS;
    deletion = Promise.reject(new Error('busy'));
    await expect(uploads.sweep()).rejects.toThrowError('busy');
    deletion = Promise.resolve();
    expect(await uploads.sweep()).toBe(1);
  });
});
