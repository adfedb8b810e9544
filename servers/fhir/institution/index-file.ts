/**
 * The index on disk, in SQLite. Values are encrypted under the account's keys, and names and terms are keyed hashes. Without
 * the keys, the file shows how many patients and terms there are, and which patients share a term.
 */
import { createHmac } from 'node:crypto';
import { rmSync } from 'node:fs';
import { draftKeys, draftSlot, toHex, utf8, type DraftKeys } from '#crypto';
import { JUDGED_KEYWORD } from '#client/clinical';
import type { PhrClient } from '#client/sdk';
import { SqliteFile } from '../../sqlite-file.ts';
import { seal, unseal } from '../account/shared-store.ts';
import { parseExactJson } from '../format/exact-json.ts';

/**
 * The index format version. Increase it when rows or terms change, so that the index is rebuilt from the
 * ledger. It is also rebuilt when stored entries are interpreted differently.
 */
const FORMAT = `3/${JUDGED_KEYWORD}`;

// A power cut may lose the newest commits but keeps their order, so the cursor is never ahead of the rows.
const SCHEMA = `
  PRAGMA synchronous = NORMAL;
  PRAGMA secure_delete = ON;
  CREATE TABLE IF NOT EXISTS owner (fingerprint TEXT);
  CREATE TABLE IF NOT EXISTS boxes (slot TEXT, kind TEXT, box BLOB, PRIMARY KEY (slot, kind));
  CREATE TABLE IF NOT EXISTS terms (slot TEXT, term TEXT, PRIMARY KEY (slot, term)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS slots_by_term ON terms (term);`;

/** @template Rows the type of each kind of row */
export class IndexFile<Rows> {
  readonly #database: SqliteFile;
  readonly #keys: DraftKeys;
  readonly #hashKey: Uint8Array;
  /** Maps each slot that was listed or written to its plaintext name. */
  readonly #names = new Map<string, string>();

  /**
   * Opens the index, and clears it if it was built with another format, network or key.
   * @throws an SQLite error if it is damaged or in use
   */
  constructor(file: string, { keys, chainId }: Pick<PhrClient, 'keys' | 'chainId'>) {
    this.#keys = draftKeys(keys.root, keys.id);
    this.#hashKey = draftSlot(this.#keys, `fhir index/${FORMAT}/${toHex(chainId)}`);
    this.#database = new SqliteFile(file, SCHEMA);
    const fingerprint = this.#hash('owner');
    this.transaction(() => {
      if (this.#database.get('SELECT 1 FROM owner WHERE fingerprint = ?', fingerprint) !== undefined) return;
      this.#database.exec('DELETE FROM owner; DELETE FROM boxes; DELETE FROM terms');
      this.#database.run('INSERT INTO owner VALUES (?)', fingerprint);
    });
  }

  /** From now on, the file repairs a damaged page. @param onLoss is called if that has cost rows */
  repairWhenDamaged(onLoss: () => void): void {
    this.#database.repairWhenDamaged((lossy) => {
      const { damagedCopy } = this.#database;
      if (damagedCopy !== undefined) rmSync(damagedCopy);
      if (lossy.length > 0) onLoss();
    });
  }

  /** @throws CryptoError `open-failed` for a damaged row */
  get<Kind extends keyof Rows & string>(kind: Kind, name: string): Rows[Kind] | undefined {
    const row = this.#database.get(
      'SELECT * FROM boxes WHERE slot = ? AND kind = ?',
      this.#slotOf(name),
      kind,
    );
    return row && this.#open(kind, row)[1];
  }

  /** @throws CryptoError `open-failed` for a damaged row */
  list<Kind extends keyof Rows & string>(kind: Kind): [string, Rows[Kind]][] {
    return Array.from(this.#database.statement('SELECT * FROM boxes WHERE kind = ?').iterate(kind), (row) =>
      this.#open(kind, row),
    );
  }

  put<Kind extends keyof Rows & string>(kind: Kind, name: string, value: Rows[Kind]): void {
    const slot = this.#slotOf(name);
    const box = seal(this.#keys, `index/${kind}/${slot}`, utf8(JSON.stringify([name, value])));
    this.#database.run('REPLACE INTO boxes VALUES (?, ?, ?)', slot, kind, box);
    this.#names.set(slot, name);
  }

  setTerms(name: string, terms: Iterable<string>): void {
    const slot = this.#slotOf(name);
    const added = new Set(Array.from(terms, (term) => this.#hash(`term ${term}`)));
    for (const row of this.#database.all('SELECT term FROM terms WHERE slot = ?', slot)) {
      const term = String(row['term']);
      if (!added.delete(term))
        this.#database.run('DELETE FROM terms WHERE slot = ? AND term = ?', slot, term);
    }
    for (const term of added) this.#database.run('INSERT INTO terms VALUES (?, ?)', slot, term);
  }

  addTerms(name: string, terms: Iterable<string>): void {
    const slot = this.#slotOf(name);
    for (const term of terms)
      this.#database.run('INSERT OR IGNORE INTO terms VALUES (?, ?)', slot, this.#hash(`term ${term}`));
  }

  hasTerm(name: string, term: string): boolean {
    const sql = 'SELECT 1 FROM terms WHERE slot = ? AND term = ?';
    return this.#database.get(sql, this.#slotOf(name), this.#hash(`term ${term}`)) !== undefined;
  }

  namesWith(term: string): string[] {
    return this.#database
      .all('SELECT slot FROM terms WHERE term = ?', this.#hash(`term ${term}`))
      .flatMap((row) => this.#names.get(String(row['slot'])) ?? []);
  }

  /** Deletes every row and term under this name. */
  delete(name: string): void {
    const slot = this.#slotOf(name);
    this.#database.run('DELETE FROM boxes WHERE slot = ?', slot);
    this.#database.run('DELETE FROM terms WHERE slot = ?', slot);
  }

  /** Truncates the write-ahead log, so that deleted rows do not remain in it. */
  scrub(): void {
    this.#database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
  }

  transaction(change: () => void): void {
    this.#database.transaction(change);
  }

  close(): void {
    this.#database.close();
  }

  #open<Kind extends keyof Rows & string>(kind: Kind, row: Record<string, unknown>): [string, Rows[Kind]] {
    const slot = String(row['slot']);
    const plaintext = unseal([this.#keys], `index/${kind}/${slot}`, row['box'] as Uint8Array);
    const entry = parseExactJson(new TextDecoder().decode(plaintext)) as [string, Rows[Kind]];
    this.#names.set(slot, entry[0]);
    return entry;
  }

  #slotOf(name: string): string {
    return this.#hash(`name ${name}`);
  }

  #hash(text: string): string {
    return createHmac('sha256', this.#hashKey).update(text).digest().toString('base64url', 0, 15);
  }
}
