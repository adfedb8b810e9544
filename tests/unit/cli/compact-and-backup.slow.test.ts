import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { sha256, toHex, uint32 } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { StateStore } from '../../../node/ledger/state-store.ts';
import {
  copyLedger,
  findChainFile,
  hashFile,
  lockDirectory,
  openBlockstore,
  openLedgerStore,
  openStatePages,
  readLedgerHead,
} from '#storage';
import { createBackup } from '../../../cli/commands/backup/create.ts';
import { compactLedger } from '../../../cli/commands/compact-ledger.ts';
import type { ProgressContext } from '../../../cli/terminal/progress.ts';
import { FakeNetwork } from '../sdk/support/fake-network.ts';
import { blockOf } from '../storage/pack-fixture.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { writeLedgerFiles, writeNodeFiles } from './node-files.ts';
import { phr } from './run-phr.ts';
import { holdsBytes } from '../../support/packs.ts';

const [HEIGHT, KEPT, GONE] = [100, 4_000, 12_000];
const STEP_BYTES = 16 * 1024;
const DAY_MS = 86_400_000;
const aged = mkdtempSync(join(tmpdir(), 'phr-aged-'));
afterAll(() => rmSync(aged, { recursive: true }));
let network: FakeNetwork;

const rows = (from: number, count: number): [Uint8Array, Uint8Array][] =>
  Array.from({ length: count }, (_, i) => [sha256(uint32(from + i)), new Uint8Array(64).fill(i)]);

/** Three quarters of the ledger's keys and local rows have been added and deleted again. */
beforeAll(async () => {
  network = new FakeNetwork(await createNativeBackend());
  const [kept, gone] = [rows(0, KEPT), rows(KEPT, GONE)];
  network.state = network.state.with(kept);
  while (network.height < HEIGHT) network.commit([]);
  const removed = gone.map(([key]) => [key, null] as const);
  writeLedgerFiles(network, aged, (height, store) => {
    if (height === 10) store.update('links', [...kept, ...gone]);
    if (height === 90) store.update('links', removed);
    if (height === 11 || height === 91) {
      while (!store.scrub());
      Array.from(new StateStore({ store }).storeAll());
    }
    return height === 10 ? gone : height === 90 ? removed : [];
  });
});

function agedNode(): ReturnType<typeof writeNodeFiles> {
  const node = writeNodeFiles(network, scratchDirectory());
  cpSync(aged, node.ledger, { recursive: true });
  return node;
}

/** Reads everything that a node needs from a copy of the ledger. */
function contentsOf(ledger: string): object {
  const directory = scratchDirectory();
  cpSync(ledger, directory, { recursive: true });
  const store = openLedgerStore(directory);
  try {
    const digest = (all: Iterable<Iterable<Uint8Array>>): string =>
      toHex(sha256(Buffer.concat([...all].flatMap((one) => [...one]))));
    const blocks = network.chain.map((_, i) => Object.values(store.blockAt(i + 1) ?? {}));
    const keeper = new StateStore({ store });
    Array.from(keeper.storeAll());
    const { height } = store.head() ?? {};
    return { height, blocks: digest(blocks), own: digest(store.list('links')), root: keeper.stored.root };
  } finally {
    store.close();
  }
}

/**
 * Runs a call in a separate process, and kills it at or shortly after the given progress line. Returns the
 * lines.
 */
async function killed(
  call: string,
  argument: unknown,
  line: number,
  when: 'at' | 'after',
): Promise<string[]> {
  const script = `
    import { writeSync } from 'node:fs';
    import { createBackup } from './cli/commands/backup/create.ts';
    import { compactLedger } from './cli/commands/compact-ledger.ts';
    import { decodeGenesis } from '#consensus/ledger';
    import { fromHex } from '#crypto';
    const given = JSON.parse(process.argv[1]);
    let count = 0;
    const show = (text) => {
      writeSync(1, text() + '\\n');
      if ((count += 1) === ${when === 'at' ? line : 0}) process.kill(process.pid, 'SIGKILL');
    };
    await ${call};`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script, JSON.stringify(argument)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let output = '';
  child.stdout.on('data', (chunk) => {
    output += String(chunk);
    if (when === 'after' && output.split('\n').length > line) child.kill('SIGKILL');
  });
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
  // A process that is not paused may finish before the signal arrives.
  expect(signal ?? (when === 'after' && code === 0 ? 'SIGKILL' : code)).toBe('SIGKILL');
  return output.trimEnd().split('\n');
}

