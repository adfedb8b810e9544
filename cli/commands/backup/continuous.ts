/**
 * A continuous backup is laid out like a data directory and updated in place. Each update writes records
 * before the ledger blocks that refer to them, and the manifest last, so the backup can be restored after a
 * crash at any point.
 */
import { constants, cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fromHex, linkOfDigest, toHex } from '#crypto';
import { decodeBlock, hashHeader } from '#consensus';
import { hashTransaction, type Genesis, type Get } from '#consensus/ledger';
import { announceBackupPause } from '#node/backup/backup-log.ts';
import { findFailedBackup, forgetFailedBackup, recordFailedBackup } from '#node/backup/failed-backups.ts';
import { dataLayout } from '#node/config';
import { HISTORY_NAMESPACES, LOCAL_NAMESPACES } from '#node/ledger/local-rows.ts';
import { excessRefusalRows } from '#node/proxy/refusal-log.ts';
import { BlockReferences, ERASED } from '#node/retention/block-references.ts';
import { ORPHANED_BODIES } from '#node/retention/block-retention.ts';
import { ERASURE_STAMPS } from '#node/retention/erasure-stamps.ts';
import { errorCode } from '#node/runtime/logger.ts';
import { expiredConsultRows } from '#node/services/consult-store.ts';
import { readBackfillProgress } from '#node/sync/backfill.ts';
import {
  DamageError,
  DATABASE_FILE,
  lockDirectory,
  openBlockstore,
  openLedgerReader,
  openLedgerStore,
  PinnedRows,
  salvageRows,
  StorageError,
  syncDirectoryNow,
  type BlockStore,
  type DamageListener,
  type LedgerReader,
  type LedgerStore,
  type PackBucket,
  type PrivateRow,
} from '#storage';
import { UsageError } from '../../command.ts';
import type { ProgressContext } from '../../terminal/progress.ts';
import { ledgerSteps, runSteps } from '../check/damage.ts';
import { changedHistoryRows, changedLocalRows, rowsOf, type RowSource } from './changed-rows.ts';
import { copyNodeAccounts, copyNodeLedger, damagedSourceError } from './create.ts';
import { areIndexesDue, fingerprintPacks, writeHints } from './hints.ts';
import { listOrphanedBodies } from './orphaned-bodies.ts';
import { advancePages, discardDamagedPages } from './pages.ts';
import {
  findBackupManifest,
  hasManifest,
  isBackupOf,
  isContinuous,
  isDailyCopy,
  manifestHead,
  MANIFEST_FILE,
  writeBackupManifest,
  type ContinuousManifest,
} from './manifest.ts';
import {
  collectRecords,
  dropErased,
  heightsAfter,
  isDueForDeletion,
  localFirst,
  type BlockSupplier,
} from './records.ts';
import { findAccountsDamage, rereadAllPacks, rereadNextPart } from './reread.ts';
import { EARLIER_LEDGER_DIRECTORY, trackTimeJump } from './time-jump.ts';

/**
 * A subdirectory that holds the lock, and identifies the directory as a continuous backup before it has a
 * manifest.
 */
const LOCK_DIRECTORY = 'continuous';
/**
 * Namespace of the digests of blocks that were erased and may still need deleting from the backup. Values are
 * empty.
 */
const ERASING = 'backup-erasing';
const NONE = new Uint8Array(0);
const LOCK_RETRY_MS = 200;
/** A scrub works in short steps, and cannot finish while somebody reads the backup. */
const SCRUB_STEPS_MAX = 8;

export interface ContinuousBackupInit {
  readonly dataDir: string;
  /** The backup directory. It must exist, and be empty before the first update. */
  readonly directory: string;
  readonly name: string;
  readonly genesis: Genesis;
  readonly nowMs: number;
  /** Fetches blocks that the node does not hold. */
  readonly supply?: BlockSupplier;
  readonly remote?: PackBucket | undefined;
  /** Called for loss or damage in the backup, which the update then repairs. */
  readonly onDamage?: DamageListener;
}

interface Update extends ContinuousBackupInit, Partial<Pick<RowSource, 'ignoresStamps'>> {
  /** Whether to check the next part of the backup for damage. */
  readonly rereads: boolean;
}

