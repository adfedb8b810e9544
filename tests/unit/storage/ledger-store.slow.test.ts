import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it, vi } from 'vitest';
import { LEDGER_SCHEMA_VERSION, openLedgerStore, type LedgerStore } from '#storage';
import { WrapStore } from '../../../dashboard/accounts/wrap-store.ts';
import { QueueDatabase } from '../../../servers/gateway/queue/database.ts';
import { scratchDirectory } from './scratch-directory.ts';
import { storedStateRows } from './state-rows.ts';

const key = (number: number): Uint8Array => new Uint8Array(32).fill(number);
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

function commit(store: LedgerStore, height: number, changes: [Uint8Array, Uint8Array | null][] = []): void {
  store.commit({
    height,
    block: bytes(`block ${height}`),
    certificate: bytes(`certificate ${height}`),
    changes,
    transactions: [key(100 + height), key(200 + height)],
  });
}

function codeOf(action: () => unknown): unknown {
  try {
    action();
    return 'none';
  } catch (error) {
    return (error as { code?: unknown }).code;
  }
}

describe('deferred rows', () => {
  it('deferred rows are flushed at the same block heights on every node, regardless of the node’s other writes', () => {
    for (const between of [18, 23, 29]) {
      const store = openLedgerStore(scratchDirectory());
      const heights: number[] = [];
      for (let height = 1; height <= 50; height += 1) {
        if (height === between) store.put('own', key(1), bytes('of this node alone'));
        store.writeSoon([['soon', key(height), bytes('row')]]);
        const { timesWritten } = store;
        commit(store, height);
        if (height > 16 && store.timesWritten > timesWritten) heights.push(height);
      }
      expect(heights).toEqual([30, 45]);
      store.close();
    }
  });

  it('deferred rows can be read back immediately, and reach the disk with the next write', () => {
    const directory = scratchDirectory();
    const store = openLedgerStore(directory);
    for (let height = 1; height <= 16; height += 1) commit(store, height);
    const inFile = (room: string): number => {
      const file = openLedgerStore(directory);
      const count = [...file.list(room)].length;
      file.close();
      return count;
    };
    store.writeSoon([
      ['one', key(1), bytes('soon')],
      ['one', key(2), bytes('gone')],
    ]);
    expect(store.get('one', key(1))).toEqual(bytes('soon'));
    expect(inFile('one')).toBe(0);
    store.write([['one', key(2), null]]);
    expect(inFile('one')).toBe(1);
    const { timesWritten } = store;
    store.writeSoon([['two', key(3), bytes('with one of the next blocks')]]);
    commit(store, 17);
    expect([inFile('two'), store.timesWritten]).toEqual([0, timesWritten]);
    for (let height = 18; height <= 32; height += 1) commit(store, height);
    expect([inFile('two'), store.timesWritten]).toEqual([1, timesWritten + 1]);
    store.writeSoon([['three', key(3), bytes('with the end')]]);
    store.close();
    expect(inFile('three')).toBe(1);
  });

  it('a crash loses deferred rows, but not transaction locations', () => {
    const directory = scratchDirectory();
    const store = openLedgerStore(directory);
    for (let height = 1; height <= 20; height += 1) {
      store.writeSoon([['one', key(height), bytes('soon')]]);
      commit(store, height);
    }
    const afterCrash = openLedgerStore(directory);
    expect([...afterCrash.list('one')]).toHaveLength(16);
    for (const height of [1, 16, 17, 20])
      expect(afterCrash.findTransaction(key(200 + height))).toEqual({ height, index: 1 });
    afterCrash.close();
    store.close();
  });

  it('rows are not deferred indefinitely', () => {
    const directory = scratchDirectory();
    const store = openLedgerStore(directory);
    for (let i = 0; i < 20; i += 1) store.writeSoon([['one', key(i), new Uint8Array(100_000)]]);
    const file = openLedgerStore(directory);
    expect([...file.list('one')].length).toBeGreaterThan(10);
    file.close();
    store.close();
  });
});

