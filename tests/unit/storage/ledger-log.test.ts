import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { sha256, uint32 } from '#crypto';
import { openLedgerStore, type LedgerStore } from '#storage';
import { InlineSyncBudget } from '../../../storage/files/inline-sync.ts';
import { scratchDirectory } from './scratch-directory.ts';
import { until } from '../../until.ts';

const key = (number: number): Uint8Array => new Uint8Array(32).fill(number);
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

function commit(store: LedgerStore, height: number): void {
  store.commit({
    height,
    block: bytes(`block ${height}`),
    certificate: bytes('certificate'),
    changes: [[key(height), key(1)]],
  });
}

describe('the write-ahead log', () => {
  it('the log is checkpointed concurrently with writes, and then reused from its start', async () => {
    const directory = scratchDirectory();
    const logBytesMax = 500_000;
    const store = openLedgerStore(directory, { logBytesMax });
    const reader = new DatabaseSync(join(directory, 'ledger.sqlite'), { readOnly: true });
    const length = () => reader.prepare('PRAGMA wal_checkpoint(NOOP)').get() ?? {};
    // Use hashes as values, so that the store's compression cannot shrink the rows.
    const fill = (number: number): void =>
      store.put(
        'room',
        key(number),
        Buffer.concat(Array.from({ length: 3_000 }, (_, i) => sha256(uint32(3_000 * number + i)))),
      );
    for (let number = 1; number <= 6; number += 1) fill(number);
    await until(() => expect(length()['checkpointed']).toBe(length()['log']));
    const before = Number(length()['log']);
    fill(7);
    expect(length()['log']).toBeLessThan(before / 2);
    expect([...store.list('room')]).toHaveLength(7);
    reader.close();
    store.close();
  });
});

describe('a block on a fast disk', () => {
  const { fdatasyncSync } = fs;
  afterEach(() => {
    fs.fdatasyncSync = fdatasyncSync;
    syncBuiltinESMExports();
  });

  it('a block is synced immediately, and is never reported as durable after a failed fsync', async () => {
    const store = openLedgerStore(scratchDirectory());
    commit(store, 1);
    const sync = vi.fn(() => {
      throw new Error('EIO');
    });
    fs.fdatasyncSync = sync;
    syncBuiltinESMExports();
    await expect(store.synced()).rejects.toMatchObject({ code: 'write-failed' });
    await expect(store.synced()).rejects.toMatchObject({ code: 'write-failed' });
    expect(sync).toHaveBeenCalledOnce();
    store.close();
  });
});

describe('a block on a slow disk', () => {
  const { fdatasync } = fs;
  const syncs: ((error: Error | null) => void)[] = [];
  beforeEach(() => {
    syncs.length = 0;
    vi.spyOn(InlineSyncBudget.prototype, 'tryInline').mockReturnValue(false);
    fs.fdatasync = ((_fd: number, done: (error: Error | null) => void) => void syncs.push(done)) as never;
    syncBuiltinESMExports();
  });
  afterEach(() => {
    vi.restoreAllMocks();
    fs.fdatasync = fdatasync;
    syncBuiltinESMExports();
  });

  it('only callers that need a block on disk wait for it, and blocks that arrive meanwhile share one fsync', async () => {
    const store = openLedgerStore(scratchDirectory());
    const done: number[] = [];
    const synced = [1, 2, 3].map(async (height) => {
      commit(store, height);
      await store.synced();
      done.push(height);
    });
    await expect.poll(() => syncs.length).toBe(1);
    expect(store.head()?.height).toBe(3);
    expect(done).toEqual([]);
    syncs[0]?.(null);
    await Promise.all(synced);
    expect([done, syncs.length]).toEqual([[1, 2, 3], 1]);
    store.close();
  });

  it('writes that arrive while the disk is busy are batched, and each is on disk when its promise resolves', async () => {
    const directory = scratchDirectory();
    const store = openLedgerStore(directory);
    const file = new DatabaseSync(join(directory, 'ledger.sqlite'), { readOnly: true });
    const writes = (): unknown => file.prepare('SELECT count(*) AS n FROM recent').get()?.['n'];
    const promise = (number: number): Promise<void> => {
      store.writeSoon([['promises', key(number), bytes('kept')]]);
      return store.allSynced();
    };
    const first = promise(0);
    await expect.poll(() => syncs.length).toBe(1);
    const others = [1, 2, 3, 4].map(promise);
    expect(writes()).toBe(1);
    syncs[0]?.(null);
    await first;
    await expect.poll(() => syncs.length).toBe(2);
    expect(writes()).toBe(2);
    syncs[1]?.(null);
    await Promise.all(others);
    file.close();
    store.close();
  });

  it('is never reported as durable after a failed sync', async () => {
    const store = openLedgerStore(scratchDirectory());
    commit(store, 1);
    const synced = store.synced();
    await expect.poll(() => syncs.length).toBe(1);
    syncs[0]?.(new Error('EIO'));
    await expect(synced).rejects.toMatchObject({ code: 'write-failed' });
    await expect(store.synced()).rejects.toMatchObject({ code: 'write-failed' });
    store.close();
  });
});