/**
 * Updates the backup to the node's newest block, and rereads a part of it to check for damage. If this check
 * or an earlier verification has found damage, it rereads everything and copies the lost data again.
 * @throws UsageError if retrying cannot help
 */
export async function updateContinuousBackup(
  init: ContinuousBackupInit,
  work: ProgressContext = {},
): Promise<ContinuousManifest> {
  using lock = new DisposableStack();
  lock.defer(await lockContinuousBackup(init.directory, work));
  return await updateLockedBackup({ ...init, rereads: true }, work);
}

/** Like `updateContinuousBackup`, for a caller that holds the lock. */
export async function updateLockedBackup(init: Update, work: ProgressContext): Promise<ContinuousManifest> {
  const { dataDir, directory } = init;
  let manifest = await copyChanges(init, work);
  if (areIndexesDue(directory, manifest)) manifest = await copyIndexes(init, work);
  const { ledger } = dataLayout(directory);
  let expired: PrivateRow[] = [];
  const damage = await advancePages(ledger, work, (copy, get) => {
    expired = expiredHistory(copy, get, manifest);
  });
  if (expired.length > 0) writeRows(ledger, () => expired);
  if (damage) init.onDamage?.(damage);
  if (damage && damage.part !== 'state') recordFailedBackup(dataDir, directory, true);
  return manifest;
}

/** Applies the node's rules of retention to the backup, whose history may have rows that the node has lost. */
function expiredHistory(copy: LedgerReader, get: Get, { height, jump }: ContinuousManifest): PrivateRow[] {
  const trusted = copy.blockAt(jump?.height ?? height);
  const nowMs = trusted ? decodeBlock(trusted.block).header.time : 0;
  return [...expiredConsultRows(copy, get, nowMs), ...excessRefusalRows(copy)];
}

function writeRows(directory: string, rowsFor: (copy: LedgerStore) => Iterable<PrivateRow>): void {
  using resources = new DisposableStack();
  const copy = resources.adopt(openLedgerStore(directory), (it) => it.close());
  for (const row of rowsFor(copy)) copy.writeSoon([row]);
  copy.write([]);
  scrub(copy);
}

function scrub(copy: LedgerStore): void {
  for (let step = 1; !copy.scrub() && step < SCRUB_STEPS_MAX;) step += 1;
}

/** Copies the rows that the node has derived from its chain, so that a restore need not derive them again. */
async function copyIndexes(init: Update, work: ProgressContext): Promise<ContinuousManifest> {
  const { dataDir, directory } = init;
  using resources = new DisposableStack();
  resources.use(announceBackupPause(dataDir));
  // Another update follows the pin, so that the indexes are never ahead of the backup's chain or its erasures.
  const rows = resources.use(new PinnedRows(dataLayout(dataDir).ledger));
  const manifest = await copyChanges({ ...init, rereads: false, ignoresStamps: true }, work);
  work.show?.(() => 'copying the indexes');
  try {
    rows.copyTo(dataLayout(directory).ledger, [
      ...LOCAL_NAMESPACES,
      ERASURE_STAMPS,
      ERASING,
      ORPHANED_BODIES,
    ]);
  } catch (error) {
    const isSource =
      error instanceof DamageError && dirname(error.damage.file) === dataLayout(dataDir).ledger;
    throw isSource ? damagedSourceError(error.damage) : error;
  }
  writeHints(directory, { indexes: { atMs: init.nowMs, height: manifest.height } });
  return manifest;
}

function openNodeLedger(directory: string): LedgerReader {
  try {
    if (existsSync(join(directory, DATABASE_FILE))) return openLedgerReader(directory);
  } catch (error) {
    // Version 0 is a database without tables: it has lost its contents, or the node is just creating it.
    if (!(error instanceof StorageError && error.facts['version'] === 0)) throw error;
  }
  throw new Error('the node has no ledger yet');
}