/** Simulates Ctrl-C at the nth progress line that contains these words. */
function brokenAt(words: string, count: number): ProgressContext {
  const stop = new AbortController();
  let left = count;
  const show = (line: () => string): void =>
    void (line().includes(words) && (left -= 1) === 0 && stop.abort());
  return { signal: stop.signal, show };
}

const megabytesIn = (line = ''): number => Number(/([\d.]+) MB/.exec(line)?.[1]);

describe('phr compact', () => {
  it('reclaims the space of deleted data, keeps everything else, and refuses to run on a running node', async () => {
    const { config, dataDir, ledger } = agedNode();
    mkdirSync(join(dataDir, 'before-restore-1'));
    const release = lockDirectory(dataDir);
    expect(await phr(['compact', '--config', config])).toMatchObject({
      code: 1,
      err: expect.stringMatching(/another process/),
    });
    release();
    const asAnother = vi.spyOn(process, 'getuid').mockReturnValue(statSync(ledger).uid + 1);
    expect((await phr(['compact', '--config', config])).err).toContain('as the user of the node');
    asAnother.mockRestore();
    const deleted = blockOf(0);
    const blocks = await openBlockstore(join(dataDir, 'blocks'));
    await blocks.putBatch([deleted]);
    await blocks.delete(deleted.cid);
    await blocks.close();
    const { code, out } = await phr(['compact', '--config', config, '--json']);
    const { parts, aside } = JSON.parse(out) as {
      parts: { before: number; after: number }[];
      aside: string[];
    };
    expect([code, aside]).toEqual([0, [join(dataDir, 'before-restore-1')]]);
    expect(parts.map(({ before, after }) => after < before / 2)).toEqual([true, true, true]);
    expect(holdsBytes(join(dataDir, 'blocks'), deleted.bytes)).toBe(false);
    expect(readdirSync(ledger)).toEqual(readdirSync(aged));
    expect(contentsOf(ledger)).toEqual(contentsOf(aged));
    const pages = openStatePages(ledger);
    expect(pages.saved.height).toBe(HEIGHT);
    pages.close();
    expect((await phr(['check', '--config', config])).out).toMatch(/ok +state/);
  });

  it('loses nothing if it is killed at any moment, and resumes', async () => {
    const { ledger } = agedNode();
    const whole = contentsOf(aged);
    const call = `compactLedger(given, { show }, ${STEP_BYTES})`;
    const runs: string[][] = [];
    for (const [line, when] of [
      [16, 'at'],
      [45, 'at'],
      [1, 'at'],
      [2, 'after'],
    ] as const) {
      runs.push(await killed(call, ledger, line, when));
      expect(contentsOf(ledger)).toEqual(whole);
    }
    const shareIn = (line = ''): number => Number(/(\d+) %/.exec(line)?.[1]);
    const [first = [], second = [], third = []] = runs;
    expect([first.at(-1), second[1]].map((line) => line?.endsWith('state'))).toEqual([true, true]);
    expect(shareIn(second[1])).toBeGreaterThanOrEqual(shareIn(first.at(-1)));
    expect([second.at(-1), third[0]].map((line) => line?.endsWith('database'))).toEqual([true, true]);
    expect(megabytesIn(third[0])).toBeGreaterThanOrEqual(megabytesIn(second.at(-1)));
    expect(megabytesIn(third[0])).toBeGreaterThan(0);
    await compactLedger(ledger);
    expect([contentsOf(ledger), readdirSync(ledger)]).toEqual([whole, readdirSync(aged)]);
  });

  it('keeps what the node wrote during an interruption, and leaves no copy of erased data', async () => {
    const { ledger } = agedNode();
    await expect(compactLedger(ledger, brokenAt('database', 20), STEP_BYTES)).rejects.toThrow('aborted');
    const store = openLedgerStore(ledger);
    expect(readdirSync(ledger)).not.toContain('compacted.sqlite');
    store.update('links', [[new Uint8Array(1), uint32(1)]]);
    store.close();
    const written = contentsOf(ledger);
    await compactLedger(ledger);
    expect(contentsOf(ledger)).toEqual(written);
  });

  it('does not replace the database while a backup is reading it', async () => {
    const { ledger } = agedNode();
    using reader = new DatabaseSync(join(ledger, 'ledger.sqlite'), { readOnly: true });
    reader.prepare('SELECT 1 FROM private').get();
    await expect(compactLedger(ledger)).rejects.toMatchObject({ code: 'directory-locked' });
  });
});

