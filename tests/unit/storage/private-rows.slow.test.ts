import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it } from 'vitest';
import { sha256, toHex, uint32, utf8 } from '#crypto';
import { openLedgerStore, type LedgerStore } from '#storage';
import { MIGRATIONS } from '../../../storage/ledger/ledger-schema.ts';
import { scratchDirectory } from './scratch-directory.ts';
import { storedStateRows } from './state-rows.ts';
import { SEED } from '../../seeded.ts';
import { until } from '../../until.ts';

/** Small enough that rows are moved from the log to their tables all the time. */
const ROW_LOG_BYTES_MAX = 200_000;
const ROOMS = ['a', 'b', 'c'];
const INCOMPRESSIBLE = createHash('shake256', { outputLength: 1_100_000 }).digest();

/** Seeded random numbers. */
function drawsOf(seed: string): (below: number) => number {
  let count = 0;
  return (below) => Buffer.from(sha256(utf8(`${seed} ${(count += 1)}`))).readUInt32BE(0) % below;
}

const keyOf = (number: number): Uint8Array => sha256(uint32(number));
const open = (directory: string, rowLogBytesMax = ROW_LOG_BYTES_MAX): LedgerStore =>
  openLedgerStore(directory, { rowLogBytesMax });

function rowsIn(directory: string, table: string): number {
  const database = new DatabaseSync(join(directory, 'ledger.sqlite'), { readOnly: true });
  const count = Number(database.prepare(`SELECT count(*) AS n FROM ${table}`).get()?.['n']);
  database.close();
  return count;
}

/** Repeats the scrub until it succeeds, as an erasure does. */
const scrub = (store: LedgerStore): Promise<void> => until(() => expect(store.scrub()).toBe(true));

const briefly = (rows: Iterable<readonly [Uint8Array, Uint8Array]>): string[] =>
  Array.from(rows, ([key, value]) => `${toHex(key)} ${value.length} ${value[0]}`);

/** Checks a store's rows through every read method. */
function expectRows(
  store: LedgerStore,
  state: ReadonlyMap<string, Uint8Array>,
  rooms: readonly ReadonlyMap<string, Uint8Array>[],
): void {
  const sorted = (map: ReadonlyMap<string, Uint8Array>): string[] =>
    [...map].map(([key, value]) => `${key} ${value.length} ${value[0]}`).toSorted();
  expect(briefly(storedStateRows(store))).toEqual(sorted(state));
  for (const [i, room] of ROOMS.entries()) {
    const expected = sorted(rooms[i] ?? new Map());
    expect(briefly(store.list(room))).toEqual(expected);
    const page = expected.filter((row) => row.startsWith('07')).slice(0, 3);
    expect(briefly(store.range(room, Uint8Array.of(7), 3))).toEqual(page);
  }
}

/** The last two exceed the limits of one scrub: 1,500 rows, and 2 MiB of the log. */
const WORKLOADS = [
  {
    name: 'a small log',
    turns: 300,
    turnsPerScrub: 100,
    keys: 400,
    rowsMax: 12,
    bytesMax: 6_000,
    rowLogBytesMax: ROW_LOG_BYTES_MAX,
  },
  {
    name: 'many rows',
    turns: 40,
    turnsPerScrub: 15,
    keys: 2_000,
    rowsMax: 800,
    bytesMax: 20,
    rowLogBytesMax: 400_000,
  },
  {
    name: 'large rows',
    turns: 60,
    turnsPerScrub: 5,
    keys: 6,
    rowsMax: 3,
    bytesMax: INCOMPRESSIBLE.length,
    rowLogBytesMax: 8_000_000,
  },
];

