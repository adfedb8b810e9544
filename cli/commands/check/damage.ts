import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { StoredStates } from '#consensus/ledger';
import { dataLayout } from '#node/config';
import { createTimeSlicer, systemClock } from '#node/runtime/clock.ts';
import { findDamagedFiles } from '#node/startup/repair.ts';
import {
  accountsFolderFiles,
  checkDatabaseIntegrity,
  damageBehind,
  DamageError,
  DATABASE_FILE,
  isLedgerOutdated,
  openBlockstore,
  openLedgerStore,
  openStatePages,
  PAGES_FILE,
  verifyAccountsFile,
  verifyLedgerFiles,
  type BlockStore,
  type Damage,
  type DamageListener,
} from '#storage';
import type { ProgressContext } from '../../terminal/progress.ts';
import { openLedgerView, type LedgerView } from './ledger-view.ts';

const REBUILD = 'Run "phr check --repair" and start the node, which rebuilds it from the chain.';

export const DAMAGE_REMEDIES: Readonly<Record<Damage['part'], string>> = {
  chain:
    'Stop the node and run "phr check --repair", which keeps the intact part of the chain. Then start the node, which fetches the rest from the other members.',
  indexes: REBUILD,
  state: REBUILD,
  records: 'Run "phr check --repair" and start the node, which fetches what it lacks from the other members.',
  accounts: 'Start the node, which keeps what is intact and fetches the rest from the other members.',
};

/**
 * Verifies the checksums of a stopped node's ledger, state pages, encrypted blocks and accounts. It changes
 * nothing.
 * @param view a ledger view that the caller has already opened
 */
export async function findDamage(
  dataDir: string,
  work: ProgressContext,
  view?: LedgerView,
): Promise<Damage[]> {
  const { ledger, blocks, accounts } = dataLayout(dataDir);
  using ownView = view ? undefined : openLedgerView(dataDir);
  const readable = (view ?? ownView)?.directory ?? ledger;
  const found = findDamagedFiles(dataDir);
  const onDamage: DamageListener = (damage) =>
    void found.push({ ...damage, file: damage.file.replace(readable, ledger) });
  const isUnchecked = (name: string): boolean =>
    existsSync(join(ledger, name)) && !found.some(({ file }) => file === join(ledger, name));
  await using store = await openBlockstore(blocks, { mode: 'read', onDamage });
  for (const steps of [
    isUnchecked(DATABASE_FILE) ? ledgerSteps(readable) : [],
    isUnchecked(PAGES_FILE) ? pageSteps(ledger) : [],
    blockSteps(store),
    ...accountsFolderFiles(accounts).map((file) => verifyAccountsFile(file, { isAtRest: true })),
  ]) {
    const damage = await runSteps(steps, work);
    if (damage) onDamage(damage);
  }
  return found;
}

/** Runs a verification, and returns the damage that stopped it, if any. */
export async function runSteps(
  steps: Iterable<string> | AsyncIterable<string>,
  { signal, show }: ProgressContext,
): Promise<Damage | undefined> {
  const pause = createTimeSlicer(systemClock);
  try {
    for await (const step of steps) {
      show?.(() => `checksums: ${step}`);
      await pause();
      signal?.throwIfAborted();
    }
    return undefined;
  } catch (error) {
    const damage = damageBehind(error);
    if (damage === undefined) throw error;
    return damage;
  }
}

/**
 * Verifies a ledger that is not being written to. One from an earlier release is migrated first, so it must
 * be a copy.
 */
export function* ledgerSteps(directory: string): Generator<string> {
  if (isLedgerOutdated(directory, { isAtRest: true })) openLedgerStore(directory).close();
  yield* verifyLedgerFiles(directory, { isAtRest: true });
  const file = join(directory, DATABASE_FILE);
  if (checkDatabaseIntegrity(file) !== undefined)
    throw new DamageError({ part: 'indexes', file, place: 'database structure' });
}

export function* pageSteps(directory: string): Generator<string> {
  const pages = openStatePages(directory, PAGES_FILE, { isReadOnly: true });
  try {
    let keys = 0;
    for (const _ of new StoredStates(pages, pages.saved.name, 0).stored.entries())
      yield `${(keys += 1)} keys of the state`;
  } finally {
    pages.close();
  }
}

async function* blockSteps(store: BlockStore): AsyncGenerator<string> {
  let count = 0;
  for await (const blocks of store.scan({ withIndex: true }))
    yield `${(count += blocks.length)} encrypted blocks`;
}

/** Rebuilds a damaged block index, and rewrites damaged packs with their intact blocks. */
export async function repairBlocks(
  dataDir: string,
  onDamage: DamageListener,
  work: ProgressContext,
): Promise<void> {
  await using store = await openBlockstore(dataLayout(dataDir).blocks, { onDamage });
  await runSteps(blockSteps(store), work);
  await store.compact({ signal: work.signal, localOnly: true });
}
