/** `phr check --repair`: discards whatever is damaged, so that the node can rebuild it or fetch it from the other members. */
import { existsSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { dataLayout } from '#node/config';
import { DamageLog } from '#node/monitoring/damage-log.ts';
import { createSetAsideFolder } from '#node/retention/set-aside.ts';
import { finishRestore } from '#node/startup/install-restore.ts';
import { repairAccounts } from '#node/startup/repair-accounts.ts';
import { installRepairedLedger, repairDerivedData, REPAIRED_LEDGER_DIRECTORY } from '#node/startup/repair.ts';
import {
  damageBehind,
  lockDirectory,
  readJournal,
  StorageError,
  syncDirectoryNow,
  type PackBucket,
} from '#storage';
import { requireOwner } from '../../files/owner.ts';
import type { ProgressContext } from '../../terminal/progress.ts';
import { checkBucket, forgetBucket } from './bucket.ts';
import { findDamage, repairBlocks } from './damage.ts';
import { copyIntactChain } from './salvage.ts';

export async function repairNode(
  dataDir: string,
  { bucket, forgetsBucket }: { bucket: PackBucket | undefined; forgetsBucket: boolean },
  work: ProgressContext,
): Promise<void> {
  if (!existsSync(dataDir)) return;
  requireOwner(dataDir);
  using lock = new DisposableStack();
  lock.defer(lockDirectory(dataDir));
  finishRestore(dataDir);
  installRepairedLedger(dataDir);
  const log = new DamageLog(dataDir);
  const found = await findDamage(dataDir, work);
  for (const damage of found) if (damage.part !== 'records') log.report(damage);
  if (found.some(({ part }) => part === 'chain') || !tryRebuildIndexes(dataDir, log)) {
    await shortenChain(dataDir, work);
    for (const part of ['chain', 'indexes', 'state'] as const) log.repaired(part);
  }
  repairAccounts(dataDir, log, Date.now());
  const { journal } = dataLayout(dataDir);
  if (isJournalDamaged(journal)) setAside(dataDir, journal, 'journal-damaged');
  if (found.some(({ part }) => part === 'records')) await repairBlocks(dataDir, log.report, work);
  if (forgetsBucket) await forgetBucket(dataDir);
  if (bucket) await checkBucket(dataDir, bucket, work, 'live');
}

/** Returns false if the rebuild finds the chain itself damaged. */
function tryRebuildIndexes(dataDir: string, log: DamageLog): boolean {
  try {
    if (log.isPending('indexes') || log.isPending('state')) repairDerivedData(dataDir, log);
    return true;
  } catch (error) {
    if (damageBehind(error)?.part !== 'chain') throw error;
    return false;
  }
}

/**
 * Truncates the chain to its intact part. The journal is kept, so the node signs nothing until it is past the
 * discarded blocks.
 */
async function shortenChain(dataDir: string, work: ProgressContext): Promise<void> {
  const { ledger } = dataLayout(dataDir);
  const shortened = join(dataDir, REPAIRED_LEDGER_DIRECTORY);
  rmSync(shortened, { recursive: true, force: true });
  await copyIntactChain(ledger, shortened, work);
  setAside(dataDir, ledger, 'ledger-damaged');
  installRepairedLedger(dataDir);
}

function isJournalDamaged(directory: string): boolean {
  try {
    readJournal(directory);
    return false;
  } catch (error) {
    if (error instanceof StorageError && error.code === 'journal-corrupt') return true;
    throw error;
  }
}

function setAside(dataDir: string, part: string, reason: 'ledger-damaged' | 'journal-damaged'): void {
  renameSync(part, join(createSetAsideFolder(dataDir, reason, Date.now()), basename(part)));
  syncDirectoryNow(dataDir);
}
