import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync, type SQLOutputValue, type StatementSync } from 'node:sqlite';
import { Chain } from './chain.ts';
import type { ChainEntry } from './chain-file.ts';
import { Checkpoints } from '../sqlite/checkpoints.ts';
import { asDatabaseDamage, DamageError, type DamageListener } from '../damage.ts';
import { StagedSnapshot } from './staged-snapshot.ts';
import {
  BLOCKS_PER_WRITE,
  COMPACTED_FILE,
  DATABASE_FILE,
  isMaintenanceHeight,
  migrate,
  migratePageSize,
  PAGE_BYTES,
} from './ledger-schema.ts';
import { PrivateRows } from './private-rows.ts';
import { verifyRow } from '../sqlite/row-checksum.ts';
import { removeCopy } from './row-copy.ts';
import { decodeRows, encodeRows, type PrivateRow } from './row-log.ts';
import { GroupSync } from '../files/group-sync.ts';
import { openStatePages, PAGES_FILE, type StatePages } from './state-pages.ts';
import { STATE_NAMESPACE, StateRows, type StateRow } from './state-rows.ts';
import { StorageError } from '../storage-error.ts';

const BUSY_TIMEOUT_MS = 5_000;
/** hash -> u32 height | u32 position, for `findTransaction`. These rows are also stored with each block. */
export const PLACES = 'transaction-places';

export type StoredBlock = Pick<ChainEntry, 'height' | 'block' | 'certificate'>;

export interface LedgerCommit extends StoredBlock {
  /** State rows that this block sets, or removes with null. */
  readonly changes: Iterable<StateRow>;
  /** Transaction hashes in block order, for `findTransaction`. */
  readonly transactions?: readonly Uint8Array[];
}

/**
 * The chain, the state and this node's private rows, in an SQLite database and a file of blocks beside it.
 * All methods except `synced` and `allSynced` are synchronous. Unless they say otherwise, their writes are
 * durable when they return (WAL journal, `synchronous=FULL`). No row reaches the disk before the blocks that
 * were committed before it.
 */
export interface LedgerStore {
  /** The highest block, or undefined on an empty chain. */
  head(): StoredBlock | undefined;
  /**
   * Stores the block, certificate, state rows and transaction index, atomically across a crash. They are
   * durable only once `synced` resolves, so that the sync need not block other work.
   * @throws StorageError `height-out-of-order` unless `height` is the head's plus one (1 on an empty chain);
   * `write-failed`
   */
  commit(commit: LedgerCommit): void;
  blockAt(height: number): { block: Uint8Array; certificate: Uint8Array } | undefined;
  /**
   * Stores backfilled blocks at or below the head. They become durable with the next `write`.
   * @throws StorageError `height-out-of-order` for a block above the head; `write-failed`
   */
  putBlocks(blocks: readonly Omit<LedgerCommit, 'changes'>[]): void;
  readonly stagedSnapshot: StagedSnapshot;
  /**
   * Replaces the state with the staged snapshot and makes `head` the head. Existing blocks and private rows stay. Atomic across
   * a crash, together with `older` and `rows`. Open pages are closed.
   * @throws StorageError `height-out-of-order` unless `head` is above the current head; `write-failed`
   */
  installSnapshot(head: StoredBlock, older: readonly StoredBlock[], rows: readonly PrivateRow[]): void;
  findTransaction(hash: Uint8Array): { height: number; index: number } | undefined;
  readonly stateRows: StateRows;
  /**
   * The state's pages, which are built from its rows. They are opened on first use and closed with the store.
   */
  pages(): StatePages;
  /** Writes a row that is private to this node, in a namespace such as 'evidence'. See also node/ledger/local-rows.ts. */
  put(namespace: string, key: Uint8Array, value: Uint8Array): void;
  get(namespace: string, key: Uint8Array): Uint8Array | undefined;
  delete(namespace: string, key: Uint8Array): void;
  /** Sets rows, or removes them with null, in one transaction and therefore with one fsync. */
  update(namespace: string, changes: Iterable<readonly [key: Uint8Array, value: Uint8Array | null]>): void;
  /** Like `update`, but across several namespaces. It is atomic across a crash. */
  write(rows: Iterable<PrivateRow>): void;
  /**
   * Like `write`, but without an fsync. The rows are readable at once, and reach the disk with the next
   * `write` or a few blocks later. Use it for data that can be derived from the chain again or need not be
   * durable.
   */
  writeSoon(rows: Iterable<PrivateRow>): void;
  /**
   * A counter that increases whenever deferred rows are written. Rows deferred under the same value reach the
   * disk atomically.
   */
  readonly timesWritten: number;
  /** Resolves when all earlier commits and writes are on disk. @throws StorageError `write-failed` */
  synced(): Promise<void>;
  /** Like `synced`, but also covers earlier calls to `writeSoon`. */
  allSynced(): Promise<void>;
  /** The rows of a namespace, in key order. */
  list(namespace: string): Iterable<[key: Uint8Array, value: Uint8Array]>;
  /** The first `limit` rows of a namespace whose keys begin with `prefix`, in key order, from the key `from` on if it is given. */
  range(
    namespace: string,
    prefix: Uint8Array,
    limit: number,
    from?: Uint8Array,
  ): [key: Uint8Array, value: Uint8Array][];
  /**
   * Removes deleted private rows from the disk too. Freed pages are overwritten (`secure_delete`), and both
   * the row log and the write-ahead log are emptied.
   * @returns false if much work remains or a reader, such as a backup, holds an older snapshot; the caller
   * should try again
   */
  scrub(): boolean;
  close(): void;
}

