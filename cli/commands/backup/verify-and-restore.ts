import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { sha256, toHex, utf8 } from '#crypto';
import { chainIdOf } from '#consensus/ledger';
import { dataLayout } from '#node/config';
import { finishRestore, installRestore } from '#node/startup/install-restore.ts';
import {
  deleteBlocks,
  lockDirectory,
  openBlockstore,
  openLedgerStore,
  StorageError,
  type BlockStore,
} from '#storage';
import type { ProgressContext } from '../../terminal/progress.ts';
import { BlockSet } from './block-set.ts';
import { BACKUP_BLOCKS_DIRECTORY, BACKUP_DATABASES } from './create.ts';
import { isGood, isRestorable, type BackupFinding, type BackupVerification } from './finding.ts';
import { keepHistory } from './keep-history.ts';
import { isContinuous, MANIFEST_FILE } from './manifest.ts';
import { collectAllRecords } from './records.ts';
import { stageDatabases, type StageOptions } from './stage-databases.ts';
import { verifyRecords } from './verify-records.ts';

/**
 * The namespaces in which a node tracks its stored blocks. A backup holds different blocks, so a restored
 * node must rebuild them.
 */
const INVENTORY_NAMESPACES = ['copies-seen-through', 'bodies-read'];
const ACCOUNTS = dirname(BACKUP_DATABASES.accounts);
/**
 * The parts of a backup, laid out like a data directory. The ledger is moved last, so its presence means that
 * the other parts are in place.
 */
const PARTS = [BACKUP_BLOCKS_DIRECTORY, ACCOUNTS, dirname(BACKUP_DATABASES.ledger)];

/**
 * Verifies a backup as a restore would, on a copy of its databases. The backup itself is not changed.
 *
 * @param scratch where the copy is made; by default beside the backup, since temporary directories are often
 * in memory
 */
export async function verifyBackup(
  verification: BackupVerification,
  scratch: string | undefined,
  work: ProgressContext = {},
): Promise<BackupFinding[]> {
  const name = `phr-verify-${workDirectoryName(verification)}`;
  const place =
    scratch === undefined ? createWorkDirectory(verification.directory, name) : join(scratch, name);
  mkdirSync(place, { recursive: true, mode: 0o700 });
  const release = lockDirectory(place);
  try {
    const { findings } = await examine(
      verification,
      place,
      { withAccounts: true, rebuildsState: true },
      work,
    );
    return isRestorable(findings) ? [...findings, await verifyRecords(verification, place, work)] : findings;
  } finally {
    release();
    if (work.signal?.aborted !== true || !place.endsWith(name))
      rmSync(place, { recursive: true, force: true });
  }
}

/** Deletes the copies that interrupted verifications have left in a folder. */
export function discardInterruptedVerifications(folder: string): void {
  for (const name of readdirSync(folder).filter((one) => /^phr-verify-[0-9a-f]{16}$/.test(one))) {
    try {
      const release = lockDirectory(join(folder, name));
      release();
      rmSync(join(folder, name), { recursive: true });
    } catch {
      // The verification is still running, or belongs to another user.
    }
  }
}

interface RestoreOptions extends Partial<StageOptions> {
  /** Continues the restore even if the backup has lost data. */
  readonly despiteDamage?: boolean;
}

/**
 * Copies the verified parts of a backup into the data directory, which the caller has locked. Existing data
 * is moved aside, unless the backup has no replacement for it. The journal is kept so that no vote is
 * forgotten, unless `heightMax` discards later blocks. If a finding is `failed`, nothing was changed.
 * @returns the findings and the height of the restored ledger, which is 0 if the backup has no usable ledger
 */
