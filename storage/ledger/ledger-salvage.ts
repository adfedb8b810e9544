/** Copies the intact part of a ledger, for a restore or repair that cannot use all of it. */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { readLedgerHead } from './backup.ts';
import { ChainFile, findChainFile, sizeOf, type ChainEntry } from './chain-file.ts';
import { DamageError } from '../damage.ts';
import { syncDirectoryNow } from '../files/durable-file.ts';
import { openDamagedDatabase, replayIntactRows, tryGet, tryScan } from './intact-rows.ts';
import { copyLocalRows, createEmptyDatabase, type RebuildOptions } from './ledger-rebuild.ts';
import { DATABASE_FILE } from './ledger-schema.ts';
import type { StoredBlock } from './ledger-store.ts';
import { PrivateRows } from './private-rows.ts';
import { isRowIntact, verifyRow, withChecksum, type CheckedTable, type Row } from '../sqlite/row-checksum.ts';

const NONE = new Uint8Array(0);

interface SalvageOptions extends RebuildOptions {
  /** Called for each readable block, oldest first. Returning false ends the chain before that block. */
  readonly accepts: (entry: ChainEntry) => boolean;
}

/**
 * Writes a new ledger to the empty directory `to`, with the longest run of intact blocks and no derived rows. It yields each
 * height that it has copied, and returns the last one, or 0 if no state can be rebuilt. The ledger must have checksums.
 */
export function* salvageLedger(from: string, to: string, options: SalvageOptions): Generator<number, number> {
  mkdirSync(to, { recursive: true, mode: 0o700 });
  const [file, chainFile] = [join(from, DATABASE_FILE), findChainFile(from)];
  using resources = new DisposableStack();
  const old = resources.use(openDamagedDatabase(existsSync(file) ? file : ':memory:'));
  const chain = chainFile && resources.adopt(new ChainFile(chainFile, 'r'), (it) => it.close());
  const fresh = resources.use(createEmptyDatabase(join(to, DATABASE_FILE)));
  fresh.exec('BEGIN');
  const { base, lostBase } = copyBaseState(old, fresh);
  const changesEnd = endOfIntactChanges(old);
  const [blocks, changes] = [
    fresh.prepare('INSERT INTO blocks VALUES (?, ?, ?, ?)'),
    fresh.prepare('INSERT INTO changes VALUES (?, ?, ?)'),
  ];
  let [reached, position] = [0, 0];
  for (let height = 1; ; height += 1) {
    const at = Number(intactRow(old, 'positions', height)?.['position'] ?? position);
    const filed = chain ? entryInFile(chain, at, height) : undefined;
    if (filed) position = at + sizeOf(filed);
    const entry = filed ?? (height <= Math.max(base, changesEnd) ? entryInTables(old, height) : undefined);
    if (entry === undefined || !options.accepts(entry)) {
      // The state does not depend on the blocks below its base, which the node fetches again.
      if (height < base) continue;
      break;
    }
    // The blocks that a snapshot skipped are stored without their changes.
    if (!filed && height <= lostBase && entry.changes.length === 0) break;
    blocks.run(...withChecksum(height, entry.block, entry.certificate));
    if (height > base && entry.changes.length > 0) changes.run(...withChecksum(height, entry.changes));
    yield (reached = height);
  }
  if (reached < base) {
    fresh.exec('ROLLBACK; BEGIN');
    reached = 0;
  }
  copyLocalRows(old, fresh, options.keep, options.rowsAt(reached));
  fresh.exec('COMMIT');
  syncDirectoryNow(to);
  return reached;
}

/** Writes the intact private rows of some namespaces over those of another ledger. Both ledgers must be closed. */
export function salvageRows(from: string, to: string, keep: readonly string[]): void {
  using old = openDamagedDatabase(join(from, DATABASE_FILE));
  using target = new DatabaseSync(join(to, DATABASE_FILE));
  target.exec('PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; PRAGMA secure_delete = ON; BEGIN');
  const rows = new PrivateRows(target);
  replayIntactRows(old, keep, (row) => rows.write([row]));
  target.exec('COMMIT');
}

