/** The inbox's SQLite file and its keys. Content is encrypted, and lookup columns hold keyed hashes. */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { CryptoError, draftKeys, draftSlot, toHex, type DraftKeys, type PersonKeys } from '#crypto';
import { sealFile, unsealFile } from '#servers/fhir';
import { SqliteFile } from '../sqlite-file.ts';

const SECRET_NAME = 'hl7 inbox';
/** Each table has a page of its own, so one damaged page does not take the key to every message. */
const SECRET_TABLES = ['secret', 'spare_secret'];

const SCHEMA = `
  PRAGMA secure_delete = ON;
  PRAGMA temp_store = MEMORY;
  CREATE TABLE IF NOT EXISTS secret (id INTEGER PRIMARY KEY, box BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS spare_secret (id INTEGER PRIMARY KEY, box BLOB NOT NULL) STRICT;
`;

export class InboxFile extends SqliteFile {
  readonly #keys: DraftKeys;
  readonly #sealedSecret: Uint8Array;
  /** Whether the write-ahead log may hold deleted content, as it can after a crash. */
  #hasDeleted = true;

  /** @throws CryptoError if the file is another account's, and SQLite's error if another process has it open */
  constructor(directory: string, person: PersonKeys) {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    super(join(directory, 'inbox.sqlite'), SCHEMA);
    try {
      this.repairWhenDamaged(() => undefined);
      // The inbox has its own secret, so replacing the account's keys requires resealing only that secret.
      const candidates = [person, ...(person.former ?? [])].map(({ root, id }) => draftKeys(root, id));
      const [row] = SECRET_TABLES.flatMap((table) =>
        this.all<{ box: Uint8Array }>(`SELECT box FROM ${table}`),
      );
      const secret = row === undefined ? randomBytes(32) : unsealFile(candidates, SECRET_NAME, row.box);
      this.#sealedSecret = sealFile(draftKeys(person.root, person.id), SECRET_NAME, secret);
      this.saveSecret();
      this.#keys = draftKeys(secret, person.id);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  saveSecret(): void {
    for (const table of SECRET_TABLES)
      this.run(`INSERT OR REPLACE INTO ${table} VALUES (1, ?)`, this.#sealedSecret);
  }

  /** Runs `work` in a new transaction, or in the current one if there is one. */
  override transaction<T>(work: () => T): T {
    return this.isTransaction ? work() : super.transaction(work);
  }

  /** Runs a transaction without fsync, for work that is simply repeated if a power cut undoes it. */
  unsynced<T>(work: () => T): T {
    if (this.isTransaction) return work();
    this.exec('PRAGMA synchronous = NORMAL');
    try {
      return this.transaction(work);
    } finally {
      this.exec('PRAGMA synchronous = FULL');
    }
  }

  /** Runs a statement that deletes personal data. See `scrub`. */
  erase(...statement: Parameters<SqliteFile['run']>): void {
    if (this.run(...statement).changes > 0) this.#hasDeleted = true;
  }

  /** Truncates the write-ahead log, so that deleted content does not remain in it. */
  scrub(): void {
    if (!this.#hasDeleted) return;
    this.exec('PRAGMA wal_checkpoint(TRUNCATE)');
    this.#hasDeleted = false;
  }

  blind(text: string): string {
    return toHex(draftSlot(this.#keys, text)).slice(0, 32);
  }

  /** The keyed hashes as a JSON array, for `json_each`. */
  blindAll(texts: Iterable<string>): string {
    return JSON.stringify(Array.from(new Set(texts), (text) => this.blind(text)));
  }

  seal(name: string, content: Uint8Array): Uint8Array {
    return sealFile(this.#keys, name, content);
  }

  /**
   * Decrypts a row. Returns undefined if it is missing or damaged, so that one bad row does not stop the
   * feed.
   */
  unseal(name: string, box: Uint8Array | undefined): Uint8Array | undefined {
    try {
      return box && unsealFile([this.#keys], name, box);
    } catch (error) {
      if (error instanceof CryptoError) return undefined;
      throw error;
    }
  }
}
