import fs, {
  appendFileSync,
  chmodSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { equalBytes } from '#crypto';
import { countBlocks, openBlockstore, openJournal, PACK_INDEX_FILE } from '#storage';
import { findDamage, repairBlocks } from '../../../cli/commands/check/damage.ts';
import { DamageLog } from '../../../node/monitoring/damage-log.ts';
import { PackCompactor } from '../../../node/retention/pack-compactor.ts';
import type { BlockstoreOptions, DurableBlockstore } from '../../../storage/blocks/durable-blockstore.ts';
import { fc } from '../../seeded.ts';
import { damageBlock, flipBit, holdsBytes, packFiles } from '../../support/packs.ts';
import { byTier } from '../../tier.ts';
import {
  blockOf,
  blocksOf,
  missingFrom,
  seeds,
  snapshotOf,
  steppedDisk,
  writeLegacyBlock,
} from './pack-fixture.ts';
import { scratchDirectory } from './scratch-directory.ts';

/** Opens a store with packs so small that five blocks fill one. */
const open = (directory: string, options: BlockstoreOptions = {}) =>
  openBlockstore(directory, { packBytesMax: 1000, disk: steppedDisk(), ...options });
const cidsOf = (numbers: readonly number[]) => numbers.map((seed) => blockOf(seed).cid);
const onDisk = (directory: string, count = 12): number[] =>
  seeds(count).filter((seed) => holdsBytes(directory, blockOf(seed).bytes.subarray(0, 32)));
const failure = (code: string): Error => Object.assign(new Error(code), { code });

async function filled(count = 12, deleted: number[] = []): Promise<string> {
  const directory = scratchDirectory();
  await using store = await open(directory);
  await store.putBatch(blocksOf(count));
  await store.deleteBatch(cidsOf(deleted));
  return directory;
}

function loseRow(directory: string, seed: number): void {
  using database = new DatabaseSync(join(directory, PACK_INDEX_FILE));
  database.prepare('DELETE FROM blocks WHERE digest = ?').run(blockOf(seed).cid.multihash.digest);
}

/** Runs a node's compactor on a simulated clock. */
async function runCompactor(
  blockstore: DurableBlockstore,
  minutes: number,
  { isSettled = true, hasLoggedDamage = false } = {},
): Promise<void> {
  let [nowMs, scheduled] = [0, Promise.withResolvers<void>()];
  const timers: { atMs: number; run: () => void }[] = [];
  const setTimeout = (run: () => void, ms: number) => {
    timers.push({ atMs: nowMs + ms, run });
    timers.sort((a, b) => a.atMs - b.atMs);
    scheduled.resolve();
    return () => undefined;
  };
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const compactor = new PackCompactor({
    blockstore,
    clock: { setTimeout },
    logger,
    isSettled: () => isSettled,
    wasDamaged: () => hasLoggedDamage || blockstore.quarantined > 0,
  });
  compactor.start();
  for (let next = timers.shift(); next && next.atMs < minutes * 60_000; next = timers.shift()) {
    [nowMs, scheduled] = [next.atMs, Promise.withResolvers<void>()];
    next.run();
    await scheduled.promise;
  }
  await compactor.stop();
}

describe('writing', () => {
  it('shares one fsync among concurrent puts, and neither exposes nor acknowledges a block before the fsync', async () => {
    let acknowledged = 0;
    const atSync: number[][] = [];
    const disk = steppedDisk(async (step) => {
      if (step === 'sync') atSync.push([acknowledged, (await missingFrom(store, 50)).length]);
    });
    await using store = await openBlockstore(scratchDirectory(), { disk });
    await Promise.all(
      blocksOf(50).map(({ cid, bytes }) => store.put(cid, bytes).then(() => (acknowledged += 1))),
    );
    expect(atSync).toEqual([[0, 50]]);
    expect(await missingFrom(store, 50)).toEqual([]);
  });

  it.each([
    ['torn', 'ENOSPC', 'disk-full'],
    ['sync', 'EIO', 'write-failed'],
  ])('keeps nothing of a failed write (%s, %s), and continues afterwards', async (failing, cause, code) => {
    for (const before of [0, 2]) {
      const directory = await filled(before);
      let isBroken = true;
      const disk = steppedDisk((step) => isBroken && step === failing && Promise.reject(failure(cause)));
      await using store = await open(directory, { disk });
      for (const _ of seeds(3)) await expect(store.putBatch(blocksOf(4))).rejects.toMatchObject({ code });
      expect([onDisk(directory), packFiles(directory).length]).toEqual([seeds(before), 1]);
      expect(await missingFrom(store, 4)).toEqual(seeds(4).slice(before));
      isBroken = false;
      await store.putBatch(blocksOf(4));
      await using again = await open(snapshotOf(directory));
      expect([await missingFrom(again, 4), again.quarantined]).toEqual([[], 0]);
    }
  });

  it('truncates the zeros that a power cut leaves after the last block', async () => {
    const directory = await filled(2);
    const file = packFiles(directory)[0]!;
    const before = readFileSync(file);
    appendFileSync(file, Buffer.alloc(4096));
    await using store = await open(directory);
    expect([readFileSync(file), store.quarantined]).toEqual([before, 0]);
  });

  it('keeps what was acknowledged after a kill at any step of a put, a deletion or a compaction', async () => {
    const directory = scratchDirectory();
    let promised = { kept: [] as number[], gone: [] as number[] };
    const kills: (typeof promised & { copy: string })[] = [];
    const disk = steppedDisk(() => kills.push({ ...promised, copy: snapshotOf(directory) }));
    await using store = await open(directory, { disk });
    await store.putBatch(blocksOf(7));
    promised = { kept: [0, 2, 3, 4, 5, 6], gone: [] };
    await store.deleteBatch(cidsOf([1]));
    promised = { ...promised, gone: [1] };
    await store.compact();
    expect(kills.length).toBeGreaterThan(15);
    for (const { copy, kept, gone } of kills) {
      await using again = await open(copy);
      const missing = await missingFrom(again, 7);
      expect([...kept, ...gone].filter((seed) => missing.includes(seed))).toEqual(gone);
      // Deleting a block must also remove any duplicate copy that the crash left behind.
      await again.deleteBatch(cidsOf(seeds(7)));
      await again.compact();
      expect([onDisk(copy, 7), again.quarantined]).toEqual([[], 0]);
    }
  });

  it('behaves like a set under concurrent puts, deletions, compactions and disk failures', async () => {
    const step = fc.tuple(fc.constantFrom('put', 'delete', 'compact'), fc.nat(11), fc.boolean());
    const steps = fc.array(step, { minLength: 25, maxLength: 40 });
    const property = fc.property(steps, fc.nat(60), async (plan, failAt) => {
      const directory = await filled();
      let count = 0;
      const disk = steppedDisk(() => (count += 1) === failAt && Promise.reject(failure('EIO')));
      await using store = await open(directory, { disk });
      const absent = new Set<number>();
      const compactions: Promise<void>[] = [];
      for (const [action, seed, isChecked] of plan) {
        const run = () =>
          action === 'compact'
            ? store.compact()
            : action === 'put'
              ? store.putBatch([blockOf(seed)])
              : store.deleteBatch(cidsOf([seed]));
        if (action === 'compact') compactions.push(run().catch(run));
        else await run().catch(run);
        if (action === 'put') absent.delete(seed);
        if (action === 'delete') absent.add(seed);
        if (isChecked) expect(new Set(await missingFrom(store, 12))).toEqual(absent);
      }
      await Promise.all(compactions);
      const copy = snapshotOf(directory);
      rmSync(join(copy, PACK_INDEX_FILE));
      await using rebuilt = await open(copy);
      expect(new Set(await missingFrom(rebuilt, 12))).toEqual(absent);
      await rebuilt.compact();
      expect([onDisk(copy), store.quarantined]).toEqual([seeds(12).filter((seed) => !absent.has(seed)), 0]);
    });
    await fc.assert(property, { numRuns: byTier(10, 200), endOnFailure: true });
  });
});

describe('compaction', () => {
  it('leaves no bytes of a deleted block in any file', async () => {
    const directory = await filled();
    await using first = await open(directory);
    damageBlock(directory, blockOf(6).cid);
    await first.putBatch([blockOf(6)]);
    await first.deleteBatch(cidsOf([0, 6, 11]));
    expect(onDisk(directory)).toEqual(seeds(12));
    const copy = snapshotOf(directory);
    await using restarted = await open(copy);
    for (const [store, place] of [
      [first, directory],
      [restarted, copy],
    ] as const) {
      expect(store.compactionPendingSinceMs).toBeDefined();
      await store.compact();
      expect(onDisk(place)).toEqual([1, 2, 3, 4, 5, 7, 8, 9, 10]);
      expect([await missingFrom(store, 12), store.compactionPendingSinceMs]).toEqual([[0, 6, 11], undefined]);
    }
  });

  it('cleans up the local disk after a failed upload, and cleans up the bucket once it is reachable again', async () => {
    const directory = await filled();
    const away = () => Promise.reject(failure('ETIMEDOUT'));
    const remove = vi.fn<(name: string) => Promise<void>>().mockImplementationOnce(away);
    await using store = await open(directory, { remote: { write: away, read: away, remove } });
    const { name } = store.packs()[0]!;
    await expect(store.offload(name)).rejects.toThrow('ETIMEDOUT');
    await store.deleteBatch(cidsOf([0]));
    await expect(store.compact()).rejects.toMatchObject({ code: 'write-failed' });
    expect(onDisk(directory)).toEqual(seeds(12).slice(1));
    await store.compact();
    expect([remove.mock.calls, await missingFrom(store, 12), store.quarantined]).toEqual([
      [[name], [name]],
      [0],
      0,
    ]);
  });

  it('keeps every block readable for a concurrent reader', async () => {
    const directory = await filled(7);
    await using writer = await open(directory);
    await writer.putBatch(blocksOf(12));
    await using reader = await open(directory, { mode: 'read' });
    await using scanner = await open(directory, { mode: 'read' });
    const scanned = new Set<string>();
    for await (const blocks of scanner.scan()) {
      for (const { cid } of blocks) scanned.add(String(cid));
      await writer.deleteBatch(cidsOf([6, 11]));
      await writer.compact();
    }
    expect(seeds(12).filter((seed) => !scanned.has(String(blockOf(seed).cid)))).toEqual([6, 11]);
    expect([await missingFrom(reader, 12), reader.quarantined, scanner.quarantined]).toEqual([[6, 11], 0, 0]);
  });

  it('a node removes an erased block within a day, even if a damaged index hid it from deletion', async () => {
    const directory = await filled();
    loseRow(directory, 3);
    const { cid } = blockOf(3);
    await using blockstore = await open(directory, {
      isErased: (digest) => equalBytes(digest, cid.multihash.digest),
    });
    await blockstore.delete(cid);
    expect(blockstore.compactionPendingSinceMs).toBeUndefined();
    await runCompactor(blockstore, 24 * 60);
    expect(onDisk(directory)).toEqual(seeds(12).toSpliced(3, 1));
  });

  it.each([
    ['damaged', (file: string) => flipBit(file, 35)],
    ['lost', (file: string) => rmSync(file)],
  ])(
    'a node removes an erased block within minutes if an index rebuild brought it back: tombstone %s',
    async (_, harm) => {
      const directory = await filled(12, [3]);
      harm(`${packFiles(directory)[0]}.deleted`);
      rmSync(join(directory, PACK_INDEX_FILE));
      await using blockstore = await open(directory, {
        isErased: (digest) => equalBytes(digest, blockOf(3).cid.multihash.digest),
      });
      await runCompactor(blockstore, 11, { isSettled: false });
      expect(onDisk(directory)).toEqual(seeds(12));
      await runCompactor(blockstore, 11);
      expect(onDisk(directory)).toEqual(seeds(12).toSpliced(3, 1));
      expect(await missingFrom(blockstore, 12)).toEqual([3]);
    },
  );
});

describe('a remote pack that an index rebuild has not reached', () => {
  /** Moves blocks 0 to 4 to a bucket in memory. */
  async function offloaded() {
    const directory = await filled();
    const objects = new Map<string, Uint8Array>();
    const remote: BlockstoreOptions['remote'] = {
      write: (key, bytes) => Promise.resolve(void objects.set(key, bytes)),
      read: (key, range) =>
        Promise.resolve(objects.get(key)?.subarray(range?.offset, range && range.offset + range.length)),
      remove: (key) => Promise.resolve(void objects.delete(key)),
    };
    await using store = await open(directory, { remote });
    const { name } = store.packs()[0]!;
    await store.offload(name);
    return { directory, remote, name, objects };
  }

  it('does not hold up the others if it is unreadable', async () => {
    const { directory, remote, name } = await offloaded();
    {
      await using store = await open(directory, { remote });
      await store.offload(store.packs()[1]!.name);
    }
    rmSync(join(directory, PACK_INDEX_FILE));
    const read: typeof remote.read = (key, range) =>
      key === name ? Promise.reject(failure('AccessDenied')) : remote.read(key, range);
    await using store = await open(directory, { remote: { ...remote, read } });
    for (const _ of seeds(2)) await expect(store.compact()).rejects.toMatchObject({ code: 'read-failed' });
    expect(await missingFrom(store, 12)).toEqual(seeds(5));
  });

  it('is not deleted by a compaction that began before the rebuild', async () => {
    const { directory, remote, name } = await offloaded();
    {
      using database = new DatabaseSync(join(directory, PACK_INDEX_FILE));
      database
        .prepare("UPDATE blocks SET location = x'00' WHERE digest = ?")
        .run(blockOf(11).cid.multihash.digest);
    }
    // A write keeps the store busy, so that the compaction and the damaged lookup queue up in this order.
    const busy = Promise.withResolvers<void>();
    await using store = await open(directory, { remote, disk: steppedDisk(() => busy.promise) });
    const tasks = [store.putBatch([blockOf(12)]), store.recall(name)];
    await setImmediate();
    const settled = Promise.allSettled([...tasks, store.has(blockOf(11).cid)]);
    busy.resolve();
    await settled;
    await store.compact();
    expect(await missingFrom(store, 13)).toEqual([]);
  });

  it.each([
    ['the index', (directory: string) => rmSync(join(directory, PACK_INDEX_FILE))],
    ['one of its rows', (directory: string) => loseRow(directory, 0)],
  ])('is hashed by a verification after the loss of %s', async (_, harm) => {
    const { directory, remote, name, objects } = await offloaded();
    harm(directory);
    objects.get(name)!.fill(0, 1100, 1108);
    await using store = await open(directory, { remote });
    expect((await Array.fromAsync(store.scanPack(name))).flat()).toHaveLength(4);
    expect(store.packState(name).isDirty).toBe(true);
    await store.compact();
    expect([await missingFrom(store, 12), objects.size]).toEqual([[4], 0]);
  });
});

describe('phr check --repair', () => {
  it.each([
    ['index row', [], (directory: string) => loseRow(directory, 3)],
    ['tombstone file', [3], (directory: string) => rmSync(`${packFiles(directory)[0]}.deleted`)],
  ])('lets a node remove within minutes an erased block whose %s vanished', async (_, deleted, harm) => {
    const dataDir = scratchDirectory();
    const directory = join(dataDir, 'blocks');
    renameSync(await filled(12, deleted), directory);
    harm(directory);
    expect(onDisk(directory)).toEqual(seeds(12));
    expect(await findDamage(dataDir, {})).toContainEqual(expect.objectContaining({ part: 'records' }));
    await repairBlocks(dataDir, new DamageLog(dataDir).report, {});
    await using blockstore = await open(directory, {
      isErased: (digest) => equalBytes(digest, blockOf(3).cid.multihash.digest),
    });
    const hasLoggedDamage = new DamageLog(dataDir).entries().some(({ part }) => part === 'records');
    await runCompactor(blockstore, 11, { hasLoggedDamage });
    expect(onDisk(directory)).toEqual(seeds(12).toSpliced(3, 1));
    expect(await missingFrom(blockstore, 12)).toEqual([3]);
  });
});

it('shares no write-protected pack of an earlier backup, since it could not be synced', async () => {
  const directory = await filled();
  chmodSync(packFiles(directory)[0]!, 0o400);
  await using earlier = await open(directory, { mode: 'read' });
  await using store = await open(scratchDirectory(), { mode: 'archive' });
  await store.sharePacks(earlier);
  expect(await missingFrom(store, 12)).toEqual(seeds(5));
});

describe('damaged files', () => {
  it('does not truncate the damaged end of a pack that another backup shares', async () => {
    const [directory, shared] = [await filled(2), join(scratchDirectory(), 'shared.car')];
    linkSync(packFiles(directory)[0]!, shared);
    damageBlock(directory, blockOf(1).cid);
    rmSync(join(directory, PACK_INDEX_FILE));
    const { length } = readFileSync(shared);
    await using store = await open(directory, { mode: 'archive' });
    await store.compact();
    expect([readFileSync(shared).length, await missingFrom(store, 2)]).toEqual([length, [1]]);
  });

  it.each([false, true])('keeps a block that was misread only once (index lost: %s)', async (isLost) => {
    const directory = await filled();
    {
      await using store = await open(directory);
      flipBit(packFiles(directory)[0]!, 400);
      expect((await countBlocks(store)).count).toBe(11);
      flipBit(packFiles(directory)[0]!, 400);
      await store.putBatch(blocksOf(12));
    }
    if (isLost) rmSync(join(directory, PACK_INDEX_FILE));
    await using store = await open(directory);
    await store.compact();
    expect(await missingFrom(store, 12)).toEqual([]);
  });

  it('flipping any bit of the index neither loses a block nor brings a deleted block back', async () => {
    const original = await filled(40, [3]);
    const bytes = readFileSync(join(original, PACK_INDEX_FILE));
    const used = [...bytes.keys()].filter((at) => bytes[at] !== 0 || bytes[at + 1] !== 0);
    let rebuilds = 0;
    const property = fc.property(fc.nat(used.length - 1), fc.nat(7), async (i, bit) => {
      const directory = snapshotOf(original);
      flipBit(join(directory, PACK_INDEX_FILE), used[i]!, bit);
      for (const mode of ['read', 'live'] as const) {
        await using store = await open(directory, { mode });
        expect((await Array.fromAsync(store.scan({ withIndex: true }))).flat()).toHaveLength(39);
        expect(await missingFrom(store, 40)).toEqual([3]);
        rebuilds += store.quarantined;
      }
    });
    await fc.assert(property, { numRuns: byTier(15, 400), endOnFailure: true });
    expect(rebuilds).toBeGreaterThan(0);
  });

  it.each([
    ['a whole entry', 1, (entry: Buffer) => entry.fill(0)],
    // The thirteenth entry covers bytes 480 to 520.
    ['the part in the next sector', 12, (entry: Buffer) => entry.fill(0, 32)],
    ['the part in the previous sector', 12, (entry: Buffer) => entry.fill(0, 0, 32)],
  ])('a tombstone that a power cut has torn is no damage: %s', async (_name, before, tear) => {
    const directory = await filled(4, [3]);
    const file = `${packFiles(directory)[0]}.deleted`;
    const entry = readFileSync(file);
    writeFileSync(file, Buffer.concat([...Array<Buffer>(before).fill(entry), tear(Buffer.from(entry))]));
    await using store = await open(directory);
    await store.deleteBatch(cidsOf([2]));
    await store.compact();
    expect([store.quarantined, await missingFrom(store, 4)]).toEqual([0, [2, 3]]);
  });

  it.each([
    ['a sector that was never written', (bytes: Buffer) => bytes.fill(0, 0, 512), 0],
    ['a flipped bit', (bytes: Buffer) => bytes.fill(bytes[400]! ^ 1, 400, 401), 1],
  ])('tells a torn append from damage when intact blocks follow: %s', async (_name, spoil, reports) => {
    const directory = scratchDirectory();
    await using writer = await open(directory);
    await writer.putBatch(blocksOf(4));
    const crashed = snapshotOf(directory);
    const [file] = packFiles(crashed);
    writeFileSync(file!, spoil(readFileSync(file!)));
    await using store = await open(crashed);
    await store.compact();
    expect([store.quarantined, await store.has(blockOf(3).cid)]).toEqual([reports, true]);
  });

  it('reports an unreadable sector among the blocks that were not indexed before a crash', async () => {
    const directory = scratchDirectory();
    await using writer = await open(directory, { packBytesMax: 100_000 });
    await writer.putBatch(blocksOf(40));
    const crashed = snapshotOf(directory);
    const readSync = fs.readSync as (...args: unknown[]) => number;
    const read = vi.spyOn(fs, 'readSync').mockImplementation((...args: unknown[]) => {
      if (args[4] === 0 && Number(args[3]) >= 4096) throw failure('EIO');
      return readSync(...args);
    });
    syncBuiltinESMExports();
    await using store = await open(crashed).finally(() => {
      read.mockRestore();
      syncBuiltinESMExports();
    });
    expect([store.quarantined, await store.has(blockOf(39).cid)]).toEqual([1, true]);
  });

  it.each([
    ['a row that vanished', (directory: string) => loseRow(directory, 2), [3]],
    ['a tombstone', (directory: string) => flipBit(`${packFiles(directory)[0]}.deleted`, 35), [3]],
    [
      'a tombstone that was synced, and reads as zeros',
      (directory: string) => writeFileSync(`${packFiles(directory)[0]}.deleted`, Buffer.alloc(40)),
      [3],
    ],
    [
      'a range that begins in a deleted block',
      (directory: string) => [950, 1050].forEach((at) => flipBit(packFiles(directory)[0]!, at)),
      [3, 4],
    ],
    ['a header', (directory: string) => flipBit(packFiles(directory)[0]!, 0), [3]],
    ['a length prefix', (directory: string) => damageBlock(directory, blockOf(1).cid, 1), [1, 3]],
    [
      'a pack that was truncated',
      (directory: string) => truncateSync(packFiles(directory)[1]!, 900),
      [3, 8, 9],
    ],
    ['a pack that is gone', (directory: string) => rmSync(packFiles(directory)[2]!), [3, 10, 11]],
  ])('damage is reported, and compaction keeps all undamaged blocks: %s', async (_name, spoil, missing) => {
    const directory = await filled(12, [3]);
    spoil(directory);
    await using store = await open(directory);
    await store.compact();
    expect(store.quarantined).toBeGreaterThan(0);
    expect(await missingFrom(store, 12)).toEqual(missing);
    await store.putBatch(blocksOf(12));
    await using reader = await open(directory, { mode: 'read' });
    expect([(await countBlocks(reader)).count, reader.quarantined]).toEqual([12, 0]);
  });
});

describe('the store of an earlier release', () => {
  /** Block 5 has a torn file and block 6 has no file, but the log has both. Block 7 is in the quarantine. */
  async function legacyStore(): Promise<string> {
    const directory = scratchDirectory();
    for (const block of blocksOf(5)) writeLegacyBlock(directory, block);
    writeLegacyBlock(directory, { ...blockOf(5), bytes: new Uint8Array(3) });
    for (const slot of [0, 1]) {
      const log = openJournal(join(directory, 'log', String(slot)));
      log.append(blockOf(5 + slot).bytes);
      await log.sync();
      await log.close();
    }
    mkdirSync(join(directory, 'quarantine'));
    writeFileSync(join(directory, 'quarantine', 'damaged'), blockOf(7).bytes);
    return directory;
  }

  it('is readable without migration, including its log', async () => {
    const directory = await legacyStore();
    await using store = await open(directory, { mode: 'read' });
    expect([await missingFrom(store, 8), (await countBlocks(store)).count]).toEqual([[7], 7]);
    expect(readdirSync(directory)).toEqual(['blocks', 'log', 'quarantine']);
  });

  it('is migrated despite a bad sector in its log', async () => {
    const directory = await legacyStore();
    const read = vi.spyOn(fs, 'readFileSync').mockImplementationOnce(() => {
      throw failure('EIO');
    });
    syncBuiltinESMExports();
    await using store = await open(directory).finally(() => {
      read.mockRestore();
      syncBuiltinESMExports();
    });
    expect([await missingFrom(store, 8), store.quarantined]).toEqual([[5, 7], 2]);
  });

  it('resumes its migration after a crash at any step, and earlier releases can no longer open it', async () => {
    const directory = await legacyStore();
    const kills: string[] = [];
    const kill = (): void => void kills.push(snapshotOf(directory));
    await (await open(directory, { disk: steppedDisk(kill), onMigration: kill })).close();
    expect(kills).toHaveLength(7);
    for (const copy of [...kills, directory]) {
      // Both earlier releases create this directory when they open the store, so they now fail.
      expect(() => mkdirSync(join(copy, 'blocks'), { recursive: true })).toThrow('EEXIST');
      for (const mode of ['read', 'live'] as const) {
        await using store = await open(copy, { mode });
        expect([await missingFrom(store, 8), store.quarantined]).toEqual([[7], 0]);
      }
      expect([readdirSync(copy), onDisk(copy)]).toEqual([['blocks', PACK_INDEX_FILE, 'packs'], seeds(7)]);
    }
  });

  it('deletes its old files during the migration, and resumes after a full disk', async () => {
    const directory = scratchDirectory();
    for (const seed of seeds(3)) writeLegacyBlock(directory, blockOf(seed, 2 << 20));
    let writes = 0;
    const disk = steppedDisk(
      (step) => step === 'torn' && (writes += 1) === 3 && Promise.reject(failure('ENOSPC')),
    );
    await expect(open(directory, { disk })).rejects.toMatchObject({ code: 'disk-full' });
    expect(onDisk(join(directory, 'unpacked'), 3)).toHaveLength(1);
    await using store = await open(directory);
    expect((await countBlocks(store)).count).toBe(3);
  });
});
