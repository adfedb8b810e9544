import { existsSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { decodeBlock } from '#consensus';
import type { LedgerState } from '#consensus/ledger';
import { equalBytes } from '#crypto';
import { createTimeSlicer, systemClock } from '#node/runtime/clock.ts';
import { StateStore } from '#node/ledger/state-store.ts';
import {
  compactDatabase,
  COMPACTED_FILE,
  DATABASE_FILE,
  openLedgerStore,
  openStatePages,
  PAGES_FILE,
  StorageError,
  syncDirectoryNow,
  type LedgerStore,
  type StateRow,
} from '#storage';
import { formatProgressLine, type ProgressContext } from '../terminal/progress.ts';

const COMPACTED_PAGES = /^compacted-\d+\.pages$/;
/**
 * The bytes of state written per step. The rows arrive in order, so larger steps are no faster, and each step
 * uses ten times its size in memory.
 */
const STATE_STEP_BYTES = 2 * 1024 * 1024;

/** The size of one part of the ledger, in bytes. */
export interface CompactionResult {
  readonly part: 'state' | 'database' | 'records';
  readonly before: number;
  readonly after: number;
}

const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;

/** The sizes of the files that are rewritten. */
export const ledgerSizes = (directory: string): Record<'state' | 'database', number> => ({
  state: sizeOf(join(directory, PAGES_FILE)),
  database: sizeOf(join(directory, DATABASE_FILE)) + sizeOf(join(directory, `${DATABASE_FILE}-wal`)),
});

/** The size of the partial copies left by an interrupted run. */
export const partialCopyBytes = (directory: string): number =>
  readdirSync(directory)
    .filter((name) => name === COMPACTED_FILE || COMPACTED_PAGES.test(name))
    .reduce((sum, name) => sum + sizeOf(join(directory, name)), 0);

/**
 * Reclaims unused space in a ledger whose data directory the caller has locked. Each file is rewritten beside
 * the original and replaces it when complete, so an interruption loses nothing and the next run resumes.
 *
 * @param stepBytes bytes made durable per step
 * @throws StorageError
 */
export async function compactLedger(
  directory: string,
  work: ProgressContext = {},
  stepBytes?: number,
): Promise<CompactionResult[]> {
  const before = ledgerSizes(directory);
  // Skip the pages if a partial copy of the database exists. The database is compacted last, so the pages are
  // done, and opening the ledger would discard that copy.
  if (!existsSync(join(directory, COMPACTED_FILE))) await compactPages(directory, work, stepBytes);
  const pause = createTimeSlicer(systemClock);
  for (const { bytes, total } of compactDatabase(directory, stepBytes)) {
    work.show?.(() => formatProgressLine(bytes, total, 'database'));
    await pause();
    work.signal?.throwIfAborted();
  }
  const after = ledgerSizes(directory);
  return (['state', 'database'] as const).map((part) => ({ part, before: before[part], after: after[part] }));
}

/** Rebuilds the page file from the current keys. The old file never shrinks from the state's peak size. */
async function compactPages(directory: string, work: ProgressContext, stepBytes?: number): Promise<void> {
  const store = openLedgerStore(directory);
  const name = `compacted-${store.head()?.height ?? 0}.pages`;
  const [copy, file] = [join(directory, name), join(directory, PAGES_FILE)];
  try {
    for (const other of readdirSync(directory))
      if (COMPACTED_PAGES.test(other) && other !== name) rmSync(join(directory, other));
    await copyState(store, { directory, name, stepBytes }, work);
  } catch (error) {
    if (work.signal?.aborted !== true) rmSync(copy, { force: true });
    throw error;
  } finally {
    store.close();
  }
  if (existsSync(copy) && sizeOf(copy) < sizeOf(file)) renameSync(copy, file);
  else rmSync(copy, { force: true });
  syncDirectoryNow(directory);
}

async function copyState(
  store: LedgerStore,
  { directory, name, stepBytes }: { directory: string; name: string; stepBytes: number | undefined },
  { signal, show }: ProgressContext,
): Promise<void> {
  const head = store.head();
  if (head === undefined) return;
  const { stateRoot } = decodeBlock(head.block).header;
  const limits = { heldBytesMax: 0, sortedBytesMax: stepBytes ?? STATE_STEP_BYTES };
  show?.(() => 'state: reading the newest blocks');
  const state = new StateStore({ store, limits: { heldBytesMax: 0 } }).open(stateRoot);
  const pages = openStatePages(directory, name);
  try {
    const rebuilt = new StateStore({ store, pages, limits });
    const pause = createTimeSlicer(systemClock);
    for (const _ of rebuilt.storeRows(entriesAfter(state, rebuilt.stored.lastKey()), head.height)) {
      // Keys are hashes, so the first bytes of the last key indicate the progress.
      const share = Buffer.from(rebuilt.stored.lastKey() ?? [0, 0]).readUInt16BE() / 0x1_0000;
      const bytes = sizeOf(join(directory, name));
      show?.(() => formatProgressLine(bytes, share === 0 ? undefined : bytes / share, 'state'));
      await pause();
      signal?.throwIfAborted();
    }
    if (!equalBytes(rebuilt.stored.root, stateRoot))
      throw new StorageError('read-failed', { facts: { height: head.height } });
  } finally {
    pages.close();
  }
}

function* entriesAfter(state: LedgerState, last: Uint8Array | undefined): Generator<StateRow> {
  for (const row of state.entries()) if (last === undefined || Buffer.compare(row[0], last) > 0) yield row;
}
