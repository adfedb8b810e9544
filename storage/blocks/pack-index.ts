import { Buffer } from 'node:buffer';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import { crc32 } from 'node:zlib';
import { isDatabaseUnreadable } from '../damage.ts';
import type { Range } from './pack-format.ts';
import { checksumOf, type Row } from '../sqlite/row-checksum.ts';

export const PACK_INDEX_FILE = 'index.sqlite';
/**
 * The index is saved when its unsaved changes reach these limits, which bound memory use and replay time
 * after a crash.
 */
const UNSAVED_BLOCKS = 4096;
const UNSAVED_BYTES = 16 * 1024 * 1024;
const PAGE_ROWS = 1024;
/** Pack id (6 bytes), offset (4), length (4) and codec (1). A CRC-32 of the key and these follows. */
const LOCATION_BYTES = 15;

/** ERROR, READONLY, CORRUPT, TOOBIG, CONSTRAINT and NOTADB (https://www.sqlite.org/rescode.html). */
const DAMAGE_CODES = new Set([1, 8, 11, 18, 19, 26]);
const [SQLITE_READONLY, SQLITE_CANTOPEN] = [8, 14];

/** Pages are small because keys are hashes, so each saved row dirties a separate page. */
const SCHEMA = `
  PRAGMA page_size = 1024;
  BEGIN;
  CREATE TABLE blocks (digest BLOB PRIMARY KEY, location BLOB NOT NULL) STRICT, WITHOUT ROWID;
  CREATE TABLE packs (name TEXT PRIMARY KEY, bytes INTEGER NOT NULL, checksum INTEGER NOT NULL) STRICT, WITHOUT ROWID;
  COMMIT;
`;

export interface Location extends Range {
  /** See `Pack.id`. */
  readonly pack: number;
  readonly codec: number;
}

/** Thrown when the index does not match its checksums or the packs. */
export class IndexDamage extends Error {}

const sqliteCode = (error: unknown): number =>
  error instanceof Error && 'errcode' in error ? Number(error.errcode) : 0;

export const isIndexDamage = (error: unknown): boolean =>
  error instanceof IndexDamage || DAMAGE_CODES.has(sqliteCode(error) & 0xff) || isDatabaseUnreadable(error);

/**
 * Whether an error means that SQLite needs write access to recover the database, as a reader finds after the
 * writer has crashed.
 */
export const needsWriteAccess = (error: unknown): boolean =>
  [SQLITE_READONLY, SQLITE_CANTOPEN].includes(sqliteCode(error) & 0xff);

/**
 * Maps each block to its location in a pack. Changes are buffered in memory and saved in bulk, with the
 * length of each pack that they cover. Writes do not wait for a save: after a crash, the packs are replayed
 * from those lengths.
 */
export class PackIndex {
  readonly #database: DatabaseSync;
  readonly #select: StatementSync;
  readonly #isReadOnly: boolean;
  /** Undefined marks a removal. */
  readonly #blocks = new Map<string, Location | undefined>();
  readonly #packs = new Map<string, number | undefined>();
  #unsavedBytes = 0;