export interface LedgerStoreInit {
  /** Called when damage is found, before the call that found it throws. */
  readonly onDamage?: DamageListener;
  /** Limits that tests can lower. */
  readonly rowLogBytesMax?: number;
  readonly logBytesMax?: number;
}

class SqliteLedgerStore implements LedgerStore {
  readonly stateRows: StateRows;
  readonly stagedSnapshot: StagedSnapshot;
  readonly #directory: string;
  readonly #database: DatabaseSync;
  readonly #chain: Chain;
  readonly #rows: PrivateRows;
  readonly #log: GroupSync;
  readonly #checkpoints: Checkpoints;
  readonly #statements = new Map<string, StatementSync>();
  /** Whether the first release's `transactions` table has rows. Nothing is added to it any more. */
  readonly #hasFirstPlaces: boolean;
  readonly #onDamage: DamageListener | undefined;
  #pages: StatePages | undefined;
  #open = true;

  constructor(database: DatabaseSync, file: string, init: LedgerStoreInit) {
    this.#directory = dirname(file);
    this.#onDamage = init.onDamage;
    this.#database = database;
    this.#chain = new Chain(database, file);
    this.stateRows = new StateRows(database, this.#chain);
    this.stagedSnapshot = new StagedSnapshot(database, this.#directory, (change) => this.#unsynced(change));
    this.#rows = new PrivateRows(database, init.rowLogBytesMax);
    // Deferred rows are written once for all callers that share a sync. After `close`, none are left.
    this.#log = new GroupSync(`${file}-wal`, () => {
      if (this.#open) this.#unsynced();
    });
    this.#checkpoints = new Checkpoints(database, file, init.logBytesMax);
    this.#hasFirstPlaces = database.prepare('SELECT 1 FROM transactions LIMIT 1').get() !== undefined;
    this.#restorePlaces();
  }

  head(): StoredBlock | undefined {
    const head = this.#read(() => this.#chain.at(this.#chain.height));
    return head && { height: head.height, block: head.block, certificate: head.certificate };
  }

  commit(commit: LedgerCommit): void {
    this.#assertOpen();
    const expected = this.#chain.height + 1;
    if (commit.height !== expected) {
      throw new StorageError('height-out-of-order', { facts: { expected, height: commit.height } });
    }
    // Flush before appending, because rows must not reach the disk ahead of an unsynced block. A new ledger
    // flushes with every block, because its rows are needed to detect data loss.
    const isDue = expected <= BLOCKS_PER_WRITE || isMaintenanceHeight(expected);
    if (isDue || this.#chain.unwritten + 1 >= BLOCKS_PER_WRITE || this.#rows.isMoving) this.#unsynced();
    const places = placesOf(commit.height, commit.transactions ?? []);
    try {
      this.#chain.append(this.#entryOf(commit, places));
    } catch (cause) {
      throw new StorageError('write-failed', { cause });
    }
    this.writeSoon(places);
  }

  blockAt(height: number): { block: Uint8Array; certificate: Uint8Array } | undefined {
    const entry = this.#read(() => this.#chain.at(height));
    return entry && { block: entry.block, certificate: entry.certificate };
  }

  putBlocks(blocks: readonly Omit<LedgerCommit, 'changes'>[]): void {
    const above = blocks.find((block) => block.height > this.#chain.height);
    if (above) throw new StorageError('height-out-of-order', { facts: { height: above.height } });
    // No sync is needed, because blocks below the head can be fetched again.
    this.#unsynced(() => this.#chain.put(blocks));
    for (const { height, transactions = [] } of blocks) this.writeSoon(placesOf(height, transactions));
  }

  installSnapshot(head: StoredBlock, older: readonly StoredBlock[], rows: readonly PrivateRow[]): void {
    const { height } = head;
    if (height <= this.#chain.height) throw new StorageError('height-out-of-order', { facts: { height } });
    this.#write(() => {
      this.#rows.write([...rows]);
      this.#chain.put([...older, head]);
      this.stagedSnapshot.takeRows(height);
    });
    this.#chain.snapshotInstalled();
    this.#pages?.close();
    this.#pages = undefined;
    this.stagedSnapshot.takePages();
  }

  findTransaction(hash: Uint8Array): { height: number; index: number } | undefined {
    const place = this.get(PLACES, hash);
    if (place !== undefined) {
      const view = new DataView(place.buffer, place.byteOffset);
      return { height: view.getUint32(0), index: view.getUint32(4) };
    }
    if (!this.#hasFirstPlaces) return undefined;
    const row = this.#read(() =>
      verifyRow(
        this.#database,
        'transactions',
        this.#prepare('SELECT * FROM transactions WHERE hash = ?').get(hash),
      ),
    );
    return row === undefined
      ? undefined
      : { height: integer(row['height']), index: integer(row['position']) };
  }

  pages(): StatePages {
    this.#assertOpen();
    this.#pages ??= openStatePages(this.#directory, PAGES_FILE, { onDamage: this.#onDamage });
    return this.#pages;
  }

  put(namespace: string, key: Uint8Array, value: Uint8Array): void {
    this.update(namespace, [[key, value]]);
  }

  update(namespace: string, changes: Iterable<readonly [key: Uint8Array, value: Uint8Array | null]>): void {
    this.write([...changes].map(([key, value]) => [namespace, key, value] as const));
  }

  write(rows: Iterable<PrivateRow>): void {
    this.#write(() => this.#rows.write([...rows]));
  }

  writeSoon(rows: Iterable<PrivateRow>): void {
    this.#assertOpen();
    const isFlushDue = this.#rows.writeSoon([...rows]);
    if (isFlushDue) this.#unsynced();
  }

  get timesWritten(): number {
    return this.#rows.timesWritten;
  }

  async synced(): Promise<void> {
    this.#assertOpen();
    await this.#chain.synced();
  }

  async allSynced(): Promise<void> {
    // Sync the blocks first. Otherwise, writing the rows would block the process to sync them.
    await this.synced();
    await this.#log.sync();
  }

  get(namespace: string, key: Uint8Array): Uint8Array | undefined {
    return this.#read(() => this.#rows.get(namespace, key));
  }

  delete(namespace: string, key: Uint8Array): void {
    this.update(namespace, [[key, null]]);
  }

  *list(namespace: string): Generator<[Uint8Array, Uint8Array]> {
    yield* this.range(namespace, new Uint8Array(0), -1);
  }

  range(namespace: string, prefix: Uint8Array, limit: number, from = prefix): [Uint8Array, Uint8Array][] {
    return this.#read(() => this.#rows.range(namespace, prefix, limit, from));
  }

  scrub(): boolean {
    this.#assertOpen();
    let isSettled = false;
    this.#write(() => (isSettled = this.#rows.settle()));
    return isSettled && this.#checkpoints.empty();
  }

  close(): void {
    if (!this.#open) return;
    try {
      this.write([]);
    } catch {
      // Ignore a failed flush, because deferred rows are not guaranteed to be durable.
    }
    this.#open = false;
    this.#log.close();
    this.#chain.close();
    this.#checkpoints.close();
    this.#pages?.close();
    this.stagedSnapshot.close();
    this.#database.close();
  }

  #entryOf({ height, block, certificate, changes }: LedgerCommit, places: PrivateRow[]): ChainEntry {
    if (places.some(([, hash]) => this.findTransaction(hash))) throw new Error('a transaction of the chain');
    const rows = [...changes].map(([key, value]): PrivateRow => [STATE_NAMESPACE, key, value]);
    return { height, block, certificate, changes: encodeRows([...rows, ...places]) };
  }

  /**
   * Restores the transaction index of the newest blocks, which a crash may have lost, from the copy in each
   * block's entry.
   */
  #restorePlaces(): void {
    const { height, unwritten } = this.#chain;
    for (let at = Math.max(1, height - Math.max(unwritten, BLOCKS_PER_WRITE)); at <= height; at += 1) {
      const rows = decodeRows(this.#chain.at(at)?.changes ?? new Uint8Array(0));
      this.writeSoon(
        rows.filter(([namespace, hash]) => namespace === PLACES && this.get(PLACES, hash) === undefined),
      );
    }
  }

  #read<T>(read: () => T): T {
    this.#assertOpen();
    try {
      return read();
    } catch (error) {
      throw reported(error, this.#directory, this.#onDamage);
    }
  }

  /** Runs a transaction that is atomic across a crash, and durable when this returns. */
  #write(change: () => void): void {
    this.#assertOpen();
    let isCommitted = false;
    try {
      this.#chain.syncNow();
      this.#transact(() => {
        change();
        this.#chain.writePositions();
      });
      this.#chain.positionsWritten();
      isCommitted = true;
    } finally {
      this.#rows.ended(isCommitted);
    }
    this.#checkpoints.look();
  }

  /**
   * Commits without a sync. The write-ahead log is written in order, so a crash loses only its end. The deferred
   * rows are included, because a backup expects the rows of every block that has a position.
   */
  #unsynced(change?: () => void): void {
    this.#assertOpen();
    this.#database.exec('PRAGMA synchronous = NORMAL');
    try {
      this.#write(() => {
        this.#rows.write([]);
        change?.();
      });
    } finally {
      this.#database.exec('PRAGMA synchronous = FULL');
    }
  }

  #transact(change: () => void): void {
    this.#assertOpen();
    try {
      this.#database.exec('BEGIN IMMEDIATE');
      change();
      this.#database.exec('COMMIT');
    } catch (error) {
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
      throw new StorageError('write-failed', { cause: reported(error, this.#directory, this.#onDamage) });
    }
  }

  #prepare(sql: string): StatementSync {
    this.#assertOpen();
    const known = this.#statements.get(sql);
    if (known !== undefined) return known;
    const statement = this.#database.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }

  #assertOpen(): void {
    if (!this.#open) throw new StorageError('store-closed');
  }
}

const placesOf = (height: number, transactions: readonly Uint8Array[]): PrivateRow[] =>
  transactions.map((hash, position) => {
    const place = Buffer.allocUnsafe(8);
    place.writeUInt32BE(position, place.writeUInt32BE(height));
    return [PLACES, hash, place];
  });

/**
 * Opens or creates the ledger database in `directory`.
 * @throws StorageError `schema-unknown` | `read-failed`
 */
export function openLedgerStore(directory: string, init: LedgerStoreInit = {}): LedgerStore {
  mkdirSync(directory, { recursive: true });
  // An interrupted compaction cannot resume once the ledger is opened, and its copy would keep erased rows.
  removeCopy(join(directory, COMPACTED_FILE));
  // Set a busy timeout, because a backup or check briefly locks the database when it opens or closes it.
  const file = join(directory, DATABASE_FILE);
  using onFailure = new DisposableStack();
  try {
    const database = onFailure.use(new DatabaseSync(file, { timeout: BUSY_TIMEOUT_MS }));
    database.exec(`PRAGMA page_size = ${PAGE_BYTES}`);
    database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA trusted_schema = OFF;');
    // On macOS, a plain fsync leaves the data in the drive's cache. On other systems these pragmas have no
    // effect.
    database.exec('PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON');
    database.exec('PRAGMA secure_delete = ON');
    migratePageSize(database);
    migrate(database);
    const store = new SqliteLedgerStore(database, file, init);
    onFailure.move();
    return store;
  } catch (error) {
    const cause = reported(error, directory, init.onDamage);
    throw cause instanceof StorageError ? cause : new StorageError('read-failed', { cause });
  }
}

/** Notifies the listener if an error indicates damage, and returns the error to throw. */
function reported(cause: unknown, directory: string, onDamage: DamageListener | undefined): unknown {
  const error = asDatabaseDamage(cause, join(directory, DATABASE_FILE));
  if (error instanceof DamageError) onDamage?.(error.damage);
  return error;
}

function integer(value: SQLOutputValue | undefined): number {
  if (typeof value === 'number') return value;
  throw new StorageError('read-failed', { facts: { column: 'integer' } });
}
