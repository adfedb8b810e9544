import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { DatabaseSync, SQLOutputValue, StatementSync } from 'node:sqlite';
import { ChainFile, type ChainEntry } from './chain-file.ts';
import { DamageError } from '../damage.ts';
import { syncDirectoryNow } from '../files/durable-file.ts';
import { BLOCKS_PER_WRITE, migrate } from './ledger-schema.ts';
import { tableDamage, verifyRow, withChecksum, type CheckedTable, type Row } from '../sqlite/row-checksum.ts';
import { STEP_BYTES } from './row-copy.ts';
import { StorageError } from '../storage-error.ts';

/**
 * The blocks of a ledger. They are stored in a file beside the database, which records the positions of all
 * but the newest. A position is written only once its block is on disk, so a block that is not at its
 * position is damage, and never the result of a crash.
 *
 * Earlier releases and backups keep blocks in the tables `blocks` and `changes` instead. Blocks that were
 * fetched from other members without their changes are also in `blocks`: after a snapshot, the file continues
 * above the snapshot's height.
 */
export class Chain {
  readonly #database: DatabaseSync;
  readonly #directory: string;
  readonly #statements = new Map<string, StatementSync>();
  /** Created with the first block. */
  #file: ChainFile | undefined;
  #height: number;
  /** Positions that are not in the database yet, by height, in order. */
  #newest = new Map<number, number>();

