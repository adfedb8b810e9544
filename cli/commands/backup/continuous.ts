/**
 * A continuous backup is laid out like a data directory and updated in place. Each update writes records before the ledger
 * blocks that name them, and the manifest last, so the backup can be restored after a crash at any moment.
 */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { compareBytes, concatBytes, equalBytes, linkOfDigest } from '#crypto';
import { decodeBlock } from '#consensus';
import { hashTransaction, type Genesis } from '#consensus/ledger';
import { dataLayout } from '#node/config';
import { LOCAL_NAMESPACES } from '#node/ledger/local-rows.ts';
import { readBackfillProgress } from '#node/sync/backfill.ts';
import {
  copyDatabase,
  copyLedger,
  DATABASE_FILE,
  lockDirectory,
  openBlockstore,
  openLedgerReader,
  openLedgerStore,
  syncDirectoryNow,
  type BlockStore,
  type LedgerReader,
  type LedgerStore,
  type PrivateRow,
  type PackBucket,
} from '#storage';
import { UsageError } from '../../command.ts';
import type { ProgressContext } from '../../terminal/progress.ts';
import {
  hasManifest,
  isContinuous,
  manifestHead,
  readBackupManifest,
  writeBackupManifest,
  type ContinuousManifest,
} from './manifest.ts';
import { collectRecords, dropErased, heightsAfter, localFirst, type BlockSupplier } from './records.ts';

/** Marks the directory as ours before it has a manifest, and holds its lock. */
export const LOCK_DIRECTORY = 'continuous';
/** digest -> nothing: erased, and perhaps not yet deleted from the backup. */
const ERASING = 'backup-erasing';
const NONE = new Uint8Array(0);
const ROWS_AT_ONCE = 256;

export interface ContinuousBackupInit {
  readonly dataDir: string;
  /** Must exist, and be empty before the first update. */
  readonly directory: string;
  readonly name: string;
  readonly genesis: Genesis;
  readonly nowMs: number;
  /** For blocks that the node does not hold. */
  readonly supply?: BlockSupplier;
  readonly remote?: PackBucket | undefined;
}

/** Brings the backup up to the node's newest block. @throws UsageError if trying again cannot help */
export async function updateContinuousBackup(
  init: ContinuousBackupInit,
  work: ProgressContext = {},
): Promise<ContinuousManifest> {
  const [from, to] = [dataLayout(init.dataDir), dataLayout(init.directory)];
  using lock = new DisposableStack();
  lock.defer(lockTarget(init.directory));
  if (!existsSync(join(from.ledger, DATABASE_FILE))) throw new Error('the node has no ledger yet');
  using ledger = openLedgerReader(from.ledger);
  if (ledger.height === 0 || readBackfillProgress(ledger) !== undefined)
    throw new Error('the node is still fetching its ledger');
  const head = manifestHead(init, ledger.blockAt(ledger.height)?.block);
  const last = hasManifest(init.directory) ? readBackupManifest(init.directory) : undefined;
  if (last && !(isContinuous(last) && last.name === head.name && last.chainId === head.chainId))
    throw new UsageError(`${init.directory} holds the backup of another node`);
  const copiedHeight = last ? commonHeight(ledger, to.ledger) : 0;

  await using local = await openBlockstore(from.blocks, { mode: 'read', remote: init.remote });
  await using store = await openBlockstore(to.blocks, { mode: 'archive' });
  const heights = heightsAfter(last?.height ?? 0, ledger.height, last?.gaps);
  const coverage = await collectRecords(
    { ledger, store, supply: localFirst(local, init.supply) },
    heights,
    work,
  );
  // A node that has installed a snapshot lacks the state changes of the blocks that it skipped.
  if (copiedHeight === 0 || copiedHeight < ledger.stateRows.baseHeight)
    await replaceLedger(from.ledger, to.ledger, store, work);
  else await extendLedger(ledger, to.ledger, store, work);
  await store.compact({ signal: work.signal });
  const accountsStamp = await copyAccounts(from.accounts, to.accounts, last?.accountsStamp ?? '');

  const manifest = { ...head, version: 2, createdAtMs: init.nowMs, ...coverage, accountsStamp } as const;
  writeBackupManifest(init.directory, manifest);
  return manifest;
}

function lockTarget(directory: string): () => void {
  const entries = readdirSync(directory).filter((name) => name !== 'lost+found');
  if (entries.length > 0 && !entries.includes(LOCK_DIRECTORY))
    throw new UsageError(`${directory} is not empty, and holds no continuous backup`);
  return lockDirectory(join(directory, LOCK_DIRECTORY));
}