  /** @param file the empty string for a temporary index */
  constructor(file: string, mode: 'live' | 'archive' | 'read') {
    this.#isReadOnly = mode === 'read';
    if (file !== '' && !this.#isReadOnly && !existsSync(file)) {
      PackIndex.remove(file);
      writeFileSync(file, '', { mode: 0o600 });
    }
    using onFailure = new DisposableStack();
    const database = onFailure.use(new DatabaseSync(file, { readOnly: this.#isReadOnly, timeout: 10_000 }));
    if (database.prepare('SELECT 1 FROM sqlite_schema').get() === undefined) database.exec(SCHEMA);
    // Without a write-ahead log, only EXTRA keeps a power cut from undoing the last commit.
    database.exec('PRAGMA cache_size = -16384; PRAGMA cell_size_check = ON; PRAGMA synchronous = EXTRA');
    if (mode === 'live') database.exec('PRAGMA journal_mode = WAL; PRAGMA journal_size_limit = 8388608');
    this.#select = database.prepare('SELECT location FROM blocks WHERE digest = unhex(?)');
    this.#database = database;
    onFailure.move();
  }

  static remove(file: string): void {
    for (const suffix of ['', '-wal', '-shm', '-journal']) rmSync(file + suffix, { force: true });
  }

  get(key: string): Location | undefined {
    if (this.#blocks.has(key)) return this.#blocks.get(key);
    const row = this.#select.get(key);
    return row && decodeLocation(key, row);
  }

  set(key: string, location: Location | undefined): void {
    this.#blocks.set(key, location);
    this.#unsavedBytes += location?.length ?? 0;
  }

  /** Returns the next page of keys in order, which may include removed keys. Empty after the last page. */
  keysAfter(after: string): string[] {
    const saved = this.#database
      .prepare(
        'SELECT lower(hex(digest)) AS key, location FROM blocks WHERE digest > unhex(?) ORDER BY digest LIMIT ?',
      )
      .all(after, PAGE_ROWS)
      .map((row) => {
        const key = String(row['key']);
        decodeLocation(key, row);
        if (key <= after) throw new IndexDamage('order of the rows');
        return key;
      });
    const last = saved[PAGE_ROWS - 1];
    const unsaved = [...this.#blocks.keys()].filter(
      (key) => key > after && (last === undefined || key < last),
    );
    return [...new Set([...saved, ...unsaved])].toSorted();
  }

  /** The length of each pack that the saved rows cover, by name. */
  savedLengths(): Map<string, number> {
    const select = this.#database.prepare(
      'SELECT name, CAST(bytes AS REAL) AS bytes, CAST(checksum AS REAL) AS sum FROM packs',
    );
    return new Map(
      select.all().map(({ name, bytes, sum }) => {
        if (sum !== checksumOf(name, bytes)) throw new IndexDamage('the row of a pack');
        return [String(name), Number(bytes)];
      }),
    );
  }

  setLength(name: string, bytes: number | undefined): void {
    this.#packs.set(name, bytes);
  }

  get isSaveDue(): boolean {
    return this.#blocks.size >= UNSAVED_BLOCKS || this.#unsavedBytes >= UNSAVED_BYTES;
  }

  /** Saves the buffered changes. They stay in memory if this fails, or if the index is read-only. */
  save(): void {
    if (this.#isReadOnly || this.#blocks.size + this.#packs.size === 0) return;
    const database = this.#database;
    const put = database.prepare('REPLACE INTO blocks VALUES (unhex(?), ?)');
    const remove = database.prepare('DELETE FROM blocks WHERE digest = unhex(?)');
    database.exec('BEGIN IMMEDIATE');
    try {
      for (const key of [...this.#blocks.keys()].toSorted()) {
        const location = this.#blocks.get(key);
        if (location === undefined) remove.run(key);
        else put.run(key, encodeLocation(key, location));
      }
      for (const [name, bytes] of this.#packs) {
        if (bytes === undefined) database.prepare('DELETE FROM packs WHERE name = ?').run(name);
        else
          database.prepare('REPLACE INTO packs VALUES (?, ?, ?)').run(name, bytes, checksumOf(name, bytes));
      }
      database.exec('COMMIT');
    } finally {
      if (database.isTransaction) database.exec('ROLLBACK');
    }
    this.#blocks.clear();
    this.#packs.clear();
    this.#unsavedBytes = 0;
  }

  /** Discards unsaved changes. */
  close(): void {
    try {
      // Leave WAL mode, so that the index can later be read from a read-only disk.
      if (!this.#isReadOnly) this.#database.exec('PRAGMA busy_timeout = 0; PRAGMA journal_mode = DELETE');
    } catch {
      // Ignore the error: a backup is reading the index, or it is damaged.
    }
    this.#database.close();
  }
}

const checksum = (key: string, value: Buffer): number => crc32(value.subarray(0, LOCATION_BYTES), crc32(key));

function encodeLocation(key: string, { pack, offset, length, codec }: Location): Buffer {
  const value = Buffer.allocUnsafe(LOCATION_BYTES + 4);
  value.writeUIntBE(pack, 0, 6);
  value.writeUInt32BE(offset, 6);
  value.writeUInt32BE(length, 10);
  value.writeUInt8(codec, 14);
  value.writeUInt32BE(checksum(key, value), LOCATION_BYTES);
  return value;
}

function decodeLocation(key: string, { location }: Row): Location {
  const value = location instanceof Uint8Array ? Buffer.from(location) : undefined;
  if (value?.length !== LOCATION_BYTES + 4 || value.readUInt32BE(LOCATION_BYTES) !== checksum(key, value))
    throw new IndexDamage('the row of a block');
  return {
    pack: value.readUIntBE(0, 6),
    offset: value.readUInt32BE(6),
    length: value.readUInt32BE(10),
    codec: value.readUInt8(14),
  };
}
