import fs, { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join, relative } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { linkOf, sha256, toHex, uint32 } from '#crypto';
import { findChainFile, openBlockstore, openJournal, openLedgerStore, type Damage } from '#storage';
import { findDamage, repairBlocks } from '../../../cli/commands/check/damage.ts';
import { repairNode } from '../../../cli/commands/check/repair.ts';
import { DirectoryLists } from '../../../node/indexes/directory-lists.ts';
import { StateStore } from '../../../node/ledger/state-store.ts';
import { DamageLog } from '../../../node/monitoring/damage-log.ts';
import { systemClock } from '../../../node/runtime/clock.ts';
import { repairDerivedData } from '../../../node/startup/repair.ts';
import { fc } from '../../seeded.ts';
import { byTier } from '../../tier.ts';
import { register } from '../node/sync/sync-fixture.ts';
import { silentLogger, TestChain } from '../node/test-chain.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { packFiles, storedBlocks } from '../../support/packs.ts';

const [DATABASE, PAGES, BLOCK_INDEX] = ['ledger/ledger.sqlite', 'ledger/state.pages', 'blocks/index.sqlite'];
const HEIGHT = 6;
let original: string;
let expected: ReturnType<typeof contentsOf>;

function indexOf({ store, application }: TestChain): string[] {
  const [height, decode] = [() => application.height, application.decode];
  new DirectoryLists({ store, height, decode, clock: systemClock, logger: silentLogger }).newest();
  return ['lines', 'ends', 'memory'].flatMap((name) => hexRows(store.list(`directory-${name}`)));
}

const hexRows = (rows: Iterable<readonly Uint8Array[]>): string[] =>
  Array.from(rows, (row) => row.map(toHex).join());

/** The data that a node derives when it starts on this directory, and the rows that it cannot derive. */
function contentsOf(dataDir: string) {
  const chain = new TestChain(join(dataDir, 'ledger'));
  const { store, application } = chain;
  try {
    const blocks = hexRows(Array.from({ length: HEIGHT }, (_, i) => [sha256(store.blockAt(i + 1)!.block)]));
    const derived = { blocks, state: hexRows(application.state.entries()), index: indexOf(chain) };
    return { derived, notes: hexRows(store.list('advice-boxes')) };
  } finally {
    store.close();
  }
}

/** Half of the rows are flushed to the database table, and half are still in the row log. */
beforeEach(async () => {
  original = scratchDirectory();
  const chain = new TestChain(join(original, 'ledger'));
  await using blocks = await openBlockstore(join(original, 'blocks'));
  for (let i = 1; i <= HEIGHT; i += 1) {
    await register(chain, `a${i}`);
    indexOf(chain);
    chain.store.put('advice-boxes', uint32(i), sha256(uint32(i)));
    if (i === HEIGHT / 2) while (!chain.store.scrub());
    await blocks.put(linkOf('raw', uint32(i)), uint32(i));
  }
  Array.from(new StateStore(chain).storeAll());
  chain.store.close();
  expected = contentsOf(original);
});

function damagedCopy(name: string, spoil: (file: string) => void): string {
  const dataDir = scratchDirectory();
  cpSync(original, dataDir, { recursive: true });
  spoil(join(dataDir, name));
  return dataDir;
}

const flip = (at: number, bit: number) => (file: string) => {
  const bytes = readFileSync(file);
  writeFileSync(file, bytes.with(at, bytes[at]! ^ (1 << bit)));
};

const execute = (sql: string) => (file: string) => {
  using database = new DatabaseSync(file);
  database.exec(sql);
};

/** Generates bit flips only in the bytes that are in use, because most of a small file is zeros. */
function flipsIn(name: string) {
  const bytes = readFileSync(join(original, name));
  const used = [...bytes.keys()].filter((at) => bytes[at] !== 0 || bytes[at + 1] !== 0);
  return fc.noShrink(
    fc.noBias(
      fc.tuple(
        fc.nat(used.length - 1).map((i) => used[i]!),
        fc.nat(7),
      ),
    ),
  );
}

async function checkAndRepair(dataDir: string): Promise<Damage[]> {
  const found = await findDamage(dataDir, {});
  const log = new DamageLog(dataDir);
  found.forEach(log.report);
  repairDerivedData(dataDir, log);
  await repairBlocks(dataDir, log.report, {});
  return found;
}

