import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { toHex, type Backend } from '#crypto';
import { decodeBlock, hashHeader } from '#consensus';
import { chainIdOf, type Genesis } from '#consensus/ledger';
import {
  copyBlocks,
  countBlocks,
  checkDatabaseIntegrity,
  describeDamage,
  openBlockstore,
  type BlockStore,
  hashFile,
  lockDirectory,
  openLedgerStore,
  PACK_INDEX_FILE,
  syncDirectoryNow,
} from '#storage';
import { BACKUP_BLOCKS_DIRECTORY, BACKUP_DATABASES, blockCopyOptions } from './create.ts';
import { dataLayout } from '#node/config';
import { errorCode } from '#node/runtime/logger.ts';
import { LOCK_DIRECTORY } from './continuous.ts';
import {
  isContinuous,
  type BackupManifest,
  type ContinuousManifest,
  type Missing,
  type SnapshotManifest,
} from './manifest.ts';
import { collectAllRecords, countMissing, describeCoverage } from './records.ts';
import { ledgerSteps, runSteps } from '../check/damage.ts';
import { checkChain } from '../check/chain.ts';
import { formatProgressLine, type ProgressContext } from '../../terminal/progress.ts';

const RESTORE = 'restore-';
const LOCK_RETRY_MS = 200;
/** A node's bookkeeping of its stored blocks. A backup holds different blocks, so a restored node must rebuild it. */
const INVENTORY_NAMESPACES = ['copies-seen-through', 'bodies-read'];
/** As in a data directory. The ledger moves last: a node that has it has the rest. */
const PARTS = [BACKUP_BLOCKS_DIRECTORY, dirname(BACKUP_DATABASES.accounts), dirname(BACKUP_DATABASES.ledger)];

/** A backup, and what it is judged by. */
export interface BackupVerification {
  readonly directory: string;
  readonly list: BackupManifest;
  readonly genesis: Genesis;
  readonly backend: Backend;
}

export interface BackupFinding {
  part: 'files' | 'chain' | 'ledger' | 'blocks' | 'state' | 'records';
  state: 'ok' | 'warning' | 'failed';
  text: string;
  missing?: Missing;
}

/**
 * Puts a backup's databases into a directory of their own and looks at them there: files, chain, certificates and parents of a
 * sample of blocks, the state root; then at every sealed block's hash. Nothing of the backup itself is changed.
 * @param scratch where that directory is made; by default beside the backup, since temporary files often lie in memory
 */
export async function verifyBackup(
  verification: BackupVerification,
  scratch: string | undefined,
  work: ProgressContext = {},
): Promise<BackupFinding[]> {
  const { directory, list } = verification;
  const name = `phr-verify-${workDirectoryName(list)}`;
  const place = scratch === undefined ? createWorkDirectory(directory, name) : join(scratch, name);
  mkdirSync(place, { recursive: true, mode: 0o700 });
  const release = lockDirectory(place);
  try {
    const findings = await verifyDatabases(verification, place, work);
    if (!isGood(findings)) return findings;
    return [...findings, await verifyBlocks(verification, place, work)];
  } finally {
    release();
    if (work.signal?.aborted !== true || !place.endsWith(name))
      rmSync(place, { recursive: true, force: true });
  }
}

/**
 * Copies a backup into the data directory, which the caller has locked, and verifies the copy. Only a whole one takes the place
 * of what is there, with the pages of its state: the node starts at once. What was there is put aside, never overwritten; the
 * journal stays, so that no vote is forgotten.
 */
export async function restoreBackup(
  verification: BackupVerification,
  dataDir: string,
  work: ProgressContext = {},
  { withAccounts = true, despiteDamage = false } = {},
): Promise<{ findings: BackupFinding[]; aside: string | null }> {
  const { list } = verification;
  const name = `${RESTORE}${workDirectoryName(list)}`;
  mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  for (const other of readdirSync(dataDir))
    if (/^restore-[0-9a-f]{16}$/.test(other) && other !== name)
      rmSync(join(dataDir, other), { recursive: true });
  const place = join(dataDir, name);
  const findings = await verifyDatabases(verification, place, work);
  if (isGood(findings)) {
    await using copy = await openBlockstore(dataLayout(place).blocks);
    const found = await verifyBlocks(verification, place, work, copy);
    findings.push(despiteDamage && found.state === 'failed' ? { ...found, state: 'warning' } : found);
    forgetInventory(place);
  }
  const parts = PARTS.filter((part) => withAccounts || part !== dirname(BACKUP_DATABASES.accounts));
  const aside = isGood(findings) ? swapIntoPlace(place, dataDir, parts) : null;
  rmSync(place, { recursive: true, force: true });
  return { findings, aside };
}

