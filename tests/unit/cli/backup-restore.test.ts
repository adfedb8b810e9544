import { cpSync, existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { linkOf, utf8 } from '#crypto';
import { StateStore } from '../../../node/ledger/state-store.ts';
import { openBlockstore, openStatePages } from '#storage';
import { createBackup } from '../../../cli/commands/backup/create.ts';
import { restoreBackup, verifyBackup } from '../../../cli/commands/backup/verify-and-restore.ts';
import type { BackupVerification } from '../../../cli/commands/backup/finding.ts';
import { checkChain } from '../../../cli/commands/check/chain.ts';
import type { ProgressContext } from '../../../cli/terminal/progress.ts';
import { backend } from '../ledger/consortium.ts';
import { TestChain } from '../node/test-chain.ts';
import { register } from '../node/sync/sync-fixture.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { FILE_FAULTS } from '../../support/file-damage.ts';
import { holdsBlock } from '../../support/packs.ts';

const HEIGHT = 4;
const SEALED = ['one', 'two', 'three'].map((text) => utf8(text));
let dataDir: string;
let trial: BackupVerification;

/** Simulates Ctrl-C at the first progress line that matches. */
function brokenAt(line: RegExp): ProgressContext {
  const stop = new AbortController();
  return { signal: stop.signal, show: (text) => void (line.test(text()) && stop.abort()) };
}

const failures = (findings: readonly { part: string; state: string }[]): string[] =>
  findings.filter(({ state }) => state !== 'ok').map(({ part }) => part);

/** The node is one block ahead of its backup. */
beforeEach(async () => {
  dataDir = scratchDirectory();
  const chain = new TestChain(join(dataDir, 'ledger'));
  for (let i = 0; i < HEIGHT; i += 1) await register(chain, `a${i}`);
  const blocks = await openBlockstore(join(dataDir, 'blocks'));
  for (const bytes of SEALED) await blocks.put(linkOf('raw', bytes), bytes);
  await blocks.close();
  const { genesis } = chain.signer;
  const init = { dataDir, directory: join(scratchDirectory(), 'backup'), name: 'north', genesis, nowMs: 0 };
  await expect(createBackup(init, brokenAt(/^ledger: block 2 of 4/))).rejects.toThrow('aborted');
  trial = { ...init, backend, list: await createBackup(init) };
  await chain.commit();
  chain.store.close();
});

function heightNow(): number {
  const { application, store } = new TestChain(join(dataDir, 'ledger'));
  store.close();
  return application.height;
}

it('a backup fails cleanly before the first block exists, and succeeds afterwards', async () => {
  const [fresh, disk] = [scratchDirectory(), scratchDirectory()];
  const chain = new TestChain(join(fresh, 'ledger'));
  await (await openBlockstore(join(fresh, 'blocks'))).close();
  const { genesis } = chain.signer;
  const init = { dataDir: fresh, directory: join(disk, 'backup'), name: 'north', genesis, nowMs: 0 };
  await expect(createBackup(init)).rejects.toThrow('there is nothing to back up');
  expect.soft(readdirSync(disk)).toEqual([]);
  await register(chain, 'a');
  expect(await createBackup(init)).toMatchObject({ height: 1 });
  chain.store.close();
});

describe('restoring a backup', () => {
  it('changes nothing if interrupted at any stage, then resumes and keeps the state pages it built', async () => {
    for (const line of [/^state: block 2 of 4/, /^state: block 4 of 4, [1-9]/]) {
      await expect(restoreBackup(trial, dataDir, brokenAt(line))).rejects.toThrow('aborted');
      expect(heightNow()).toBe(HEIGHT + 1);
    }
    const [staged = ''] = readdirSync(dataDir).filter((name) => name.startsWith('restore-'));
    const { ino } = statSync(join(dataDir, staged, 'ledger', 'ledger.sqlite'));
    const { findings, aside } = await restoreBackup(trial, dataDir);
    expect(failures(findings)).toEqual([]);
    expect(statSync(join(dataDir, 'ledger', 'ledger.sqlite')).ino).toBe(ino);
    const pages = openStatePages(join(dataDir, 'ledger'));
    expect(pages.saved.height).toBe(HEIGHT);
    pages.close();
    expect(heightNow()).toBe(HEIGHT);
    for (const bytes of SEALED) expect(holdsBlock(join(dataDir, 'blocks'), linkOf('raw', bytes))).toBe(true);
    expect(readdirSync(aside ?? '')).toEqual(['blocks', 'ledger']);
    expect(existsSync(join(dataDir, staged))).toBe(false);
  });

  it('leaves the data directory unchanged if the backup is missing blocks of its chain', async () => {
    FILE_FAULTS.truncated(join(trial.directory, 'ledger', 'ledger.sqlite'));
    const { findings } = await restoreBackup(trial, dataDir);
    expect(findings.filter(({ state }) => state === 'failed')).toMatchObject([{ part: 'files' }]);
    expect([readdirSync(dataDir), heightNow()]).toEqual([['blocks', 'ledger'], HEIGHT + 1]);
  });
});

describe('an integrity check', () => {
  it('keeps its progress when the check of a backup is interrupted, and cleans up when it finishes', async () => {
    const scratch = scratchDirectory();
    const places = (): number[] => [dirname(trial.directory), scratch].map((one) => readdirSync(one).length);
    await expect(verifyBackup(trial, undefined, brokenAt(/1 encrypted blocks/))).rejects.toThrow('aborted');
    await expect(verifyBackup(trial, scratch, brokenAt(/1 encrypted blocks/))).rejects.toThrow('aborted');
    expect(places()).toEqual([2, 1]);
    for (const place of [undefined, scratch]) {
      const lines: string[] = [];
      expect(failures(await verifyBackup(trial, place, { show: (line) => lines.push(line()) }))).toEqual([]);
      expect(lines.filter((line) => line.startsWith('state'))).toEqual([]);
    }
    expect(places()).toEqual([1, 0]);
  });

  it('resumes a ledger check from its saved pages, and detects rows that do not match the root', async () => {
    const directory = scratchDirectory();
    cpSync(join(dataDir, 'ledger'), directory, { recursive: true });
    const { store } = new TestChain(directory);
    const pages = openStatePages(scratchDirectory());
    for (const { height } of new StateStore({ store, pages, limits: { sortedBytesMax: 1 } }).storeAll())
      if (height === 3) break;
    const lines: string[] = [];
    const head = store.head()!;
    const work: ProgressContext = { show: (line) => lines.push(line()) };
    expect(failures(await checkChain({ ...trial, store, head, pages }, work))).toEqual([]);
    expect(lines[0]).toMatch(/^state: block 3 of 5/);
    store.commit({ ...head, height: head.height + 1, changes: [[new Uint8Array(32), utf8('more')]] });
    expect(failures(await checkChain({ ...trial, store, head, pages }, {}))).toEqual(['state']);
    pages.close();
    store.close();
  });
});
