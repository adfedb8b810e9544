import { existsSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  damageBehind,
  DATABASE_FILE,
  findChainFile,
  openLedgerStore,
  openStatePages,
  PAGES_BYTES_MIN,
  PAGES_FILE,
  rebuildLedgerDatabase,
  syncDirectoryNow,
  type Damage,
  type PrivateRow,
} from '#storage';
import { dataLayout } from '../config.ts';
import { LOCAL_NAMESPACES } from '../ledger/local-rows.ts';
import type { DamageLog } from '../monitoring/damage-log.ts';
import { backfillStartRow } from '../sync/backfill.ts';
import type { RebuildProgress } from './rebuild.ts';

export const REPAIRED_LEDGER_DIRECTORY = 'ledger-repaired';

/**
 * Moves a repaired ledger into place once the damaged one is set aside, also after a crash in between. Even a
 * ledger without blocks has the local rows, of which no other member has a copy.
 */
export function installRepairedLedger(dataDir: string): void {
  const [{ ledger }, repaired] = [dataLayout(dataDir), join(dataDir, REPAIRED_LEDGER_DIRECTORY)];
  if (existsSync(ledger) || !existsSync(repaired)) return;
  renameSync(repaired, ledger);
  syncDirectoryNow(dataDir);
}

/** Finds damage that opening the stores would repair silently. */
export function findDamagedFiles(dataDir: string): Damage[] {
  const { ledger } = dataLayout(dataDir);
  // Every release that writes a chain file also writes state pages.
  if (findChainFile(ledger) === undefined) return [];
  const found: Damage[] = [];
  for (const [part, name, bytesMin] of [
    ['indexes', DATABASE_FILE, 1],
    ['state', PAGES_FILE, PAGES_BYTES_MIN],
  ] as const) {
    const file = join(ledger, name);
    if ((statSync(file, { throwIfNoEntry: false })?.size ?? 0) < bytesMin)
      found.push({ part, file, place: 'missing or cut short' });
  }
  return found;
}

/**
 * Discards damaged derived data, which the node then derives from the chain again. The caller holds the directory lock.
 * @throws DamageError if the chain itself is damaged
 */
export function repairDerivedData(
  dataDir: string,
  log: DamageLog,
  report?: (progress: RebuildProgress) => void,
): void {
  const { ledger } = dataLayout(dataDir);
  installRepairedLedger(dataDir);
  findDamagedFiles(dataDir).forEach(log.report);
  if (existsSync(ledger)) {
    try {
      if (!log.isPending('indexes')) openLedgerStore(ledger, { onDamage: log.report }).close();
    } catch (error) {
      if (damageBehind(error)?.part !== 'indexes') throw error;
    }
    if (log.isPending('indexes'))
      rebuildLedgerDatabase(ledger, {
        keep: LOCAL_NAMESPACES,
        rowsAt: backfillRowsAt,
        onProgress: (done, all) => report?.({ part: 'database', done, all }),
      });
    if (log.isPending('state')) {
      const pages = openStatePages(ledger);
      pages.clear();
      pages.close();
    }
  }
  log.repaired('indexes');
  log.repaired('state');
}

/** A backfill of the whole chain verifies the stored blocks, indexes their transactions and fetches any that are absent. */
export const backfillRowsAt = (height: number): PrivateRow[] =>
  height === 0 ? [] : [backfillStartRow({ get: () => undefined }, 0, height)];