export const isGood = (findings: readonly BackupFinding[]): boolean =>
  findings.every(({ state }) => state !== 'failed');

/** What was broken off is found again by it, and never taken for another backup. */
const workDirectoryName = (list: BackupManifest): string =>
  isContinuous(list)
    ? list.chainId.slice(0, 16)
    : `${list.ledger.sha256.slice(0, 8)}${(list.accounts ?? list.ledger).sha256.slice(-8)}`;

function forgetInventory(place: string): void {
  const store = openLedgerStore(dataLayout(place).ledger);
  try {
    for (const namespace of INVENTORY_NAMESPACES)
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
    // Backups are often kept where nobody writes.
    return mkdtempSync(join(tmpdir(), 'phr-backup-'));
  }
}

/** Gives where that lies which was there. */
function swapIntoPlace(place: string, dataDir: string, parts: readonly string[]): string | null {
  const there = parts.filter((part) => existsSync(join(dataDir, part))).toReversed();
  const aside = there.length === 0 ? null : join(dataDir, `before-restore-${Date.now()}`);
  if (aside !== null) {
    mkdirSync(aside, { mode: 0o700 });
    for (const part of there) renameSync(join(dataDir, part), join(aside, part));
    syncDirectoryNow(aside);
  }
  for (const part of parts)
    if (existsSync(join(place, part))) renameSync(join(place, part), join(dataDir, part));
  syncDirectoryNow(dataDir);
  return aside;
}

async function verifyDatabases(
  verification: BackupVerification,
  place: string,
  work: ProgressContext,
): Promise<BackupFinding[]> {
  const { directory, list, genesis } = verification;
  const isChain = list.chainId === toHex(chainIdOf(genesis));
  const findings: BackupFinding[] = [
    isContinuous(list)
      ? await copyLiveFiles(directory, list, place, work)
      : await copyFiles(directory, list, place, work),
    {
      part: 'chain',
      state: isChain ? 'ok' : 'failed',
      text: isChain ? genesis.name : 'the backup belongs to another network',
    },
  ];
  return isGood(findings) ? [...findings, ...(await verifyLedger(verification, place, work))] : findings;
}

async function copyFiles(
  directory: string,
  list: SnapshotManifest,
  place: string,
  work: ProgressContext,
): Promise<BackupFinding> {
  const { signal, show } = work;
  for (const name of ['ledger', 'accounts'] as const) {
    const [wanted, path] = [list[name], BACKUP_DATABASES[name]];
    if (wanted === null) continue;
    const [from, copy] = [join(directory, path), join(place, path)];
    mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
    // A copy has its name once it is whole.
    const to = existsSync(copy) ? undefined : `${copy}.part`;
    const onBytes = (bytes: number): void => show?.(() => formatProgressLine(bytes, wanted.bytes, name));
    const found = existsSync(from) ? await hashFile(from, { signal, onBytes, to }) : undefined;
    if (found?.sha256 !== wanted.sha256)
      return { part: 'files', state: 'failed', text: `${path} is not what was written` };
    if (to !== undefined) renameSync(to, copy);
    syncDirectoryNow(dirname(copy));
  }
  return { part: 'files', state: 'ok', text: 'as they were written' };
}