// oxlint-disable-next-line complexity -- split `copyChanges` before adding a branch
async function copyChanges(init: Update, work: ProgressContext): Promise<ContinuousManifest> {
  const { dataDir, directory, rereads, ignoresStamps = false } = init;
  const [from, to] = [dataLayout(dataDir), dataLayout(directory)];
  using ledger = openNodeLedger(from.ledger);
  if (ledger.height === 0 || readBackfillProgress(ledger) !== undefined)
    throw new Error('the node is still fetching its ledger');
  const head = manifestHead(init, ledger.blockAt(ledger.height)?.block);
  const last = findBackupManifest(directory);
  if (last && !(isContinuous(last) && isBackupOf(last, init.name, init.genesis)))
    throw new UsageError(`${directory} holds the backup of another node`);
  if (last) requireBlock(ledger, last);

  const hasFailed = findFailedBackup(dataDir, directory) !== undefined;
  let isDamaged = hasFailed;
  // The store reports a lost pack only once, so the damage is recorded on disk in case this update fails.
  const onDamage: DamageListener = (damage) => {
    if (!isDamaged) recordFailedBackup(dataDir, directory, true);
    isDamaged = true;
    init.onDamage?.(damage);
  };
  if (!last && hasManifest(directory))
    onDamage({ part: 'indexes', file: join(directory, MANIFEST_FILE), place: 'checksum' });
  if (last && !existsSync(to.blocks)) onDamage({ part: 'records', file: to.blocks, place: 'missing' });
  await using local = await openBlockstore(from.blocks, { mode: 'read', remote: init.remote });
  // Checkpoints and keyrings are replaced all day. The node's references may not list the newest ones yet.
  const [attachments, references] = [new Set<string>(), new BlockReferences(ledger)];
  const isShortLived = (key: string): boolean =>
    attachments.has(key) || references.isAttachment(fromHex(key));
  await using store = await openBlockstore(to.blocks, { mode: 'archive', onDamage, isShortLived });
  const reread = last && rereads ? await rereadNextPart(ledger, store, last, work) : undefined;
  const position = reread?.position ?? last?.reread;
  if (reread?.hasLostRecords && !isDamaged)
    onDamage({ part: 'records', file: to.blocks, place: 'records are missing' });
  const isDue = isDamaged || !last || reread?.position.height === 0;
  const copiedHeight = await verifiedHeight(
    ledger,
    to.ledger,
    { last, isDue, onDamage, onLostPages: init.onDamage },
    work,
  );
  const accountsDamage =
    isDue && last?.accountsStamp ? await findAccountsDamage(to.accounts, work) : undefined;
  if (accountsDamage) onDamage(accountsDamage);

  const isThorough = isDamaged || last === undefined;
  const failure = findFailedBackup(dataDir, directory);
  if (isThorough) await rereadAllPacks(store, work);
  const heights = isThorough
    ? heightsAfter(0, ledger.height)
    : heightsAfter(last.height, ledger.height, last.gaps);
  const supply = localFirst(local, init.supply);
  const { missing, gaps } = await collectRecords({ ledger, store, supply, attachments }, heights, work);

  let jump = trackTimeJump(ledger, last);
  const earlierLedger = join(directory, EARLIER_LEDGER_DIRECTORY);
  const { baseHeight } = ledger.stateRows;
  const target = { directory: to.ledger, store, keepsAttachments: jump !== undefined };
  // Copy the whole ledger if the node has installed a snapshot, because it lacks the state changes of the
  // skipped blocks. Do the same after a failed verification, which compares the state root and can find
  // damage that checksums miss.
  if (copiedHeight === 0 || copiedHeight < baseHeight || hasFailed) {
    if (jump && copiedHeight > 0 && baseHeight > jump.height) {
      if (jump.snapshotHeight === undefined) copyDirectory(to.ledger, earlierLedger);
      jump = { ...jump, snapshotHeight: baseHeight };
      if (last) writeBackupManifest(directory, { ...last, jump });
    }
    await replaceLedger(from.ledger, target, work);
    writeRows(to.ledger, (copy) => changedHistoryRows(ledger, copy));
    writeHints(directory, { indexes: { atMs: init.nowMs, height: ledger.height } });
  } else await extendLedger({ ledger, directory: from.ledger, ignoresStamps }, target, work);
  if (last?.jump && !jump) await dropErased(store, to.ledger);
  await store.compact({ signal: work.signal });
  const accountsStamp = await copyAccounts(
    from.accounts,
    to.accounts,
    accountsDamage ? '' : (last?.accountsStamp ?? ''),
    work,
  );
  if (isDamaged && !isThorough) throw new Error('the backup is damaged, and the next update repairs it');

  const manifest: ContinuousManifest = {
    ...head,
    version: 2,
    createdAtMs: init.nowMs,
    missing,
    gaps,
    accountsStamp,
    ...(position && { reread: position }),
    ...(jump && { jump }),
  };
  writeBackupManifest(directory, manifest);
  writeHints(directory, { packs: fingerprintPacks(directory, manifest) });
  if (!jump) rmSync(earlierLedger, { recursive: true, force: true });
  if (isThorough) forgetFailedBackup(dataDir, failure);
  return manifest;
}

