import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { getHeapSpaceStatistics } from 'node:v8';
import type { StateChange } from '#consensus/ledger';
import { StateStore } from '../../../node/ledger/state-store.ts';
import { openLedgerStore } from '#storage';
import { statePlot, type StateMeasurements } from './state-size-plot.ts';

/**
 * Measures how the ledger's costs depend on the size of its state: start-up, memory, blocks and proofs, for
 * 10^5 keys and each given number.
 *
 * node tests/bench/ledger/state-size.ts [keys ...] [--plot file.svg]
 *
 * Filling and measuring run in separate processes. Each key takes 200 bytes in the temporary folder.
 */
const CHANGED_KEYS = 700;
const BLOCKS = 100;
/**
 * The number of additional blocks over which memory is measured; enough for pages to be written in between.
 */
const BLOCKS_WEIGHED = 40;
const PROOFS = 20;
const PROVEN_KEYS = 64;
/** A key's first two bytes are its bucket, so that rows can be generated in order, a few at a time. */
const BUCKETS = 2 ** 16;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { run: { type: 'string' }, data: { type: 'string' }, plot: { type: 'string' } },
});

/** Pseudo-random bytes derived from a number, in a tenth of the time of a hash. */
function bytesOf(length: number, seed: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0, x = seed; i < length; i++) {
    x = Math.imul(x ^ (x >>> 15), 0x85ebca6b) + 0x9e3779b9;
    bytes[i] = x >>> 24;
  }
  return bytes;
}

function keyOf(number: number): Uint8Array {
  const key = bytesOf(32, number);
  [key[0], key[1]] = [(number % BUCKETS) >> 8, number];
  return key;
}
const rowOf = (number: number, height: number): StateChange => [
  keyOf(number),
  bytesOf(number % 14 === 0 ? 200 : 32, number + height),
];

function compare([a]: StateChange, [b]: StateChange): number {
  let at = 0;
  while (at < a.length - 1 && a[at] === b[at]) at++;
  return (a[at] ?? 0) - (b[at] ?? 0);
}

/** Yields the rows in key order. */
function* rowsOf(keys: number): Generator<StateChange> {
  for (let bucket = 0; bucket < BUCKETS; bucket++) {
    const rows: StateChange[] = [];
    for (let number = bucket; number < keys; number += BUCKETS) rows.push(rowOf(number, 1));
    yield* rows.toSorted(compare);
  }
}

const processorMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};
/** Excludes the young generation, which grows with any garbage that the process creates. */
const memoryMiB = (): number => {
  const young = getHeapSpaceStatistics().filter(({ space_name: name }) => name.startsWith('new_'));
  const bytes = young.reduce((sum, { physical_space_size: size }) => sum + size, 0);
  return (process.memoryUsage.rss() - bytes) / 2 ** 20;
};
function heldMiB(): number {
  // Collect twice, because array buffers are freed only after the first pass.
  for (let i = 0; i < 2; i++) globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 2 ** 20;
}
const median = (list: number[]): number => list.toSorted((a, b) => a - b)[list.length >> 1] ?? Number.NaN;

/**
 * Fills the state as a joining node does, by storing incoming rows in pages. The rows themselves are not
 * kept, since nothing here reads them.
 */
function fill(directory: string, keys: number): void {
  const store = openLedgerStore(directory);
  const begun = processorMs();
  const stateStore = new StateStore({ store, pages: store.stagedSnapshot.newPages() });
  for (const _step of stateStore.storeRows(rowsOf(keys), 1));
  console.log(processorMs() - begun);
  writeFileSync(join(directory, 'root'), stateStore.stored.root);
  const bytes = new Uint8Array(1);
  store.installSnapshot({ height: 1, block: bytes, certificate: bytes }, [], []);
  store.close();
}

/**
 * Measures the start-up time, including the replay of recent changes that have not been written to pages yet.
 */
function startMsOf(directory: string, root: Uint8Array): number {
  const store = openLedgerStore(directory);
  const begun = processorMs();
  new StateStore({ store }).open(root);
  const startMs = processorMs() - begun;
  store.close();
  return startMs;
}