describe('a single flipped bit', () => {
  it.each([
    [DATABASE, byTier(30, 400)],
    [PAGES, byTier(8, 100)],
    [BLOCK_INDEX, byTier(4, 50)],
  ])('a bit flip in %s is either harmless or reported and repaired', async (name, numRuns) => {
    let repairs = 0;
    const property = fc.property(flipsIn(name), async ([at, bit]) => {
      const dataDir = damagedCopy(name, flip(at, bit));
      const found = await checkAndRepair(dataDir);
      // Skip damage in the tables that hold the chain itself: it is reported, but those tables cannot be
      // rebuilt.
      fc.pre(!found.some(({ place }) => /^table (?:blocks|changes|state|base),/.test(place)));
      const contents = contentsOf(dataDir);
      if (found.length === 0) {
        expect(contents).toEqual(expected);
        return;
      }
      repairs += 1;
      expect(new DamageLog(dataDir).entries()).toContainEqual(
        expect.objectContaining({ file: join(dataDir, name), isHandled: true }),
      );
      expect(contents.derived).toEqual(expected.derived);
      expect(expected.notes).toEqual(expect.arrayContaining(contents.notes));
      expect(await findDamage(dataDir, {})).toEqual([]);
    });
    await fc.assert(property, { numRuns });
    expect(repairs).toBeGreaterThan(0);
  });

  it("a bit flip in a pack is reported, and the repair keeps the pack's other blocks", async () => {
    const name = relative(original, packFiles(join(original, 'blocks'))[0]!);
    const property = fc.property(flipsIn(name), async ([at, bit]) => {
      const dataDir = damagedCopy(name, flip(at, bit));
      expect(await checkAndRepair(dataDir)).toMatchObject([{ part: 'records', file: join(dataDir, name) }]);
      expect(await findDamage(dataDir, {})).toEqual([]);
      expect(storedBlocks(join(dataDir, 'blocks')).size).toBeGreaterThanOrEqual(HEIGHT - 1);
    });
    await fc.assert(property, { numRuns: byTier(3, 50) });
  });

  it('a bit flip in the chain is reported with the affected block, and a rebuild never shortens the chain', async () => {
    const name = join('ledger', basename(findChainFile(join(original, 'ledger'))!));
    const property = fc.property(flipsIn(name), async ([at, bit]) => {
      const dataDir = damagedCopy(name, flip(at, bit));
      const damage = { part: 'chain', file: join(dataDir, name), place: expect.stringMatching(/^block \d/) };
      expect(await findDamage(dataDir, {})).toEqual([damage]);
      const log = new DamageLog(dataDir);
      log.report({ part: 'indexes', file: DATABASE, place: '' });
      expect(() => repairDerivedData(dataDir, log)).toThrow(name);
    });
    await fc.assert(property, { numRuns: byTier(5, 100) });
  });
});

it('reports and repairs files that were truncated, deleted or emptied', async () => {
  expect(await findDamage(original, {})).toEqual([]);
  const cut = (file: string): void => truncateSync(file, file.endsWith(BLOCK_INDEX) ? 1500 : 9000);
  for (const [name, spoil] of [
    ...[DATABASE, PAGES, BLOCK_INDEX].flatMap((file) => [[file, cut] as const, [file, rmSync] as const]),
    [DATABASE, execute('DELETE FROM recent')],
    [DATABASE, execute("DELETE FROM private WHERE room = 'directory-lines'")],
    [DATABASE, execute('DELETE FROM positions WHERE height = 2')],
  ] as const) {
    const dataDir = damagedCopy(name, spoil);
    expect(await checkAndRepair(dataDir)).toMatchObject([{ file: join(dataDir, name) }]);
    expect(contentsOf(dataDir).derived).toEqual(expected.derived);
  }
});

it('a node never returns a damaged row, and rebuilds it at the next start without losing local rows', () => {
  const dataDir = damagedCopy(
    DATABASE,
    execute("UPDATE private SET value = x'00' WHERE room = 'directory-lines'"),
  );
  const log = new DamageLog(dataDir);
  const store = openLedgerStore(join(dataDir, 'ledger'), { onDamage: log.report });
  expect(() => [...store.list('directory-lines')]).toThrow('table private, row directory-lines');
  store.close();
  expect(log.isRestartUseful).toBe(true);
  repairDerivedData(dataDir, new DamageLog(dataDir));
  expect(contentsOf(dataDir)).toEqual(expected);
});

it('stops restarting when the damage keeps coming back', () => {
  const log = new DamageLog(scratchDirectory());
  const restarts = Array.from({ length: 20 }, () => {
    log.repaired('state');
    log.report({ part: 'state', file: PAGES, place: '' });
    return log.isRestartUseful;
  });
  expect(restarts.filter(Boolean)).toHaveLength(8);
});