export async function restoreBackup(
  verification: BackupVerification,
  dataDir: string,
  work: ProgressContext = {},
  { withAccounts = true, despiteDamage = false, heightMax }: RestoreOptions = {},
): Promise<{ findings: BackupFinding[]; aside: string | null; height: number }> {
  // Staged records outlast an interruption, and those of another backup may have been erased since.
  const source = [workDirectoryName(verification), verification.directory, verification.list?.hash];
  const name = `restore-${toHex(sha256(utf8(JSON.stringify(source)))).slice(0, 16)}`;
  mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  finishRestore(dataDir);
  for (const other of readdirSync(dataDir))
    if (/^restore-[0-9a-f]{16}$/.test(other) && other !== name)
      rmSync(join(dataDir, other), { recursive: true });
  const place = join(dataDir, name);
  const { findings: found, height } = await examine(verification, place, { withAccounts, heightMax }, work);
  if (isRestorable(found)) {
    await using copy = await openBlockstore(dataLayout(place).blocks);
    found.push(
      await verifyRecords(verification, place, work, {
        copy,
        trustsManifest: height === verification.list?.height,
      }),
    );
    if (height === heightMax) await dropLaterRecords(dataLayout(place).ledger, copy, work);
  }
  const findings = found.map((one): BackupFinding =>
    one.restore === 'repairs' || (one.restore === 'omits' && despiteDamage)
      ? { ...one, state: 'warning' }
      : one,
  );
  let aside: string | null = null;
  if (isGood(findings)) {
    if (height > 0) findings.unshift(...keepHistory(dataDir, place));
    forgetInventory(dataLayout(height > 0 ? place : dataDir).ledger);
    const parts = PARTS.filter(
      (part) => existsSync(join(place, part)) && (withAccounts || part !== ACCOUNTS),
    );
    // Set the journal aside when later blocks are discarded. It holds the node's votes for them, so the
    // members would decide the same blocks again. Without the journal, the node does not vote until a restart
    // by agreement.
    const dropped = heightMax === undefined ? [] : [basename(dataLayout(dataDir).journal)];
    aside = installRestore(dataDir, { staged: name, parts, dropped }, Date.now());
  }
  rmSync(place, { recursive: true, force: true });
  return { findings, aside, height };
}

async function examine(
  verification: BackupVerification,
  place: string,
  options: StageOptions,
  work: ProgressContext,
): Promise<{ findings: BackupFinding[]; height: number }> {
  const { directory, list, genesis } = verification;
  const refusal = (text: string): BackupFinding => ({ part: 'chain', state: 'failed', text });
  if (list && list.chainId !== toHex(chainIdOf(genesis)))
    return { findings: [refusal('the backup belongs to another network')], height: 0 };
  const { files, ledger, height } = await stageDatabases(verification, place, options, work);
  if (list === undefined) {
    const text = `${join(directory, MANIFEST_FILE)} is missing or damaged, so it is unknown whether the backup has lost anything else`;
    files.unshift({ part: 'files', state: 'failed', restore: 'omits', text });
  }
  const chain: BackupFinding =
    list || height > 0
      ? { part: 'chain', state: 'ok', text: genesis.name }
      : refusal('neither a manifest nor a ledger shows that the backup belongs to this network');
  return { findings: [...files, chain, ...ledger], height };
}

/**
 * The name is specific to a backup of `create`, whose copied databases an interrupted run resumes. The
 * databases of other backups are always copied again.
 */
function workDirectoryName({ list, genesis }: BackupVerification): string {
  return list === undefined || isContinuous(list)
    ? toHex(chainIdOf(genesis)).slice(0, 16)
    : `${list.ledger.sha256.slice(0, 8)}${(list.accounts ?? list.ledger).sha256.slice(-8)}`;
}

/**
 * Deletes the records of the blocks that were cut from the chain, because they could never be erased later.
 * The node rebuilds the list of erased blocks from the remaining chain, since the old list includes keys that
 * only later blocks replaced.
 */
async function dropLaterRecords(ledger: string, store: BlockStore, work: ProgressContext): Promise<void> {
  clearNamespaces(ledger, ['erased-blocks']);
  using needed = new BlockSet();
  await collectAllRecords({ copy: ledger, store, needed }, work);
  await deleteBlocks(store, (cid) => !needed.has(cid), work.signal);
  await store.compact({ signal: work.signal });
}

function forgetInventory(ledger: string): void {
  try {
    if (existsSync(ledger)) clearNamespaces(ledger, INVENTORY_NAMESPACES);
  } catch (error) {
    // Tolerate a damaged ledger on the node. Repairing it drops these rows too.
    if (!(error instanceof StorageError) || error.code !== 'read-failed') throw error;
  }
}

function clearNamespaces(ledger: string, namespaces: readonly string[]): void {
  const store = openLedgerStore(ledger);
  try {
    for (const namespace of namespaces)
      store.update(
        namespace,
        Array.from(store.list(namespace), ([key]) => [key, null] as const),
      );
  } finally {
    store.close();
  }
}

function createWorkDirectory(directory: string, name: string): string {
  const place = join(dirname(directory), name);
  try {
    mkdirSync(place, { recursive: true, mode: 0o700 });
    return place;
  } catch {
    // Fall back to the temporary directory, since backups are often on read-only storage.
    return mkdtempSync(join(tmpdir(), 'phr-backup-'));
  }
}