async function measure(directory: string, keys: number): Promise<Omit<StateMeasurements, 'firstStartMs'>> {
  const [heldBefore, memoryBefore] = [heldMiB(), memoryMiB()];
  const store = openLedgerStore(directory);
  const stateStore = new StateStore({ store });
  let state = stateStore.open(readFileSync(join(directory, 'root')));
  const blocksMs: number[] = [];
  let changingMs = 0;
  const addBlock = async (height: number): Promise<void> => {
    // Scattered numbers without duplicates.
    const numbers = Array.from(
      { length: CHANGED_KEYS },
      (_, i) => ((height * CHANGED_KEYS + i) * 7919) % keys,
    );
    const changes = numbers.map((number) => rowOf(number, height));
    const from = processorMs();
    const bytes = new Uint8Array(1);
    store.commit({ height, block: bytes, certificate: bytes, changes });
    await store.synced();
    const committed = processorMs();
    for (const [key] of changes) state.get(key);
    state = stateStore.advance(state.with(changes), height, changes);
    await new Promise((resolve) => setImmediate(resolve));
    changingMs += processorMs() - committed;
    blocksMs.push(processorMs() - from);
  };
  for (let i = 0; i < BLOCKS; i++) await addBlock(2 + i);
  const times = { blockMs: median(blocksMs), changedKeyUs: (1000 * changingMs) / (BLOCKS * CHANGED_KEYS) };
  const proofsMs = Array.from({ length: PROOFS }, (_, i) => {
    const proven = Array.from({ length: PROVEN_KEYS }, (__, k) =>
      keyOf(((i * PROVEN_KEYS + k) * 104_729) % keys),
    );
    const from = processorMs();
    state.prove(proven);
    return processorMs() - from;
  });
  const memory = memoryMiB() - memoryBefore;
  let held = 0;
  for (let i = 0; i < BLOCKS_WEIGHED; i++) {
    await addBlock(2 + BLOCKS + i);
    held = Math.max(held, heldMiB() - heldBefore);
  }
  store.close();
  return {
    keys,
    startMs: startMsOf(directory, state.root),
    memoryMiB: memory,
    heldMiB: held,
    ...times,
    proofMs: median(proofsMs),
    diskMiB: statSync(join(directory, 'state.pages')).size / 2 ** 20,
  };
}

/** Runs one part in its own process, whose last output line is the result. */
function runPart(run: string, directory: string, keys: number): string {
  const args = ['--expose-gc', import.meta.filename, String(keys), '--run', run, '--data', directory];
  return spawnSync(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' }).stdout;
}

function figuresOf(keys: number): StateMeasurements {
  const directory = mkdtempSync(join(tmpdir(), 'phr-state-'));
  try {
    const firstStartMs = Number(runPart('fill', directory, keys));
    return { ...(JSON.parse(runPart('measure', directory, keys)) as StateMeasurements), firstStartMs };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

if (values.data === undefined) {
  const sizes = [...new Set([100_000, ...positionals.map(Number)])];
  const figures = sizes.map((keys) => {
    const of = figuresOf(keys);
    const fixed = (number: number): string => number.toFixed(number < 10 ? 1 : 0);
    console.log(
      `${keys} keys: start ${fixed(of.startMs)} ms of the processor, the first ${fixed(of.firstStartMs)} ms, memory of the ledger ${fixed(of.memoryMiB)} MiB, without garbage ${fixed(of.heldMiB)} MiB, ` +
        `block of ${CHANGED_KEYS} changed keys ${fixed(of.blockMs)} ms, of that a key in the state ${fixed(of.changedKeyUs)} us, ` +
        `proof of ${PROVEN_KEYS} keys ${fixed(of.proofMs)} ms, pages ${fixed(of.diskMiB)} MiB`,
    );
    return of;
  });
  if (values.plot !== undefined) writeFileSync(values.plot, statePlot(figures));
} else if (values.run === 'fill') {
  fill(values.data, Number(positionals[0]));
} else {
  console.log(JSON.stringify(await measure(values.data, Number(positionals[0]))));
}
