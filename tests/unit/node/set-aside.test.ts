import { mkdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, it, vi } from 'vitest';
import { utf8 } from '#crypto';
import type { NodeStatus } from '#node/api';
import { DATABASE_FILE, findChainFile, openLedgerStore } from '#storage';
import { listSetAside, SetAsideRemover } from '../../../node/retention/set-aside.ts';
import { filesBelow } from '../../support/file-damage.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { silentLogger } from './test-chain.ts';

const COPIES = { records: 3, short: 0, away: 0, lost: 0, secondsLeft: 0, attachments: 0 };

function openChain(directory: string, blocks: readonly string[]) {
  const store = openLedgerStore(directory);
  for (const [i, text] of blocks.entries())
    store.commit({ height: i + 1, block: utf8(text), certificate: utf8(text), changes: [] });
  return store;
}

function setAside(folder: string, blocks: readonly string[]): void {
  openChain(join(folder, 'ledger'), blocks).close();
  mkdirSync(join(folder, 'blocks'));
  writeFileSync(join(folder, 'blocks', 'pack'), 'an erased record');
}

/** Runs ten checks of the remover against this status, and returns the folders that are left. */
async function leftAfter(dataDir: string, status: Partial<NodeStatus>, isHeld = true): Promise<string[]> {
  const store = openChain(scratchDirectory(), ['one', 'two']);
  let looks = 0;
  const remover = new SetAsideRemover({
    dataDir,
    store,
    status: () => ((looks += 1), { condition: 'working', copies: COPIES, ...status }) as NodeStatus,
    hasAskedForAccounts: () => true,
    hasKnownHolders: () => isHeld,
    clock: { now: Date.now, setTimeout: (run) => clearImmediate.bind(undefined, setImmediate(run)) },
    logger: silentLogger,
  });
  remover.start();
  await vi.waitUntil(() => looks >= 10 || remover.count === 0, { interval: 5, timeout: 30_000 });
  await remover.stop();
  store.close();
  return listSetAside(dataDir).map((path) => relative(dataDir, path));
}

it('deletes the folders that restores and repairs set aside, but only once the node has all its data', async () => {
  const dataDir = scratchDirectory();
  setAside(join(dataDir, 'before-restore-1'), ['one']);
  for (const name of ['accounts-damaged-2', 'ledger-damaged', 'ledger', 'lost+found']) {
    mkdirSync(join(dataDir, name));
    writeFileSync(join(dataDir, name, 'damaged.sqlite'), 'rows');
  }
  const incomplete: Partial<NodeStatus>[] = [
    { condition: 'syncing' },
    { lost: ['accounts'] },
    { indexing: { done: 1, all: 1_000 } },
    { copies: { ...COPIES, short: 1, lost: 1 } },
    { copies: { ...COPIES, attachments: 1 } },
  ];
  for (const status of incomplete) expect(await leftAfter(dataDir, status)).toHaveLength(4);
  expect(await leftAfter(dataDir, {}, false)).toHaveLength(4);
  expect(await leftAfter(dataDir, {})).toEqual([]);
  expect(filesBelow(dataDir)).toEqual(['lost+found/damaged.sqlite']);
});

it('keeps a set-aside folder that has newer blocks, and keeps only the ledger of a folder from an abandoned branch', async () => {
  const dataDir = scratchDirectory();
  setAside(join(dataDir, 'before-restore-1'), ['one', 'two', 'three']);
  setAside(join(dataDir, 'before-restore-2'), ['one', 'other']);
  expect(await leftAfter(dataDir, {})).toEqual(['before-restore-1', 'before-restore-2']);
  expect(filesBelow(dataDir).filter((path) => path.endsWith('pack'))).toEqual([
    'before-restore-1/blocks/pack',
  ]);
});

const garble = (ledger: string): void => writeFileSync(join(ledger, DATABASE_FILE), 'not a database');

it.each<[string, (ledger: string, chain: string) => void, kept: string[]]>([
  ['a garbled database', garble, ['ledger-damaged-2']],
  ['no database', (ledger) => rmSync(join(ledger, DATABASE_FILE)), ['ledger-damaged-2']],
  [
    'a chain that is cut short',
    (_, chain) => truncateSync(chain, statSync(chain).size - 1),
    ['ledger-damaged-2'],
  ],
  [
    'nothing readable',
    (ledger, chain) => {
      garble(ledger);
      rmSync(chain);
    },
    ['ledger-damaged-1', 'ledger-damaged-2'],
  ],
])('deletes a ledger with %s only if the node is known to have its blocks', async (_, damage, kept) => {
  const dataDir = scratchDirectory();
  setAside(join(dataDir, 'ledger-damaged-1'), ['one', 'two']);
  setAside(join(dataDir, 'ledger-damaged-2'), ['one', 'other', 'three']);
  for (const folder of listSetAside(dataDir))
    damage(join(folder, 'ledger'), findChainFile(join(folder, 'ledger')) ?? '');
  expect(await leftAfter(dataDir, {})).toEqual(kept);
});