/** Whether this directory contains any part of a continuous backup. */
export const holdsContinuousBackup = (directory: string): boolean =>
  !isDailyCopy(directory) && (hasLockDirectory(directory) || findBackupManifest(directory)?.version === 2);

/** The disk of `phr backup run` has a subdirectory of the same name, which is a whole backup with its own lock. */
const hasLockDirectory = (directory: string): boolean =>
  existsSync(join(directory, LOCK_DIRECTORY)) && !existsSync(join(directory, LOCK_DIRECTORY, LOCK_DIRECTORY));

/** Waits until nobody else updates or copies the backup, and returns a function that releases it. */
export async function lockContinuousBackup(
  directory: string,
  { signal, show }: ProgressContext,
): Promise<() => void> {
  const isEmpty = readdirSync(directory).every((name) => name === 'lost+found');
  if (!isEmpty && !holdsContinuousBackup(directory))
    throw new UsageError(`${directory} is not empty, and holds no continuous backup`);
  if (existsSync(dataLayout(directory).journal))
    throw new UsageError(`a node has run in ${directory}, so it is no longer a backup`);
  for (;;) {
    try {
      return lockDirectory(join(directory, LOCK_DIRECTORY));
    } catch (error) {
      if (errorCode(error) !== 'directory-locked') throw error;
    }
    show?.(() => 'waiting for another command that uses the backup');
    await setTimeout(LOCK_RETRY_MS, undefined, { signal });
  }
}

/**
 * Checks that the node still has this block. The backup is never rolled back along with its node, because it
 * may hold the only copy of the later blocks.
 */
function requireBlock(ledger: LedgerReader, { height, hash }: { height: number; hash: string }): void {
  const own = ledger.blockAt(height);
  if (own === undefined)
    throw new Error(`the node is at block ${ledger.height}, behind the backup at block ${height}`);
  if (hashOf(own.block) !== hash)
    throw new UsageError(
      'the backup has blocks that the network has abandoned. Move it away, and start a new one with --new',
    );
}

const hashOf = (block: Uint8Array): string => toHex(hashHeader(decodeBlock(block).header));

/** The height of the backup's ledger, or 0 if it is damaged. Its checksums are verified if they are due. */
async function verifiedHeight(
  ledger: LedgerReader,
  directory: string,
  {
    last,
    isDue,
    onDamage,
    onLostPages,
  }: {
    last: ContinuousManifest | undefined;
    isDue: boolean;
    onDamage: DamageListener;
    onLostPages: DamageListener | undefined;
  },
  work: ProgressContext,
): Promise<number> {
  let height = 0;
  const steps = function* (): Generator<string> {
    using resources = new DisposableStack();
    const head = resources.adopt(openLedgerStore(directory), (copy) => copy.close()).head();
    resources.dispose();
    if (head) requireBlock(ledger, { height: head.height, hash: hashOf(head.block) });
    height = head?.height ?? 0;
    if (height < (last?.height ?? 0))
      throw new DamageError({ part: 'chain', file: directory, place: `it ends at block ${height}` });
    if (isDue) yield* ledgerSteps(directory);
  };
  const damage = await runSteps(steps(), { signal: work.signal });
  if (damage) onDamage(damage);
  const pagesDamage = isDue && !damage && (await discardDamagedPages(directory, { signal: work.signal }));
  if (pagesDamage) onLostPages?.(pagesDamage);
  return damage ? 0 : height;
}

