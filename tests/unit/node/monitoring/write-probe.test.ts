import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { linkOf, utf8 } from '#crypto';
import { openBlockstore, type DurableBlockstore } from '#storage';
import { DamageLog } from '../../../../node/monitoring/damage-log.ts';
import { WriteProbe } from '../../../../node/monitoring/write-probe.ts';

let dataDir: string;
let blockstore: DurableBlockstore;
let probe: WriteProbe;
let sync: () => Promise<void>;
let timer: () => void;

beforeEach(async () => {
  dataDir = mkdtempSync(join(tmpdir(), 'phr-write-probe-'));
  sync = () => Promise.resolve();
  const disk = { write: () => Promise.resolve(), datasync: () => sync() };
  blockstore = await openBlockstore(join(dataDir, 'blocks'), {
    disk,
    onWriteFailure: (error) => probe.failed(error),
  });
  const clock = {
    setTimeout: (run: () => void) => {
      timer = run;
      return () => undefined;
    },
  };
  probe = new WriteProbe({ dataDir, blockstore, clock });
});
afterEach(async () => {
  await blockstore.close();
  rmSync(dataDir, { recursive: true, force: true });
});

async function probed(): Promise<WriteProbe['fault']> {
  await probe.probe();
  return probe.fault;
}

it('leaves no probe data behind in a healthy store', async () => {
  expect(await probed()).toBeUndefined();
  expect(readdirSync(join(dataDir, 'blocks', 'packs'))).toEqual([]);
  expect(() => probe.requireWritable()).not.toThrow();
});

it.each(['blocks', 'blocks/packs', '.'])(
  'detects that %s has vanished, even without traffic',
  async (path) => {
    rmSync(join(dataDir, path), { recursive: true });
    expect(await probed()).toEqual({ part: 'blocks', code: 'ENOENT' });
    expect(() => probe.requireWritable()).toThrow(expect.objectContaining({ code: 'write-failed' }));
  },
);

it.each(['ledger/ledger.sqlite', 'journal/journal.log', 'accounts/accounts.sqlite'])(
  'notices that %s has vanished, although writes to it still succeed',
  async (path) => {
    mkdirSync(join(dataDir, dirname(path)));
    writeFileSync(join(dataDir, path), '');
    expect(await probed()).toBeUndefined();
    rmSync(join(dataDir, path));
    expect(await probed()).toEqual({ part: dirname(path), code: 'ENOENT' });
  },
);

it('keeps reporting a failed write until the store itself completes a later write', async () => {
  sync = () => Promise.reject(Object.assign(new Error('disk'), { code: 'EIO' }));
  await expect(blockstore.put(linkOf('raw', utf8('a')), utf8('a'))).rejects.toMatchObject({
    code: 'write-failed',
  });
  expect(probe.fault).toEqual({ part: 'blocks', code: 'EIO' });
  expect(await probed()).toEqual({ part: 'blocks', code: 'EIO' });
  sync = () => Promise.resolve();
  expect(await probed()).toBeUndefined();
});

it('reports a hanging write as failed until it finishes', async () => {
  const probing = probe.probe();
  timer();
  expect(probe.fault).toEqual({ part: 'blocks', code: 'ETIMEDOUT' });
  await probing;
  expect(probe.fault).toBeUndefined();
});

it('logs a damaged pack once, however often it is read', () => {
  const log = new DamageLog(dataDir);
  for (const file of ['a.car', 'b.car', 'b.car', 'b.car'])
    log.report({ part: 'records', file, place: 'missing' });
  expect(log.entries().map(({ file }) => file)).toEqual(['b.car', 'a.car']);
});