it.each(WORKLOADS)('returns the last written value, wherever it is stored: $name', async (workload) => {
  const { turns, turnsPerScrub, keys, rowsMax, bytesMax, rowLogBytesMax } = workload;
  const draw = drawsOf(String(SEED));
  const directory = scratchDirectory();
  let store = open(directory, rowLogBytesMax);
  const [state, ...rooms] = ['state', ...ROOMS].map(() => new Map<string, Uint8Array>()) as [
    Map<string, Uint8Array>,
    ...Map<string, Uint8Array>[],
  ];
  const check = (): void => expectRows(store, state, rooms);
  const drawValue = (lengthMax: number): Uint8Array => {
    const value = new Uint8Array(INCOMPRESSIBLE.subarray(-1 - draw(lengthMax)));
    return draw(4) === 0 ? value.fill(draw(256)) : value;
  };
  /** Simulates a process that ends without closing anything. Until then, memory hides a loss on the disk. */
  const restartAndCheck = (): void => {
    store.write([]);
    store = open(directory, rowLogBytesMax);
    check();
  };
  const changed = (map: Map<string, Uint8Array>): [Uint8Array, Uint8Array | null] => {
    const key = keyOf(draw(keys));
    const value = draw(4) === 0 ? null : drawValue(map === state ? Math.min(bytesMax, 6_000) : bytesMax);
    if (value === null) map.delete(toHex(key));
    else map.set(toHex(key), value);
    return [key, value];
  };
  let height = 0;
  for (let turn = 1; turn <= turns; turn += 1) {
    if (draw(3) === 0) {
      const changes = Array.from({ length: draw(12) }, () => changed(state));
      const block = uint32((height += 1));
      store.commit({ height, block, certificate: block, changes });
    } else {
      const i = draw(3);
      const map = rooms[i] ?? new Map<string, Uint8Array>();
      const rows = Array.from(
        { length: 1 + draw(rowsMax) },
        () => [ROOMS[i] ?? '', ...changed(map)] as const,
      );
      if (draw(2) === 0) store.write(rows);
      else store.writeSoon(rows);
    }
    // A write that fails midway has no effect, including on the rows that were being moved from the log.
    if (draw(10) === 0) {
      const bad = [['a', keyOf(1), utf8('x')] as const, ['a', new Uint8Array(70_000), utf8('x')] as const];
      expect(() => store.write(bad)).toThrow('the disk');
    }
    if (draw(turns / 5) === 0) restartAndCheck();
    // A single attempt may leave its move unfinished while the writes go on.
    if (draw(turns / 2) === 0) store.scrub();
    if (draw(turnsPerScrub) === 0) {
      await scrub(store);
      // A second erasure follows, and its mark is the first entry of the emptied log.
      const key = keyOf(draw(keys));
      rooms[0]?.set(toHex(key), Uint8Array.of(turn));
      store.put('a', key, Uint8Array.of(turn));
      await scrub(store);
      if (draw(4) > 0) restartAndCheck();
    }
    if (turn % 25 === 0) check();
  }
  await scrub(store);
  restartAndCheck();
  expect(store.get('a', keyOf(9_999))).toBeUndefined();
  expect(rowsIn(directory, 'private')).toBeGreaterThan(0);
  store.close();
});

it('keeps its log bounded by gradually moving rows to their tables', () => {
  const directory = scratchDirectory();
  const store = open(directory);
  for (let i = 0; i < 1_000; i += 1) store.writeSoon([['room', keyOf(i), new Uint8Array(2_000).fill(i)]]);
  expect(rowsIn(directory, 'recent')).toBeLessThan(250);
  expect([...store.list('room')]).toHaveLength(1_000);
  store.close();
});

it('the row log, which is held entirely in memory, does not grow over many rounds of writes', () => {
  const directory = scratchDirectory();
  const store = open(directory);
  const lengths = Array.from({ length: 30 }, (_, turn) => {
    for (let i = 0; i < 20; i += 1)
      store.write(
        Array.from({ length: 100 }, (__, k) => ['room', keyOf(1e6 * turn + 100 * i + k), keyOf(k)] as const),
      );
    return rowsIn(directory, 'recent');
  });
  // The number of writes that fill the log.
  const full = ROW_LOG_BYTES_MAX / (100 * 64);
  expect(Math.max(...lengths)).toBeLessThan(2 * full);
  expect([...store.list('room')]).toHaveLength(60_000);
  store.close();
});

