import { afterEach, expect, it, vi } from 'vitest';
import { linkOf, sha256, uint32, utf8, type CID } from '#crypto';
import { Scrub, type ScrubInit } from '../../../../node/replication/scrub.ts';
import { AttachmentFetcher } from '../../../../node/replication/attachment-fetcher.ts';
import { BlockReferences } from '../../../../node/retention/block-references.ts';
import { openLedgerStore, StorageError, type LedgerStore } from '#storage';
import { scratchDirectory } from '../../storage/scratch-directory.ts';
import { logger, ReplicationFixture, TestClock } from './replication-fixture.ts';

const MINUTE_MS = 60_000;
const ATTACHMENT = 3;
const closing: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

/** A node with `count` attachments, which the other members also have. */
function openKeeper(count: number, store: LedgerStore = openLedgerStore(scratchDirectory())) {
  const clock = new TestClock();
  const links = new BlockReferences(store);
  const blocks = Array.from({ length: count }, (_, i) => utf8(`sealed ${i}`));
  const cids = blocks.map((bytes) => linkOf('raw', bytes));
  const elsewhere = new Map(cids.map((cid, i) => [cid.toString(), blocks[i]!]));
  const here = new Map(elsewhere);
  store.write(cids.flatMap((cid, i) => links.link(sha256(uint32(i)), new Uint8Array(32), [cid], ATTACHMENT)));
  let asked = 0;
  const attachments = new AttachmentFetcher({
    store,
    clock,
    logger,
    has: async (cid) => here.has(cid.toString()),
    isErased: () => false,
    fetch: async (cid) => {
      asked += 1;
      const bytes = elsewhere.get(cid.toString());
      if (bytes === undefined) throw new Error('nobody has it');
      here.set(cid.toString(), bytes);
    },
  });
  const scrub = new Scrub({
    rows: store,
    clock,
    logger,
    has: async (cid) => here.has(cid.toString()),
    read: async (cid) => {
      const bytes = here.get(cid.toString());
      if (bytes?.[0] === 0) here.delete(cid.toString());
      return here.get(cid.toString());
    },
    attachments: (from, rows) => links.attachments(from, rows),
    want: (wanted) => attachments.want(wanted),
    reread: async () => undefined,
  });
  closing.push(
    () => store.close(),
    () => attachments.stop(),
    () => scrub.stop(),
  );
  const start = (): void => {
    attachments.start();
    scrub.start();
  };
  return { clock, cids, here, elsewhere, attachments, start, asked: () => asked };
}

const isWhole = ({ cids, here }: { cids: CID[]; here: Map<string, Uint8Array> }): boolean =>
  cids.every((cid) => (here.get(cid.toString())?.[0] ?? 0) !== 0);

it('fetches every keyring and key share again when the block store is lost but the ledger is intact', async () => {
  const node = openKeeper(700);
  node.here.clear();
  node.start();
  await node.clock.pass(MINUTE_MS);
  expect(isWhole(node)).toBe(true);
  expect(node.attachments.missing()).toBe(0);
});

it('keeps restoring other attachments when some are missing from every member', async () => {
  const node = openKeeper(300);
  node.here.clear();
  for (const cid of node.cids.slice(0, 100)) node.elsewhere.delete(cid.toString());
  node.start();
  await node.clock.pass(MINUTE_MS);
  expect(node.here.size).toBe(200);
  expect(node.attachments.missing()).toBe(100);
});

it('finds a corrupt attachment before anybody reads it', async () => {
  const node = openKeeper(50);
  node.start();
  await node.clock.pass(MINUTE_MS);
  expect(node.asked()).toBe(0);
  node.here.set(node.cids[7]!.toString(), new Uint8Array(8));
  await node.clock.pass(20 * MINUTE_MS);
  expect(isWhole(node)).toBe(true);
  expect(node.asked()).toBe(1);
});

it('finds a damaged record, which is then restored from the other members', async () => {
  const world = new ReplicationFixture(4);
  closing.push(() => world.close());
  world.write(500);
  await world.clock.pass(MINUTE_MS);
  const [disk] = world.disks;
  const record = world.records.find((one) => world.holders(one).includes(disk!))!;
  disk!.blocks.delete(record.blocks[1]!.cid.toString());
  expect(world.fewestCopies()).toBe(world.copies - 1);
  const scrub = new Scrub({
    rows: { get: () => undefined, writeSoon: () => undefined },
    clock: world.clock,
    logger,
    has: async () => true,
    read: async () => undefined,
    attachments: () => ({ cids: [], next: undefined }),
    want: () => undefined,
    reread: (number) => disk!.repair.reread(number),
  });
  scrub.start();
  closing.push(() => scrub.stop());
  await world.clock.pass(2 * MINUTE_MS);
  expect(world.fewestCopies()).toBe(world.copies);
});

function startScrub(init: Partial<ScrubInit>) {
  const [clock, want] = [new TestClock(), vi.fn<ScrubInit['want']>()];
  const scrub = new Scrub({
    rows: { get: () => undefined, writeSoon: () => undefined },
    clock,
    logger,
    has: async () => true,
    read: async () => utf8('sealed'),
    attachments: () => ({ cids: [linkOf('raw', utf8('sealed'))], next: undefined }),
    want,
    reread: async () => undefined,
    ...init,
  });
  scrub.start();
  closing.push(() => scrub.stop());
  return { scrub, clock, want };
}

it('the scrub reports blocks whose pack cannot be opened once, and checks the rest', async () => {
  const failure = new StorageError('read-failed');
  const reread = vi.fn<ScrubInit['reread']>(async (number) => {
    if (number < 2) throw failure;
    return undefined;
  });
  const warn = vi.fn<ScrubInit['logger']['warn']>();
  const { clock } = startScrub({ read: () => Promise.reject(failure), reread, logger: { ...logger, warn } });
  await clock.pass(2 * MINUTE_MS);
  expect(reread.mock.calls.flat()).toEqual([0, 1, 2]);
  expect(warn.mock.calls).toEqual([[{ code: 'read-failed' }, 'scrub-waits']]);
});

it('the scrub resumes its search for missing attachments after a failure', async () => {
  const has = vi.fn<ScrubInit['has']>(async () => false).mockRejectedValueOnce(new Error('disk'));
  const { scrub, clock, want } = startScrub({ has });
  await clock.pass(MINUTE_MS / 2);
  const wasChecked = scrub.hasCheckedAttachments;
  await clock.pass(MINUTE_MS);
  expect(want).toHaveBeenCalledOnce();
  expect([wasChecked, scrub.hasCheckedAttachments]).toEqual([false, true]);
});

it('attachments are fetched again after a failed write or read of their rows', async () => {
  const clock = new TestClock();
  const range = vi
    .fn<LedgerStore['range']>(() => [])
    .mockImplementationOnce(() => {
      throw new Error('disk');
    });
  const fetcher = new AttachmentFetcher({ store: { range }, clock, logger } as never);
  fetcher.start();
  await clock.pass(60_000);
  await fetcher.stop();
  expect(range).toHaveBeenCalledTimes(2);
});