describe('an interrupted backup', () => {
  const begin = () => {
    const { dataDir, ledger } = agedNode();
    const directory = join(scratchDirectory(), 'backup');
    const init = { dataDir, directory, name: 'old', nowMs: 0, stepBytes: STEP_BYTES };
    return {
      ledger,
      copy: join(directory, 'ledger'),
      plain: init,
      init: { ...init, genesis: network.genesis },
    };
  };
  const writeRow = (ledger: string): void => {
    const store = openLedgerStore(ledger);
    store.put('links', new Uint8Array(1), uint32(1));
    while (!store.scrub());
    store.close();
  };

  it('resumes after being killed while copying rows or blocks, and matches an uninterrupted backup', async () => {
    const { copy, plain, init } = begin();
    const call = 'createBackup({ ...given, genesis: decodeGenesis(fromHex(given.genesis)) }, { show })';
    const given = { ...plain, genesis: toHex(network.genesisBytes) };
    const first = await killed(call, given, 20, 'at');
    const second = await killed(call, given, 80, 'at');
    expect(megabytesIn(second[0])).toBeGreaterThanOrEqual(megabytesIn(first.at(-1)));
    expect(megabytesIn(second[0])).toBeGreaterThan(0);
    expect(second.at(-1)).toMatch(/^ledger: block/);
    const third = await killed(call, given, 2, 'at');
    expect(third[0]).toMatch(/^ledger: block [1-9]\d of 100/);
    const list = await createBackup(init);
    const unbroken = begin();
    expect({ ...list, ledger: 0 }).toEqual({ ...(await createBackup(unbroken.init)), ledger: 0 });
    expect(contentsOf(copy)).toEqual(contentsOf(aged));
    expect(readdirSync(init.directory, { recursive: true })).toEqual(
      readdirSync(unbroken.init.directory, { recursive: true }),
    );
    expect(await hashFile(join(copy, 'ledger.sqlite'))).toEqual(list.ledger);
  });

  it.each([
    ['restarts a backup that was interrupted while copying rows, if the rows have changed', 'rows', 1, 'new'],
    ['keeps the snapshot of a backup that was interrupted while copying blocks', 'block', 1, 'old'],
    ['restarts a backup that was interrupted more than a day ago', 'block', DAY_MS + 1, 'new'],
  ])('%s', async (_, words, nowMs, moment) => {
    const { ledger, copy, init } = begin();
    await expect(createBackup(init, brokenAt(words, 20))).rejects.toThrow('aborted');
    writeRow(ledger);
    const { createdAtMs } = await createBackup({ ...init, nowMs });
    expect([createdAtMs, contentsOf(copy)]).toEqual(
      moment === 'new' ? [nowMs, contentsOf(ledger)] : [0, contentsOf(aged)],
    );
  });
});