it('leaves no trace of deleted rows, wherever they were stored, and keeps all the others', async () => {
  const directory = scratchDirectory();
  const store = open(directory);
  const secret = Buffer.from('a way into the account of somebody ').toString().repeat(100);
  const inFiles = (): string[] =>
    readdirSync(directory).filter((name) => readFileSync(join(directory, name)).includes('a way into'));
  const fill = (from: number): void => {
    for (let i = from; i < from + 300; i += 1) store.writeSoon([['rest', keyOf(i), new Uint8Array(2_000)]]);
  };
  store.put('one', keyOf(1), utf8(secret));
  fill(0);
  expect(store.get('one', keyOf(1))).toEqual(utf8(secret));
  store.put('one', keyOf(2), utf8(secret));
  for (const i of [1, 2]) store.delete('one', keyOf(i));
  fill(300);
  expect(inFiles()).not.toEqual([]);
  await scrub(store);
  expect(inFiles()).toEqual([]);
  expect([...store.list('rest')]).toHaveLength(600);
  store.close();
});

it('reads all rows that the first release wrote', () => {
  const directory = scratchDirectory();
  const old = new DatabaseSync(join(directory, 'ledger.sqlite'));
  old.exec(`${MIGRATIONS[0]} PRAGMA user_version = 1;
    INSERT INTO blocks VALUES (1, x'01', x'02'); INSERT INTO transactions VALUES (x'0a', 1, 4);
    INSERT INTO state VALUES (x'aa', x'01'), (x'bb', x'02'), (x'cc', x'03');
    INSERT INTO private VALUES ('room', x'dd', x'04');
    PRAGMA journal_mode = DELETE; PRAGMA page_size = 4096; VACUUM; PRAGMA journal_mode = WAL;`);
  old.close();
  const pageBytes = (): unknown => {
    const database = new DatabaseSync(join(directory, 'ledger.sqlite'), { readOnly: true });
    const row = database.prepare('PRAGMA page_size').get();
    database.close();
    return row?.['page_size'];
  };
  expect(pageBytes()).toBe(4096);
  const store = openLedgerStore(directory);
  expect(pageBytes()).toBe(1024);
  const [aa, bb, dd] = [0xaa, 0xbb, 0xdd].map((byte) => Uint8Array.of(byte)) as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
  ];
  const next = { height: 2, block: aa, certificate: bb };
  const again = { ...next, changes: [], transactions: [Uint8Array.of(0x0a)] };
  expect(() => store.commit(again)).toThrow('the disk');
  store.commit({
    ...next,
    changes: [
      [aa, Uint8Array.of(9)],
      [bb, null],
    ],
    transactions: [dd],
  });
  expect(briefly(storedStateRows(store))).toEqual(['aa 1 9', 'cc 1 3']);
  expect([store.findTransaction(Uint8Array.of(0x0a)), store.findTransaction(dd)]).toEqual([
    { height: 1, index: 4 },
    { height: 2, index: 0 },
  ]);
  expect(store.get('room', dd)).toEqual(Uint8Array.of(4));
  store.put('room', dd, aa);
  expect(briefly(store.list('room'))).toEqual(['dd 1 170']);
  store.close();
});

it('finds a row that was absent on the first look-up, after it has moved to its table', async () => {
  const store = open(scratchDirectory());
  expect(store.get('a', keyOf(1))).toBeUndefined();
  store.put('a', keyOf(1), Uint8Array.of(7));
  await scrub(store);
  expect(store.get('a', keyOf(1))).toEqual(Uint8Array.of(7));
  store.close();
});

it.each([1, 2, 3, 4])(
  'keeps later rows if a scrub reaches its limit on the last of %i entries',
  async (count) => {
    const directory = scratchDirectory();
    const store = openLedgerStore(directory);
    for (let i = 0; i < count; i += 1) store.put('a', keyOf(i), INCOMPRESSIBLE);
    await scrub(store);
    store.put('b', keyOf(0), utf8('later'));
    store.delete('a', keyOf(0));
    await scrub(store);
    store.close();
    const reopened = openLedgerStore(directory);
    expect(reopened.get('b', keyOf(0))).toEqual(utf8('later'));
    expect(reopened.get('a', keyOf(0))?.length).toBeUndefined();
    reopened.close();
  },
);