  /** @throws StorageError `read-failed` if the file is missing, or damaged before the newest blocks */
  constructor(database: DatabaseSync, file: string, mode: 'write' | 'read' = 'write') {
    this.#database = database;
    this.#directory = dirname(file);
    this.#height = this.#highestRow();
    const name = this.#row('chain_file', '')?.['name'];
    const known = this.#row('positions', 'ORDER BY height DESC LIMIT 1');
    if (name === undefined && known !== undefined) throw tableDamage(database, 'chain_file', 'no row');
    if (name === undefined) return;
    const path = join(this.#directory, String(name));
    if (!existsSync(path)) throw new DamageError({ part: 'chain', file: path, place: 'missing' });
    this.#file = new ChainFile(path, mode === 'write' ? 'r+' : 'r');
    const from = known === undefined ? this.#height + 1 : Number(known['height']);
    this.#newest = this.#file.follow(Number(known?.['position'] ?? 0), from);
    if (known !== undefined && this.#newest.size === 0) {
      this.#file.close();
      throw this.#damaged(from, Number(known['position']));
    }
    const reached = from + this.#newest.size - 1;
    const hasSnapshot = this.#height > reached;
    if (hasSnapshot) this.#newest = this.#file.follow(this.#file.end, this.#height + 1);
    this.#height = hasSnapshot ? this.#height + this.#newest.size : reached;
    // Sync the blocks that were found, because they count as committed from now on.
    this.#file.syncNow();
  }

  /** The height of the newest block; 0 for an empty chain. */
  get height(): number {
    return this.#height;
  }

  /** Number of blocks whose positions are not in the database yet. */
  get unwritten(): number {
    return this.#newest.size;
  }

  at(height: number): ChainEntry | undefined {
    const position = this.#newest.get(height) ?? this.#positionOf(height);
    if (position !== undefined) return this.#read(height, position);
    const row = this.#row('blocks', 'WHERE height = ?', height);
    if (row === undefined) return undefined;
    const changes = this.#row('changes', 'WHERE height = ?', height)?.['rows'] ?? new Uint8Array(0);
    return {
      height,
      block: blobOf(row['block']),
      certificate: blobOf(row['certificate']),
      changes: blobOf(changes),
    };
  }

  /**
   * Whether `at` finds the block, for a pass over all heights in order. A block in the file is verified. One in the
   * tables is only looked up, so the caller must verify their rows.
   * @throws DamageError
   */
  has(height: number): boolean {
    const position = this.#newest.get(height) ?? this.#positionOf(height);
    if (position === undefined)
      return this.#prepare('SELECT 1 FROM blocks WHERE height = ?').get(height) !== undefined;
    if (this.#file?.has(position, height) !== true) throw this.#damaged(height, position);
    return true;
  }

  /** The blocks in the file above a height and above any installed snapshot, oldest first. */
  *inFile(after = 0): Generator<ChainEntry> {
    const { last } = this.#prepare('SELECT coalesce(max(height), 0) AS last FROM blocks').get() ?? {};
    for (let height = Math.max(after, Number(last)) + 1; height <= this.#height; height += 1) {
      const entry = this.at(height);
      if (entry === undefined) throw tableDamage(this.#database, 'positions', `row ${height}`);
      yield entry;
    }
  }

  /** The encoded changes of each block above `height` that changed anything. */
  *changesAfter(height: number): Generator<Pick<ChainEntry, 'height' | 'changes'>> {
    // The statement is not cached, because two iterations may run at once.
    const changes = this.#database.prepare('SELECT * FROM changes WHERE height > ? ORDER BY height');
    for (const row of changes.iterate(height))
      yield {
        height: Number(row['height']),
        changes: blobOf(verifyRow(this.#database, 'changes', row)['rows']),
      };
    for (const entry of this.inFile(height)) if (entry.changes.length > 0) yield entry;
  }

  /** Stores the fetched blocks that the file does not have. Call it within a transaction. */
  put(blocks: Iterable<Omit<ChainEntry, 'changes'>>): void {
    const insert = this.#prepare('INSERT OR REPLACE INTO blocks VALUES (?, ?, ?, ?)');
    for (const { height, block, certificate } of blocks) {
      if (!this.#newest.has(height) && this.#positionOf(height) === undefined)
        insert.run(...withChecksum(height, block, certificate));
    }
  }

  /** Makes the highest block in the tables the head, once the snapshot's transaction is committed. */
  snapshotInstalled(): void {
    this.#height = this.#highestRow();
  }

  /** Adds the next block, which is durable after `synced` or `syncNow`. */
  append(entry: ChainEntry): void {
    this.#file ??= this.#make();
    this.#newest.set(entry.height, this.#file.append(entry));
    this.#height = entry.height;
  }

  /** @throws StorageError `write-failed` */
  async synced(): Promise<void> {
    await this.#file?.synced();
  }

  /** @throws StorageError `write-failed` */
  syncNow(): void {
    this.#file?.syncNow();
  }

  /** Writes the pending positions. Call it within a transaction, after `syncNow`. */
  writePositions(): void {
    for (const [height, position] of this.#newest)
      this.#prepare('INSERT OR REPLACE INTO positions VALUES (?, ?, ?)').run(
        ...withChecksum(height, position),
      );
  }

  /** Call it once the transaction of `writePositions` has committed. */
  positionsWritten(): void {
    this.#newest.clear();
  }

  close(): void {
    this.#file?.close();
  }

  #highestRow(): number {
    return Number(this.#row('blocks', 'ORDER BY height DESC LIMIT 1')?.['height'] ?? 0);
  }

  #positionOf(height: number): number | undefined {
    const row = this.#row('positions', 'WHERE height = ?', height);
    return row === undefined ? undefined : Number(row['position']);
  }

  #read(height: number, position: number): ChainEntry {
    const entry = this.#file?.read(position, height);
    if (entry === undefined) throw this.#damaged(height, position);
    return entry;
  }

  #damaged(height: number, position: number): DamageError {
    const place = `block ${height}, at byte ${position}`;
    return new DamageError({ part: 'chain', file: this.#file?.path ?? this.#directory, place });
  }

  #row(table: CheckedTable, clause: string, ...values: number[]): Row | undefined {
    return verifyRow(this.#database, table, this.#prepare(`SELECT * FROM ${table} ${clause}`).get(...values));
  }

  /**
   * Creates the file before the database refers to it, so that a crash in between leaves only an unused file.
   */
  #make(): ChainFile {
    const name = `chain-${randomBytes(8).toString('hex')}.log`;
    const file = new ChainFile(join(this.#directory, name), 'wx+');
    syncDirectoryNow(this.#directory);
    this.#prepare('INSERT INTO chain_file VALUES (?, ?)').run(...withChecksum(name));
    return file;
  }

  #prepare(sql: string): StatementSync {
    const known = this.#statements.get(sql) ?? this.#database.prepare(sql);
    this.#statements.set(sql, known);
    return known;
  }
}

/**
 * Makes `copy`, a copy of the database `from` that nobody else has open, self-contained by importing the
 * blocks from the chain file. Each position is deleted when its block is imported, so an interrupted import
 * resumes. Yields each block's height with the last height.
 */
export function* importChainFile(
  copy: DatabaseSync,
  from: string,
  stepBytes = STEP_BYTES,
): Generator<[height: number, last: number]> {
  migrate(copy);
  if (copy.prepare('SELECT 1 FROM chain_file').get() === undefined) return;
  const highest = (table: string): number =>
    Number(copy.prepare(`SELECT max(height) AS height FROM ${table}`).get()?.['height']);
  const chain = new Chain(copy, from, 'read');
  try {
    const known = highest('positions');
    // The chain file may have grown since the rows were copied. Limit the import, because start-up can
    // restore the rows of only this many blocks.
    const last = Math.min(chain.height, Math.max(known, highest('blocks')) + BLOCKS_PER_WRITE - 1);
    const next = copy.prepare('SELECT min(height) AS height FROM positions');
    const [block, changes, gone] = [
      copy.prepare('INSERT INTO blocks VALUES (?, ?, ?, ?)'),
      copy.prepare('INSERT INTO changes VALUES (?, ?, ?)'),
      copy.prepare('DELETE FROM positions WHERE height = ?'),
    ] as const;
    copy.exec('BEGIN');
    for (let bytes = 0, reached = highest('blocks'); ;) {
      const height = Number(next.get()?.['height'] ?? reached + 1);
      if (height > last) break;
      const entry = chain.at(height);
      if (entry === undefined || height > reached + 1)
        throw tableDamage(copy, 'positions', `row ${Math.min(height, reached + 1)}`);
      block.run(...withChecksum(height, entry.block, entry.certificate));
      // An installed snapshot already contains the changes of the blocks before it.
      if (height > reached && entry.changes.length > 0) changes.run(...withChecksum(height, entry.changes));
      gone.run(height);
      reached = Math.max(reached, height);
      bytes += entry.block.length + entry.certificate.length + entry.changes.length;
      // Keep the newest position until the end, because it is the starting point for finding the blocks that
      // have no recorded position.
      if (bytes >= stepBytes && height < known) {
        copy.exec('COMMIT; BEGIN');
        bytes = 0;
      }
      yield [height, last];
    }
    copy.exec('DELETE FROM chain_file; COMMIT');
  } finally {
    chain.close();
  }
}

function blobOf(value: SQLOutputValue | undefined): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw new StorageError('read-failed', { facts: { column: 'blob' } });
}