it('a copy of a ledger that is being written is consistent, and indexes all its transactions', async () => {
  const [running, directory] = [scratchDirectory(), scratchDirectory()];
  const store = openLedgerStore(running, { logBytesMax: 20_000 });
  let height = 0;
  const commit = (): void => {
    height += 1;
    const [block, transactions] = [uint32(height), [sha256(uint32(height))]];
    store.commit({ height, block, certificate: block, changes: [], transactions });
  };
  const writeAll = (value: number): void => {
    store.update(
      'links',
      rows(0, 500).map(([key]) => [key, uint32(value)]),
    );
    store.scrub();
  };
  while (height < 40) commit();
  writeAll(0);
  const onRows = (): void => {
    for (let i = 0; i < 10; i += 1) commit();
    writeAll(height);
  };
  const file = join(directory, 'ledger.sqlite');
  await copyLedger(join(running, 'ledger.sqlite'), file, { stepBytes: 2048, onRows });
  // The write-ahead log grew while the reader was open, and is truncated when SQLite next resets it.
  const log = (): number => statSync(join(running, 'ledger.sqlite-wal')).size;
  expect(log()).toBeGreaterThan(200_000);
  await expect.poll(() => (store.put('links', uint32(0), uint32(0)), log())).toBeLessThanOrEqual(80_000);
  store.close();
  const last = readLedgerHead(file)?.height ?? 0;
  expect([last >= 40, last < height]).toEqual([true, true]);
  const copy = openLedgerStore(directory);
  expect(new Set(Array.from(copy.list('links'), ([, value]) => toHex(value)))).toEqual(new Set(['00000000']));
  for (let at = 1; at <= last; at += 1) expect(copy.findTransaction(sha256(uint32(at)))?.height).toBe(at);
  copy.close();
});

it.each(['chain', 'database'])('a backup of a damaged %s advises a repair', async (part) => {
  const { ledger, config } = agedNode();
  const file = part === 'chain' ? findChainFile(ledger)! : join(ledger, 'ledger.sqlite');
  writeFileSync(file, readFileSync(file).fill(0, 2048, 3072));
  const backup = join(scratchDirectory(), 'backup');
  expect(await phr(['backup', 'create', '--config', config, '--backup', backup])).toMatchObject({
    code: 1,
    err: expect.stringContaining('phr check --repair'),
  });
});

it('a copy that is made during a backfill indexes all its transactions', async () => {
  const [running, directory] = [scratchDirectory(), scratchDirectory()];
  const store = openLedgerStore(running);
  const commitUpTo = (last: number): void => {
    for (let height = (store.head()?.height ?? 0) + 1; height <= last; height += 1) {
      const block = uint32(height);
      store.commit({ height, block, certificate: block, changes: [], transactions: [sha256(block)] });
    }
  };
  commitUpTo(40);
  store.putBlocks([]);
  const onRows = (): void => commitUpTo(60);
  await copyLedger(join(running, 'ledger.sqlite'), join(directory, 'ledger.sqlite'), { onRows });
  store.close();
  const copy = openLedgerStore(directory);
  for (let at = 1; at <= 40; at += 1) expect(copy.findTransaction(sha256(uint32(at)))?.height).toBe(at);
  copy.close();
});

it('a backup of malformed accounts advises a repair', async () => {
  const { ledger, config } = agedNode();
  mkdirSync(join(ledger, '../accounts'), { recursive: true });
  writeFileSync(join(ledger, '../accounts/accounts.sqlite'), new Uint8Array(4096).fill(1));
  const { err } = await phr([
    'backup',
    'create',
    '--config',
    config,
    '--backup',
    join(scratchDirectory(), 'b'),
  ]);
  expect(err).toMatch(/accounts is damaged.*phr check --repair/);
});

it('a compaction of a malformed database advises a repair', async () => {
  const { ledger, config } = agedNode();
  const file = join(ledger, 'ledger.sqlite');
  const bytes = readFileSync(file);
  const at = bytes.indexOf(Buffer.concat([Buffer.from('links'), sha256(uint32(7))]));
  writeFileSync(file, bytes.with(at - (at % 1024), 0));
  expect((await phr(['compact', '--config', config])).err).toContain('phr check --repair');
});
