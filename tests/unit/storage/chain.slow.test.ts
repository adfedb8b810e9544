import fs, { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { sha256, uint32, utf8 } from '#crypto';
import { copyLedger, openLedgerStore, readLedgerHead, type LedgerStore } from '#storage';
import { ChainFile } from '../../../storage/ledger/chain-file.ts';
import { MIGRATIONS } from '../../../storage/ledger/ledger-schema.ts';
import { scratchDirectory } from './scratch-directory.ts';
import { storedStateRows } from './state-rows.ts';

const STATE_KEY = utf8('newest height');
const transactionOf = (height: number): Uint8Array => sha256(uint32(height));
const blockOf = (height: number) => ({
  height,
  block: utf8(`block ${height}`),
  certificate: utf8(`certificate ${height}`),
});

const commit = (store: LedgerStore, height: number): void =>
  store.commit({
    ...blockOf(height),
    changes: [[STATE_KEY, uint32(height)]],
    transactions: [transactionOf(height)],
  });

/**
 * Checks all data of each block and that nothing follows them, then appends the next block and checks it too.
 */
function expectChain(directory: string, height: number): void {
  const store = openLedgerStore(directory);
  expect(store.head()).toEqual(height === 0 ? undefined : blockOf(height));
  commit(store, height + 1);
  store.close();
  const again = openLedgerStore(directory);
  expect(storedStateRows(again)).toEqual([[STATE_KEY, uint32(height + 1)]]);
  for (let at = 1; at <= height + 1; at += 1) {
    expect({ height: at, ...again.blockAt(at) }).toEqual(blockOf(at));
    expect(again.findTransaction(transactionOf(at))).toEqual({ height: at, index: 0 });
  }
  expect(again.blockAt(height + 2)).toBeUndefined();
  again.close();
}

const chainIn = (directory: string): string =>
  join(directory, readdirSync(directory).find((name) => name.startsWith('chain-')) ?? 'none');

/**
 * A ledger of 20 blocks as a crash leaves it, with the end offset of each block in its file. The database has
 * the first 15.
 */
function crashed(): { directory: string; ends: number[]; copy: () => string } {
  const [running, directory] = [scratchDirectory(), scratchDirectory()];
  const store = openLedgerStore(running);
  for (let height = 1; height <= 20; height += 1) commit(store, height);
  const file = new ChainFile(chainIn(running), 'r');
  const ends = [...[...file.follow(0, 1).values()].slice(1), file.end];
  file.close();
  const copy = (): string => {
    const to = scratchDirectory();
    cpSync(directory, to, { recursive: true });
    return to;
  };
  cpSync(running, directory, { recursive: true });
  store.close();
  return { directory, ends, copy };
}

const codeOf = (action: () => unknown): unknown => {
  try {
    return action();
  } catch (error) {
    return (error as { code?: unknown }).code;
  }
};

it('a block file that is truncated or has a changed byte is cut at its last complete block, and continues from there', () => {
  const path = join(scratchDirectory(), 'chain-1.log');
  const entryOf = (height: number) => ({ ...blockOf(height), changes: uint32(height) });
  const file = new ChainFile(path, 'wx+');
  const ends = [1, 2].map((height) => {
    file.append(entryOf(height));
    return file.end;
  });
  file.close();
  const whole = readFileSync(path);
  const expectWhole = (bytes: Uint8Array, until: number): void => {
    writeFileSync(path, bytes);
    const again = new ChainFile(path, 'r+');
    const count = ends.filter((end) => end <= until).length;
    expect(again.follow(0, 1).size).toBe(count);
    expect(again.read(again.append(entryOf(count + 1)), count + 1)).toEqual(entryOf(count + 1));
    expect(again.follow(0, 1).size).toBe(count + 1);
    again.close();
  };
  for (let length = 0; length <= whole.length; length += 1) expectWhole(whole.subarray(0, length), length);
  for (let at = 0; at < whole.length; at += 1) expectWhole(whole.with(at, (whole[at] ?? 0) ^ 1), at);
});

describe('a ledger', () => {
  it('has all complete blocks after a crash, whether or not the database had them', () => {
    const { ends, copy } = crashed();
    expectChain(copy(), 20);
    for (const [length, height] of [
      [(ends[19] ?? 0) - 1, 19],
      [(ends[16] ?? 0) + 40, 17],
      [ends[14] ?? 0, 15],
    ] as const) {
      const directory = copy();
      truncateSync(chainIn(directory), length);
      expectChain(directory, height);
    }
  });

  it('opens after a crash between a block’s write and its fsync, followed by a power cut', async () => {
    const { directory, ends } = crashed();
    const sync = vi.spyOn(fs, 'fdatasyncSync');
    syncBuiltinESMExports();
    onTestFinished(() => {
      sync.mockRestore();
      syncBuiltinESMExports();
    });
    const store = openLedgerStore(directory);
    const { ino } = fs.statSync(chainIn(directory));
    const isSynced = sync.mock.calls.some(([fd]) => fs.fstatSync(fd).ino === ino);
    // Writing any row also saves the positions of the blocks that were found when the store opened.
    store.put('room', Uint8Array.of(1), Uint8Array.of(1));
    await store.allSynced();
    const afterPowerCut = (isLastBlockOnDisk: boolean): string => {
      const disk = scratchDirectory();
      cpSync(directory, disk, { recursive: true });
      if (!isLastBlockOnDisk) truncateSync(chainIn(disk), ends[18]);
      return disk;
    };
    const [actual, control] = [afterPowerCut(isSynced), afterPowerCut(false)];
    store.close();
    expect(codeOf(() => openLedgerStore(control))).toBe('read-failed');
    expectChain(actual, 20);
  });

  it('fails to open if blocks that were on disk are missing, and never returns a damaged block', () => {
    const { ends, copy } = crashed();
    const cut = copy();
    truncateSync(chainIn(cut), ends[13]);
    expect(codeOf(() => openLedgerStore(cut))).toBe('read-failed');
    rmSync(chainIn(cut));
    expect(codeOf(() => openLedgerStore(cut))).toBe('read-failed');
    const directory = copy();
    const bytes = readFileSync(chainIn(directory));
    const at = (ends[1] ?? 0) - 1;
    writeFileSync(chainIn(directory), bytes.with(at, (bytes[at] ?? 0) ^ 1));
    const store = openLedgerStore(directory);
    expect(codeOf(() => store.blockAt(2))).toBe('read-failed');
    expect(codeOf(() => storedStateRows(store))).toBe('read-failed');
    expect(store.blockAt(3)).toBeDefined();
    store.close();
  });

  it('is complete in a single-file copy that is taken while it is open', async () => {
    const running = scratchDirectory();
    const store = openLedgerStore(running);
    for (let height = 1; height <= 20; height += 1) commit(store, height);
    const [backup, placed] = [scratchDirectory(), scratchDirectory()];
    await copyLedger(join(running, 'ledger.sqlite'), join(backup, 'ledger.sqlite'));
    store.close();
    expect(readLedgerHead(join(backup, 'ledger.sqlite'))).toEqual(blockOf(20));
    expect(readdirSync(backup)).toEqual(['ledger.sqlite']);
    await copyLedger(join(backup, 'ledger.sqlite'), join(placed, 'ledger.sqlite'));
    expectChain(placed, 20);
    // Some blocks are now in the database, and others in the file beside it.
    await copyLedger(join(placed, 'ledger.sqlite'), join(scratchDirectory(), 'ledger.sqlite'));
    expectChain(placed, 21);
  });

  it('a ledger of the previous version, with its blocks in the database, is migrated', async () => {
    const directory = scratchDirectory();
    const copy = join(scratchDirectory(), 'ledger.sqlite');
    await copyLedger(join(crashed().directory, 'ledger.sqlite'), copy);
    const old = new DatabaseSync(join(directory, 'ledger.sqlite'));
    old.prepare('ATTACH ? AS copy').run(copy);
    old.exec(`${MIGRATIONS.slice(0, 2).join('')} PRAGMA user_version = 2;
      INSERT INTO blocks SELECT height, block, certificate FROM copy.blocks;
      INSERT INTO changes SELECT height, rows FROM copy.changes;
      INSERT INTO recent SELECT number, rows FROM copy.recent`);
    old.close();
    expectChain(directory, 20);
  });
});