/** Copies the databases of a continuous backup between two of its updates. */
async function copyLiveFiles(
  directory: string,
  { accountsStamp }: ContinuousManifest,
  place: string,
  work: ProgressContext,
): Promise<BackupFinding> {
  const failed = (text: string): BackupFinding => ({ part: 'files', state: 'failed', text });
  const databases = [BACKUP_DATABASES.ledger, ...(accountsStamp === '' ? [] : [BACKUP_DATABASES.accounts])];
  using lock = new DisposableStack();
  lock.defer(await pauseUpdates(directory, work));
  for (const database of databases) {
    if (!existsSync(join(directory, database))) return failed(`${database} is missing`);
    const [from, to] = [dirname(join(directory, database)), dirname(join(place, database))];
    rmSync(to, { recursive: true, force: true });
    mkdirSync(to, { recursive: true, mode: 0o700 });
    for (const name of readdirSync(from).filter((one) => !/-shm$|\.part/.test(one))) {
      const onBytes = (bytes: number): void => work.show?.(() => formatProgressLine(bytes, undefined, name));
      await hashFile(join(from, name), { signal: work.signal, onBytes, to: join(to, name) });
    }
    syncDirectoryNow(to);
  }
  lock.dispose();
  const { ledger, accounts } = dataLayout(place);
  const damage = await runSteps(ledgerSteps(ledger), work);
  if (damage) return failed(describeDamage({ ...damage, file: relative(place, damage.file) }));
  if (existsSync(accounts) && checkDatabaseIntegrity(accounts) !== undefined)
    return failed(`${BACKUP_DATABASES.accounts} is damaged`);
  return { part: 'files', state: 'ok', text: 'the ledger matches its checksums' };
}

/** Returns the function that lets updates go on. A backup that we cannot write is taken as it is. */
async function pauseUpdates(directory: string, { signal, show }: ProgressContext): Promise<() => void> {
  for (;;) {
    try {
      return lockDirectory(join(directory, LOCK_DIRECTORY));
    } catch (error) {
      if (errorCode(error) !== 'directory-locked') return () => undefined;
    }
    show?.(() => 'waiting for the current update of the backup');
    await setTimeout(LOCK_RETRY_MS, undefined, { signal });
  }
}

async function verifyLedger(
  verification: BackupVerification,
  place: string,
  work: ProgressContext,
): Promise<BackupFinding[]> {
  const { list } = verification;
  const store = openLedgerStore(dirname(join(place, BACKUP_DATABASES.ledger)));
  try {
    const head = store.head();
    const named = store.blockAt(list.height);
    const header = named && decodeBlock(named.block).header;
    if (header === undefined || head === undefined || toHex(hashHeader(header)) !== list.hash)
      return [{ part: 'ledger', state: 'failed', text: 'its last block does not match its manifest' }];
    const isRoot = toHex(header.stateRoot) === list.stateRoot;
    return [
      { part: 'ledger', state: isRoot ? 'ok' : 'failed', text: `height ${head.height}` },
      ...((await checkChain(
        { ...verification, store, head, pages: store.pages() },
        work,
      )) as BackupFinding[]),
    ];
  } finally {
    store.close();
  }
}

/** Hashes every encrypted block, copies it if `copy` is given, and says whether the ledger in `place` needs others. */
async function verifyBlocks(
  { directory, list }: BackupVerification,
  place: string,
  work: ProgressContext,
  copy?: BlockStore,
): Promise<BackupFinding> {
  const backup = dataLayout(directory);
  let damaged = 0;
  await using source = await openBlockstore(backup.blocks, {
    mode: 'read',
    // A restore builds a new index from the packs.
    onDamage: ({ file }) => void (damaged += file.endsWith(PACK_INDEX_FILE) ? 0 : 1),
  });
  const written = isContinuous(list) ? undefined : list.blocks;
  const options = blockCopyOptions(work, written?.bytes);
  const { count, bytes } = await (copy ? copyBlocks(source, copy, options) : countBlocks(source, options));
  const expected = Math.max(count + damaged, written?.count ?? 0);
  if (count < expected)
    return { part: 'records', state: 'failed', text: `${count} of ${expected} encrypted blocks are whole` };
  const original = isContinuous(list) ? backup.ledger : undefined;
  const { missing, gaps } =
    written && list.missing
      ? { missing: list.missing, gaps: [] }
      : await collectAllRecords({ copy: dataLayout(place).ledger, original, store: copy ?? source }, work);
  const hasLost =
    isContinuous(list) && gaps.some((height) => height <= list.height && !list.gaps.includes(height));
  const state = hasLost ? 'failed' : countMissing(missing) > 0 ? 'warning' : 'ok';
  return {
    part: 'records',
    state,
    missing,
    text: `${count} encrypted blocks, ${bytes} bytes; ${describeCoverage(missing)}`,
  };
}