/** Repairs a node, and returns the height of its ledger, which must still have every note. */
async function repairedHeight(dataDir: string): Promise<number> {
  await repairNode(dataDir, { bucket: undefined, forgetsBucket: false }, {});
  expect(await findDamage(dataDir, {})).toEqual([]);
  const { store, application } = new TestChain(join(dataDir, 'ledger'));
  const [notes, { height }] = [hexRows(store.list('advice-boxes')), application];
  store.close();
  expect(notes).toEqual(expected.notes);
  return height;
}

it('a repair keeps the notes when no block can be used', async () => {
  const name = relative(original, findChainFile(join(original, 'ledger'))!);
  for (const spoil of [flip(40, 0), rmSync]) expect(await repairedHeight(damagedCopy(name, spoil))).toBe(0);
});

it.each([
  ["UPDATE state SET value = x'00'", 0],
  [`UPDATE blocks SET block = x'00' WHERE height = ${HEIGHT}`, 0],
  ['UPDATE base SET height = 64', HEIGHT],
])('a repair leaves a ledger that starts, after a snapshot and %s', async (sql, wanted) => {
  const dataDir = scratchDirectory();
  const source = new TestChain(join(original, 'ledger'));
  const store = openLedgerStore(join(dataDir, 'ledger'));
  const blocks = Array.from({ length: HEIGHT }, (_, i) => ({
    height: i + 1,
    ...source.store.blockAt(i + 1)!,
  }));
  store.stagedSnapshot.replace(new Uint8Array(0), undefined, source.application.state.entries());
  store.installSnapshot(blocks.at(-1)!, blocks, []);
  store.update('advice-boxes', source.store.list('advice-boxes'));
  for (const one of [store, source.store]) one.close();
  execute(sql)(join(dataDir, DATABASE));
  expect(await repairedHeight(dataDir)).toBe(wanted);
});

function injectFault(spy: { mockRestore(): void }): void {
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

const IO_ERROR = Object.assign(new Error('bad sector'), { code: 'EIO' });

it.each([
  ['chain', -1, HEIGHT - 1],
  ['state', -4096, HEIGHT],
  ['state', 0, HEIGHT],
])('reports and repairs a bad sector of the %s at byte %i', async (part, offset, wanted) => {
  const file = part === 'chain' ? findChainFile(join(original, 'ledger'))! : join(original, PAGES);
  fs.utimesSync(file, 1, 1);
  const { ino, size, mtimeMs } = fs.statSync(file);
  const [bad, { readSync }] = [(size + offset) % size, fs];
  const read = (fd: number, bytes: Uint8Array, from: number, length: number, at: number): number => {
    const stats = fs.fstatSync(fd);
    // A disk replaces a bad sector when it is written.
    if (stats.ino === ino && stats.mtimeMs === mtimeMs && at <= bad && bad < at + length) throw IO_ERROR;
    return readSync(fd, bytes, from, length, at);
  };
  injectFault(vi.spyOn(fs, 'readSync').mockImplementation(read as typeof readSync));
  expect(await findDamage(original, {})).toMatchObject([{ part, file }]);
  expect(await repairedHeight(original)).toBe(wanted);
});

it('a repair sets aside a journal with a bad sector', async () => {
  const journal = join(original, 'journal');
  await openJournal(journal).close();
  const read = fs.readFileSync;
  injectFault(
    vi.spyOn(fs, 'readFileSync').mockImplementation((path, options) => {
      if (path === join(journal, 'journal.log')) throw IO_ERROR;
      return read(path, options);
    }),
  );
  expect(await repairedHeight(original)).toBe(HEIGHT);
  expect(fs.existsSync(journal)).toBe(false);
});

it('a node keeps its notes after a repair was interrupted between its renames', async () => {
  const ledger = join(original, 'ledger');
  flip(40, 0)(findChainFile(ledger)!);
  const { renameSync } = fs;
  let renames = 0;
  injectFault(
    vi.spyOn(fs, 'renameSync').mockImplementation((from, to) => {
      if (to === ledger && (renames += 1) === 1) throw new Error('power cut');
      renameSync(from, to);
    }),
  );
  await expect(repairedHeight(original)).rejects.toThrow('power cut');
  repairDerivedData(original, new DamageLog(original));
  expect(await repairedHeight(original)).toBe(0);
});