/**
 * The newest readable block of a closed ledger, which may be damaged or from an earlier release.
 * @returns `none` if it has no blocks, and `unknown` if it may have some that cannot be read now
 */
export function findLastBlock(directory: string): StoredBlock | 'none' | 'unknown' {
  let filed: StoredBlock | undefined;
  try {
    const [file, chainFile] = [join(directory, DATABASE_FILE), findChainFile(directory)];
    if (chainFile !== undefined) {
      using resources = new DisposableStack();
      filed = resources.adopt(new ChainFile(chainFile, 'r'), (it) => it.close()).findLast();
      if (filed === undefined) return 'unknown';
    }
    const row = existsSync(file) ? readLedgerHead(file) : undefined;
    return row && row.height > (filed?.height ?? 0) ? row : (filed ?? 'none');
  } catch {
    // The chain file is enough, because every block that the node committed itself is appended to it.
    return filed ?? 'unknown';
  }
}

/**
 * Copies the state from which the chain's changes start; see `StateRows.baseHeight`. Returns its height as
 * `base`, or as `lostBase` if it is damaged.
 */
function copyBaseState(old: DatabaseSync, fresh: DatabaseSync): { base: number; lostBase: number } {
  const insert = fresh.prepare('INSERT OR REPLACE INTO state VALUES (?, ?, ?)');
  let rows = 0;
  const isIntact = tryScan(old, 'state', (row) => {
    insert.run(...Object.values(verifyRow(old, 'state', row)));
    rows += 1;
  });
  if (isIntact && rows === 0) return { base: 0, lostBase: 0 };
  const stored = tryGet(old, 'SELECT * FROM base');
  const row = stored && isRowIntact('base', stored) ? stored : tryGet(old, HEIGHT_BEFORE_CHANGES);
  const base = Number(row?.['height'] ?? 0);
  if (isIntact && base > 0) {
    fresh.prepare('INSERT INTO base VALUES (?, ?)').run(...withChecksum(base));
    return { base, lostBase: 0 };
  }
  // Try without the base state, since the changes of the first blocks may all be present.
  fresh.exec('DELETE FROM state');
  return { base: 0, lostBase: isIntact ? Infinity : base };
}

const HEIGHT_BEFORE_CHANGES =
  'SELECT coalesce((SELECT min(height) - 1 FROM changes), (SELECT max(height) FROM blocks)) AS height';

/**
 * The last height whose changes can be trusted. A block that changed nothing has no row, so the heights after
 * the last intact row cannot be told apart from damaged ones.
 */
function endOfIntactChanges(old: DatabaseSync): number {
  let last = 0;
  const isIntact = tryScan(
    old,
    'changes',
    (row) => (last = Number(verifyRow(old, 'changes', row)['height'])),
  );
  return isIntact ? Infinity : last;
}

function entryInFile(chain: ChainFile, at: number, height: number): ChainEntry | undefined {
  try {
    return chain.read(at, height);
  } catch (error) {
    if (error instanceof DamageError) return undefined;
    throw error;
  }
}

function entryInTables(old: DatabaseSync, height: number): ChainEntry | undefined {
  const { block, certificate } = intactRow(old, 'blocks', height) ?? {};
  const changes = intactRow(old, 'changes', height)?.['rows'] ?? NONE;
  if (block instanceof Uint8Array && certificate instanceof Uint8Array && changes instanceof Uint8Array)
    return { height, block, certificate, changes };
  return undefined;
}

function intactRow(old: DatabaseSync, table: CheckedTable, height: number): Row | undefined {
  const row = tryGet(old, `SELECT * FROM ${table} WHERE height = ?`, height);
  return row && isRowIntact(table, row) ? row : undefined;
}