/** The height of the backup's ledger. A backup never follows its node backwards: it may be the only copy of its blocks. */
function commonHeight(ledger: LedgerReader, directory: string): number {
  const copy = openLedgerStore(directory);
  try {
    const head = copy.head();
    if (head === undefined) return 0;
    const own = ledger.blockAt(head.height);
    if (own === undefined)
      throw new Error(`the node is at block ${ledger.height}, behind the backup at block ${head.height}`);
    if (!equalBytes(own.block, head.block))
      throw new UsageError(
        'the backup has blocks that the network has given up. Keep it, and use a new directory',
      );
    return head.height;
  } finally {
    copy.close();
  }
}

async function replaceLedger(
  from: string,
  to: string,
  store: BlockStore,
  { signal, show }: ProgressContext,
): Promise<void> {
  const staged = `${to}.part`;
  rmSync(staged, { recursive: true, force: true });
  await copyLedger(join(from, DATABASE_FILE), join(staged, DATABASE_FILE), {
    signal,
    onHeight: (height, last) => show?.(() => `ledger: block ${height} of ${last}`),
  });
  await dropErased(store, staged);
  mkdirSync(to, { recursive: true, mode: 0o700 });
  renameSync(join(staged, DATABASE_FILE), join(to, DATABASE_FILE));
  syncDirectoryNow(to);
  for (const name of readdirSync(to)) if (name !== DATABASE_FILE) rmSync(join(to, name));
  rmSync(staged, { recursive: true });
}

async function extendLedger(
  ledger: LedgerReader,
  to: string,
  store: BlockStore,
  { signal, show }: ProgressContext,
): Promise<void> {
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
    for (const namespace of LOCAL_NAMESPACES) {
      for (const row of changedRows(ledger, copy, namespace)) {
        const isErasure = namespace === 'erased-blocks' && row[2] !== null;
        copy.writeSoon(isErasure ? [row, [ERASING, row[1], NONE]] : [row]);
      }
    }
    copy.write([]);
    for (const [digest] of rowsOf(copy, ERASING)) {
      show?.(() => 'deleting erased records');
      signal?.throwIfAborted();
      await store.delete(linkOfDigest('raw', digest));
      copy.writeSoon([[ERASING, digest, null]]);
    }
    copy.scrub();
  } finally {
    copy.close();
  }
}

type Rows = Pick<LedgerStore, 'range'>;

/** The writes that make a namespace of `copy` equal to that of `source`. */
function* changedRows(source: Rows, copy: Rows, namespace: string): Generator<PrivateRow> {
  const copied = rowsOf(copy, namespace);
  let old = copied.next();
  for (const [key, value] of rowsOf(source, namespace)) {
    for (; !old.done && compareBytes(old.value[0], key) < 0; old = copied.next())
      yield [namespace, old.value[0], null];
    const before = !old.done && equalBytes(old.value[0], key) ? old.value[1] : undefined;
    if (before !== undefined) old = copied.next();
    if (before === undefined || !equalBytes(before, value)) yield [namespace, key, value];
  }
  for (; !old.done; old = copied.next()) yield [namespace, old.value[0], null];
}

function* rowsOf(rows: Rows, namespace: string): Generator<[key: Uint8Array, value: Uint8Array]> {
  for (let from: Uint8Array | undefined = NONE; from !== undefined;) {
    const page = rows.range(namespace, NONE, ROWS_AT_ONCE, from);
    yield* page;
    const last = page.at(-1)?.[0];
    from = last && concatBytes(last, Uint8Array.of(0));
  }
}

/** Copies the accounts if they have changed, and returns their stamp. */
async function copyAccounts(from: string, to: string, lastStamp: string): Promise<string> {
  if (!existsSync(from)) return lastStamp;
  const stamp = [from, `${from}-wal`]
    .map((file) => statSync(file, { throwIfNoEntry: false }))
    .map((stats) => `${stats?.size} ${stats?.mtimeMs}`)
    .join();
  if (stamp === lastStamp && existsSync(to)) return stamp;
  const staged = `${to}.part`;
  for (const file of [staged, `${staged}-journal`]) rmSync(file, { force: true });
  await copyDatabase(from, staged);
  renameSync(staged, to);
  syncDirectoryNow(dirname(to));
  return stamp;
}