interface LedgerTarget {
  readonly directory: string;
  readonly store: BlockStore;
  /** See `isDueForDeletion`. */
  readonly keepsAttachments: boolean;
}

function copyDirectory(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true, mode: constants.COPYFILE_FICLONE });
}

/** The old ledger's history overwrites that of the new one, so the caller must add the node's history again. */
async function replaceLedger(
  from: string,
  { directory: to, store, keepsAttachments }: LedgerTarget,
  work: ProgressContext,
): Promise<void> {
  const staged = `${to}.part`;
  rmSync(staged, { recursive: true, force: true });
  await copyNodeLedger(join(from, DATABASE_FILE), join(staged, DATABASE_FILE), {
    signal: work.signal,
    onHeight: (height, last) => work.show?.(() => `ledger: block ${height} of ${last}`),
  });
  const damage = await runSteps(ledgerSteps(staged), work);
  if (damage) throw damagedSourceError(damage);
  const copy = openLedgerStore(staged);
  await listOrphanedBodies(copy, store, ERASED).finally(() => copy.close());
  await dropErased(store, staged, { keepsAttachments });
  mkdirSync(to, { recursive: true, mode: 0o700 });
  salvageRows(to, staged, [...HISTORY_NAMESPACES, ORPHANED_BODIES]);
  // Delete the write-ahead log of the damaged database, so that it is never replayed into the new one.
  rmSync(join(to, `${DATABASE_FILE}-wal`), { force: true });
  renameSync(join(staged, DATABASE_FILE), join(to, DATABASE_FILE));
  syncDirectoryNow(to);
  for (const name of readdirSync(to)) if (name !== DATABASE_FILE) rmSync(join(to, name));
  rmSync(staged, { recursive: true });
}

async function extendLedger(
  source: RowSource & { readonly ledger: LedgerReader },
  { directory: to, store, keepsAttachments }: LedgerTarget,
  { signal, show }: ProgressContext,
): Promise<void> {
  const { ledger } = source;
  const copy = openLedgerStore(to);
  try {
    for (const height of heightsAfter(copy.head()?.height ?? 0, ledger.height)) {
      const [found, changes] = [ledger.blockAt(height), ledger.stateRows.at(height)];
      if (found === undefined || changes === undefined) throw new Error(`the node lacks block ${height}`);
      const transactions = decodeBlock(found.block).transactions.map((wire) => hashTransaction(wire));
      copy.commit({ ...found, height, changes, transactions });
      show?.(() => `ledger: block ${height} of ${ledger.height}`);
      signal?.throwIfAborted();
    }
    for (const row of changedLocalRows(source, copy)) {
      const isErasure = row[0] === ERASED && row[2] !== null;
      copy.writeSoon(isErasure ? [row, [ERASING, row[1], NONE]] : [row]);
    }
    copy.write([]);
    await listOrphanedBodies(copy, store, ERASING);
    for (const [digest] of rowsOf(copy, ERASING)) {
      show?.(() => 'deleting erased records');
      signal?.throwIfAborted();
      if (isDueForDeletion(copy, digest, keepsAttachments)) await store.delete(linkOfDigest('raw', digest));
      copy.writeSoon([[ERASING, digest, null]]);
    }
    scrub(copy);
  } finally {
    copy.close();
  }
}

/** Copies the accounts if they have changed, and returns their stamp. */
async function copyAccounts(
  from: string,
  to: string,
  lastStamp: string,
  { signal }: ProgressContext,
): Promise<string> {
  if (!existsSync(from)) return lastStamp;
  const stamp = [from, `${from}-wal`]
    .map((file) => statSync(file, { throwIfNoEntry: false }))
    .map((stats) => `${stats?.size} ${stats?.mtimeMs}`)
    .join();
  if (stamp === lastStamp && existsSync(to)) return stamp;
  const staged = `${to}.part`;
  for (const file of [staged, `${staged}-journal`]) rmSync(file, { force: true });
  await copyNodeAccounts(from, staged);
  const damage = await findAccountsDamage(staged, { signal });
  if (damage) throw damagedSourceError(damage);
  renameSync(staged, to);
  syncDirectoryNow(dirname(to));
  return stamp;
}
