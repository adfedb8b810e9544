import { existsSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import {
  accountsFolderFiles,
  damageBehind,
  salvageAccounts,
  syncDirectoryNow,
  verifyAccountsFile,
  type Damage,
} from '#storage';
import { dataLayout } from '../config.ts';
import type { DamageLog } from '../monitoring/damage-log.ts';
import { createSetAsideFolder } from '../retention/set-aside.ts';

/** For a larger file, start-up verifies only the first row and leaves the rest to the scrub. */
const VERIFIED_AT_START_BYTES_MAX = 32 * 1024 * 1024;
const SQLITE_SUFFIXES = ['-wal', '-shm', '-journal', ''];

/**
 * Rebuilds a damaged accounts database from its intact rows; the node later restores the rest from the other
 * members. A damaged cache or list of logins is deleted. The caller must hold the directory lock, and the
 * files must not be open yet.
 */
export function repairAccounts(dataDir: string, log: DamageLog, nowMs: number): void {
  const { accounts } = dataLayout(dataDir);
  const isSuspect = log.isPending('accounts');
  // The damaged file is set aside only after its replacement is complete.
  if (!existsSync(accounts) && existsSync(rebuiltFile(accounts))) installRebuilt(dataDir, nowMs);
  for (const file of accountsFolderFiles(accounts)) {
    const damage = findDamage(file, isSuspect || statSync(file).size <= VERIFIED_AT_START_BYTES_MAX);
    if (damage === undefined) continue;
    log.report(damage);
    if (file === accounts) rebuild(dataDir, nowMs);
    else for (const suffix of SQLITE_SUFFIXES) rmSync(file + suffix, { force: true });
    log.repaired('accounts');
  }
  log.repaired('accounts');
}

function findDamage(file: string, isThorough: boolean): Damage | undefined {
  try {
    for (const _ of verifyAccountsFile(file, { isAtRest: isThorough })) if (!isThorough) break;
    return undefined;
  } catch (error) {
    const damage = damageBehind(error);
    if (damage === undefined) throw error;
    return damage;
  }
}

/**
 * Rebuilds the accounts database. A crash leaves the old file, the new one or neither, and the next start
 * handles each case.
 */
function rebuild(dataDir: string, nowMs: number): void {
  const { accounts } = dataLayout(dataDir);
  const rebuilt = rebuiltFile(accounts);
  for (const suffix of SQLITE_SUFFIXES) rmSync(rebuilt + suffix, { force: true });
  salvageAccounts(accounts, rebuilt);
  installRebuilt(dataDir, nowMs);
}

const rebuiltFile = (accounts: string): string => `${accounts}.part`;

/** Sets aside whatever remains of the damaged database, and moves the rebuilt one into its place. */
function installRebuilt(dataDir: string, nowMs: number): void {
  const { accounts } = dataLayout(dataDir);
  const aside = createSetAsideFolder(dataDir, 'accounts-damaged', nowMs);
  // The database moves first, because without its log it would be salvaged again and lack the newest rows.
  for (const file of SQLITE_SUFFIXES.toReversed().map((suffix) => accounts + suffix))
    if (existsSync(file)) renameSync(file, join(aside, basename(file)));
  renameSync(rebuiltFile(accounts), accounts);
  syncDirectoryNow(dirname(accounts));
}