describe('ledger store', () => {
  it('is empty at first', () => {
    const store = openLedgerStore(scratchDirectory());
    expect(store.head()).toBeUndefined();
    expect(store.blockAt(1)).toBeUndefined();
    expect(storedStateRows(store)).toEqual([]);
    store.close();
  });

  it('has the block, certificate, state and transactions of every commit after reopening', () => {
    const directory = scratchDirectory();
    const first = openLedgerStore(directory);
    commit(first, 1, [
      [key(2), bytes('two')],
      [key(1), bytes('one')],
    ]);
    commit(first, 2, [
      [key(2), null],
      [key(1), bytes('uno')],
      [key(3), bytes('')],
    ]);
    first.close();
    const store = openLedgerStore(directory);
    expect(store.head()).toEqual({ height: 2, block: bytes('block 2'), certificate: bytes('certificate 2') });
    expect(store.blockAt(1)).toEqual({ block: bytes('block 1'), certificate: bytes('certificate 1') });
    expect(storedStateRows(store)).toEqual([
      [key(1), bytes('uno')],
      [key(3), bytes('')],
    ]);
    expect(store.findTransaction(key(202))).toEqual({ height: 2, index: 1 });
    expect(store.findTransaction(key(9))).toBeUndefined();
    store.close();
  });

  it('refuses a height that is not the next', () => {
    const store = openLedgerStore(scratchDirectory());
    expect(codeOf(() => commit(store, 0))).toBe('height-out-of-order');
    expect(codeOf(() => commit(store, 2))).toBe('height-out-of-order');
    commit(store, 1);
    expect(codeOf(() => commit(store, 1))).toBe('height-out-of-order');
    expect(codeOf(() => commit(store, 3))).toBe('height-out-of-order');
    store.close();
  });

  it('leaves nothing of a commit that fails half-way', () => {
    const store = openLedgerStore(scratchDirectory());
    commit(store, 1, [[key(1), bytes('one')]]);
    function* failing(): Generator<[Uint8Array, Uint8Array | null]> {
      yield [key(1), bytes('changed')];
      yield [key(2), bytes('added')];
      throw new Error('no more');
    }
    const failed = {
      height: 2,
      block: bytes('b'),
      certificate: bytes('c'),
      changes: failing(),
      transactions: [key(7)],
    };
    expect(codeOf(() => store.commit(failed))).toBe('write-failed');
    expect(store.head()?.height).toBe(1);
    expect(storedStateRows(store)).toEqual([[key(1), bytes('one')]]);
    expect(store.findTransaction(key(7))).toBeUndefined();
    commit(store, 2);
    expect(store.head()?.height).toBe(2);
    store.close();
  });

  it('refuses the same transaction in two blocks', () => {
    const store = openLedgerStore(scratchDirectory());
    store.commit({
      height: 1,
      block: bytes('b'),
      certificate: bytes('c'),
      changes: [],
      transactions: [key(1)],
    });
    const twice = {
      height: 2,
      block: bytes('b'),
      certificate: bytes('c'),
      changes: [],
      transactions: [key(1)],
    };
    expect(codeOf(() => store.commit(twice))).toBe('write-failed');
    store.close();
  });

  it('keeps private rows separate by namespace', () => {
    const directory = scratchDirectory();
    const store = openLedgerStore(directory);
    store.put('submissions', key(2), bytes('b'));
    store.put('submissions', key(1), bytes('a'));
    store.put('other', key(1), bytes('x'));
    store.put('submissions', key(2), bytes('B'));
    expect(store.get('submissions', key(1))).toEqual(bytes('a'));
    expect([...store.list('submissions')]).toEqual([
      [key(1), bytes('a')],
      [key(2), bytes('B')],
    ]);
    store.delete('submissions', key(1));
    store.close();
    const again = openLedgerStore(directory);
    expect(again.get('submissions', key(1))).toBeUndefined();
    expect(again.get('other', key(1))).toEqual(bytes('x'));
    again.close();
  });

  it('can be changed while its rows are being iterated', () => {
    const store = openLedgerStore(scratchDirectory());
    for (let number = 0; number < 20; number += 1) store.put('room', key(number), bytes('x'));
    for (const [each] of store.list('room')) store.delete('room', each);
    expect([...store.list('room')]).toEqual([]);
    store.close();
  });

  it('refuses a store with another schema version', () => {
    const directory = scratchDirectory();
    openLedgerStore(directory).close();
    const database = new DatabaseSync(join(directory, 'ledger.sqlite'));
    for (const name of ['user_version', 'application_id'])
      database.exec(`PRAGMA ${name} = ${LEDGER_SCHEMA_VERSION + 1}`);
    database.close();
    expect(codeOf(() => openLedgerStore(directory))).toBe('schema-unknown');
  });

  it.each([0, 1, 7, -123])('repairs a schema version that damage has changed to %i', (version) => {
    const directory = scratchDirectory();
    const before = openLedgerStore(directory);
    before.put('room', key(1), bytes('x'));
    before.close();
    using database = new DatabaseSync(join(directory, 'ledger.sqlite'));
    database.exec(`PRAGMA user_version = ${version}`);
    const store = openLedgerStore(directory);
    expect([...store.list('room')]).toHaveLength(1);
    store.close();
    expect(database.prepare('PRAGMA user_version').get()?.['user_version']).toBe(LEDGER_SCHEMA_VERSION);
  });

  it('keeps every height that a killed process had acknowledged, and the last height is complete', async () => {
    const directory = scratchDirectory();
    const script = `
      import { openLedgerStore } from '#storage';
      const store = openLedgerStore(process.argv[1], { rowLogBytesMax: 20_000, logBytesMax: 100_000 });
      for (let height = (store.head()?.height ?? 0) + 1; ; height += 1) {
        const value = new TextEncoder().encode(String(height));
        const changes = [1, 2, 3].map((number) => [new Uint8Array(32).fill(number), value]);
        store.commit({ height, block: value, certificate: value, changes });
        process.stdout.write(height + '\\n');
      }`;
    for (let round = 0; round < 3; round += 1) {
      const child = spawn(process.execPath, ['--input-type=module', '-e', script, directory], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      let output = '';
      for await (const chunk of child.stdout) {
        output += String(chunk);
        if (output.split('\n').length > 20 + round) break;
      }
      child.kill('SIGKILL');
      await once(child, 'exit').catch(() => undefined);
      const acknowledged = Number(output.split('\n').at(-2));
      const store = openLedgerStore(directory);
      const height = store.head()?.height ?? 0;
      expect(height).toBeGreaterThanOrEqual(acknowledged);
      expect(acknowledged).toBeGreaterThan(0);
      const values = storedStateRows(store).map(([, value]) => new TextDecoder().decode(value));
      expect(values).toEqual([String(height), String(height), String(height)]);
      store.close();
    }
  });

  it('refuses use after closing', () => {
    const store = openLedgerStore(scratchDirectory());
    store.close();
    store.close();
    expect(codeOf(() => store.head())).toBe('store-closed');
    expect(codeOf(() => commit(store, 1))).toBe('store-closed');
  });
});

describe('deleted data', () => {
  const secret = Buffer.from('the link of somebody who has left');
  const inFiles = (directory: string): string[] =>
    readdirSync(directory).filter((name) => readFileSync(join(directory, name)).includes(secret));

  it('a scrub removes deleted data from the disk, and returns immediately if a reader blocks it', () => {
    const directory = scratchDirectory();
    const store = openLedgerStore(directory);
    store.put('one', key(1), secret);
    const backup = new DatabaseSync(join(directory, 'ledger.sqlite'), { readOnly: true });
    backup.exec('BEGIN');
    backup.prepare('SELECT count(*) FROM private').get();
    store.delete('one', key(1));
    expect(store.scrub()).toBe(false);
    expect(inFiles(directory)).not.toEqual([]);
    backup.exec('COMMIT');
    backup.close();
    expect(store.scrub()).toBe(true);
    expect(inFiles(directory)).toEqual([]);
    store.close();
  });
});

describe('a ledger that another process has briefly locked', () => {
  it('is opened once the lock is released', async () => {
    const directory = scratchDirectory();
    openLedgerStore(directory).close();
    const file = join(directory, 'ledger.sqlite');
    const holder = spawn(process.execPath, [
      '--no-warnings',
      '-e',
      `const { DatabaseSync } = require('node:sqlite');
       const database = new DatabaseSync(${JSON.stringify(file)});
       database.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE');
       console.log('held');
       process.stdin.once('data', () => setTimeout(() => process.exit(), 50));`,
    ]);
    await once(holder.stdout, 'data');
    holder.stdin.write('go\n');
    const store = openLedgerStore(directory);
    store.put('one', key(1), bytes('here'));
    store.close();
    if (holder.exitCode === null) await once(holder, 'exit');
  });
});

it.each([
  ['the ledger', (directory: string) => openLedgerStore(directory)],
  ['accounts', (directory: string) => new WrapStore(join(directory, 'accounts.sqlite'), key(1))],
  ['the queue of a gateway', (directory: string) => new QueueDatabase(join(directory, 'queue.sqlite'))],
])("%s: durable writes also flush the drive's cache, which macOS does only on request", (_name, open) => {
  const connections = new Set<DatabaseSync>();
  const exec = vi.spyOn(DatabaseSync.prototype, 'exec');
  const store = open(scratchDirectory());
  for (const connection of exec.mock.contexts) connections.add(connection as DatabaseSync);
  exec.mockRestore();
  expect(connections.size).toBe(1);
  for (const connection of connections) {
    for (const setting of ['fullfsync', 'checkpoint_fullfsync'])
      expect(connection.prepare(`PRAGMA ${setting}`).get()).toEqual({ [setting]: 1 });
    expect(connection.prepare('PRAGMA synchronous').get()).toEqual({ synchronous: 2 });
  }
  store.close();
});
