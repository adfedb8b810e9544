import type { DatabaseSync, SQLOutputValue } from 'node:sqlite';
import { DOMAIN, encode, kdf, uint64, utf8 } from '#crypto';
import type { WrapKind } from '#node/api';
import { StorageError, type DamageListener } from '#node/services';
import { DashboardError } from '../options.ts';
import { blob, inTransaction, openAccounts, truncateLog } from '../sqlite.ts';
import { createVerifiedSelect, type VerifiedSelect } from './verified-select.ts';
import { WrapBackupPages } from './wrap-backup-pages.ts';

/** Maximum wraps per person: enough for a passphrase, a recovery code, and a passkey for each device. */
export const WRAPS_PER_PERSON_MAX = 16;
/**
 * Maximum wraps in the store: enough for a national network of a million people with one wrap each. New wraps
 * are refused above this limit.
 */
export const WRAPS_MAX = 1_000_000;

/** The field sizes of a real box with 64 encrypted bytes: nonce, commitment, and ciphertext with its tag. */
const DECOY = { nonce: 24, commitment: 32, box: 80 } as const;

const IS_PASSPHRASE = `kind = 'passphrase'`;
/**
 * A legacy wrap's id is derived from the passphrase alone, so anybody who has it can guess passphrases
 * offline.
 */
const IS_LEGACY = `${IS_PASSPHRASE} AND lookup NOT IN (SELECT lookup FROM doors)`;
const IS_UNHARDENED = `${IS_LEGACY} AND lookup NOT IN (SELECT wrap FROM doors)`;
/** The name of the row in `meta` that says which institution hardened a wrap. */
const EVALUATOR = `'by/' || hex(doors.lookup)`;

/** The id and box of a wrap as hardened by one institution. */
export interface StoredHardenedWrap {
  readonly lookup: Uint8Array;
  readonly box: Uint8Array;
  /** That institution, if the client said which. The other members do not back it up. */
  readonly by?: Uint8Array | undefined;
}

/**
 * One credential that unlocks an account, as the node stores it. The node can decrypt neither the box nor the
 * label.
 */
export interface StoredWrap {
  /** 32 bytes, which cannot be derived without the secret that opens the box. */
  readonly lookup: Uint8Array;
  readonly kind: WrapKind;
  readonly box: Uint8Array;
  /** The user's name for the credential, encrypted under the user's root key. */
  readonly label: Uint8Array;
  readonly createdAtMs: number;
}

/**
 * Stores wrapped root keys in one SQLite file. Every change is on disk when the call returns. No other key
 * material is stored here: keyrings are on the network, encrypted to keys derived from the root.
 */
export class WrapStore {
  /** The same data as pages, for other members to back up. */
  readonly pages: WrapBackupPages;
  readonly #database: DatabaseSync;
  readonly #select: VerifiedSelect;
  readonly #decoyKey: Uint8Array;
  /** Caches whether any legacy wrap still needs hardening, until the database changes. */
  #legacy: { readonly changes: number; readonly exists: boolean } | undefined;
  /** Caches the number of passphrases by their number of hardened wraps, until the database changes. */
  #census: { readonly changes: number; readonly rows: Record<string, SQLOutputValue>[] } | undefined;
  #hardenedOnce: { readonly changes: number; readonly owners: readonly Uint8Array[] } | undefined;

  /**
   * @param file path of the database, or `:memory:`
   * @param random 32 bytes from which the decoys for unknown ids are derived; stored at the first opening
   * @param now Unix milliseconds
   * @param onDamage called for a damaged row, before the call that found it throws
   * @throws DashboardError `accounts-failed`
   */
  constructor(file: string, random: Uint8Array, now: () => number = Date.now, onDamage?: DamageListener) {
    try {
      this.#database = openAccounts(file);
      this.#select = createVerifiedSelect(this.#database, onDamage);
      this.#decoyKey = this.#keepDecoyKey(random);
      this.pages = new WrapBackupPages(this.#database, this.#select, now);
      // Rows that were deleted during a backup are still in the write-ahead log.
      truncateLog(this.#database);
    } catch (cause) {
      if (cause instanceof StorageError && cause.code === 'schema-unknown')
        throw new DashboardError('accounts-failed', 'The accounts database has an unsupported version.');
      throw new DashboardError('accounts-failed', 'The accounts database cannot be opened.', { cause });
    }
  }

  /**
   * Stores a wrap. Returns `taken` if one of its ids belongs to somebody else, and `full` if a limit is
   * reached. It replaces a wrap with the same id, and any earlier wrap of the same passphrase.
   */
  put(
    person: Uint8Array,
    wrap: Omit<StoredWrap, 'createdAtMs'>,
    nowMs: number,
    hardened: readonly StoredHardenedWrap[] = [],
  ): 'kept' | 'taken' | 'full' {
    const outcome = inTransaction(this.#database, () => {
      const known = [wrap.lookup, ...hardened.map(({ lookup }) => this.#wrapOf(lookup))];
      const owners = known
        .map((id) => this.#get('SELECT person FROM wraps WHERE lookup = ?', id))
        .filter((row) => row !== undefined);
      if (owners.some((owner) => !Buffer.from(person).equals(blob(owner['person'])))) return 'taken';
      const replaced = known.filter((id) =>
        id === wrap.lookup ? this.#has(id) : this.#has(id, IS_PASSPHRASE),
      );
      if (replaced.length === 0 && this.#isFull(person)) return 'full';
      if (!this.pages.hasRoomFor(wrap.lookup)) return 'full';
      for (const id of replaced) this.#delete(person, id);
      this.#database
        .prepare('INSERT OR REPLACE INTO wraps VALUES (?, ?, ?, ?, ?, ?)')
        .run(wrap.lookup, person, wrap.kind, wrap.box, wrap.label, nowMs);
      this.#putHardenedWraps(wrap.lookup, hardened);
      return 'kept';
    });
    if (outcome === 'kept') truncateLog(this.#database);
    return outcome;
  }

  /**
   * Whether any stored passphrase lacks a hardened wrap. Current clients cannot sign in with such a
   * passphrase.
   */
  hasLegacy(): boolean {
    const changes = this.#changes();
    if (this.#legacy?.changes !== changes) {
      const exists = this.#get(`SELECT 1 FROM wraps WHERE ${IS_UNHARDENED} LIMIT 1`) !== undefined;
      this.#legacy = { changes, exists };
    }
    return this.#legacy.exists;
  }

  /** Up to `limit` legacy wraps that have not been hardened yet, except those whose backup page is full. */
  listLegacy(limit: number): StoredHardenedWrap[] {
    const rows = this.#database.prepare(`SELECT lookup, box FROM wraps WHERE ${IS_UNHARDENED}`);
    const hasRoom = new Map<number | undefined, boolean>();
    const found: StoredHardenedWrap[] = [];
    for (const row of rows.iterate()) {
      const lookup = blob(row['lookup']);
      if (!hasRoom.has(lookup[0])) hasRoom.set(lookup[0], this.pages.hasRoomFor(lookup));
      if (hasRoom.get(lookup[0]) === true) found.push({ lookup, box: blob(row['box']) });
      if (found.length === limit) break;
    }
    return found;
  }

  /** Sets the hardened wraps of an existing wrap, unless its backup page is full. */
  addHardenedWraps(wrap: Uint8Array, hardened: readonly StoredHardenedWrap[]): void {
    inTransaction(this.#database, () => {
      if (this.#has(wrap) && this.pages.hasRoomFor(wrap)) this.#putHardenedWraps(wrap, hardened);
    });
  }

  #has(lookup: Uint8Array, condition = 'TRUE'): boolean {
    return this.#get(`SELECT 1 FROM wraps WHERE lookup = ? AND ${condition}`, lookup) !== undefined;
  }

  #putHardenedWraps(wrap: Uint8Array, hardened: readonly StoredHardenedWrap[]): void {
    this.pages.changed(wrap);
    this.#database
      .prepare(`DELETE FROM meta WHERE name IN (SELECT ${EVALUATOR} FROM doors WHERE wrap = ?)`)
      .run(wrap);
    this.#database.prepare('DELETE FROM doors WHERE wrap = ?').run(wrap);
    const insert = this.#database.prepare('INSERT OR REPLACE INTO doors VALUES (?, ?, ?)');
    for (const { lookup, box } of hardened) insert.run(lookup, wrap, box);
    const note = this.#database.prepare(
      `INSERT OR REPLACE INTO meta SELECT ${EVALUATOR}, ? FROM doors WHERE lookup = ?`,
    );
    for (const { lookup, by } of hardened) if (by !== undefined) note.run(by, lookup);
  }

  /** For each of these institutions, the wrap that it hardened of the passphrase with this id, if that is known. */
  listHardenedBy(
    lookup: Uint8Array,
    institutions: readonly Uint8Array[],
  ): { lookup: Uint8Array; box: Uint8Array }[] {
    const isBy = `wrap = ? AND (SELECT value FROM meta WHERE name = ${EVALUATOR}) = ? ORDER BY lookup LIMIT 1`;
    const wrap = this.#wrapOf(lookup);
    return institutions
      .flatMap((institution) => this.#select('doors', isBy, wrap, institution))
      .map((row) => ({ lookup: blob(row['lookup']), box: blob(row['box']) }));
  }

  /** The id of the wrap that a hardened wrap belongs to. Any other id is returned unchanged. */
  #wrapOf(lookup: Uint8Array): Uint8Array {
    const [hardened] = this.#select('doors', 'lookup = ?', lookup);
    return hardened === undefined ? lookup : blob(hardened['wrap']);
  }

  /** A person's wraps, oldest first. */
  list(person: Uint8Array): StoredWrap[] {
    const rows = this.#select('wraps', 'person = ? ORDER BY created, lookup', person);
    return rows.map((row) => ({
      lookup: blob(row['lookup']),
      kind: String(row['kind']) as WrapKind,
      box: blob(row['box']),
      label: blob(row['label']),
      createdAtMs: Number(row['created']),
    }));
  }

  /** Removes a wrap if it belongs to this person. @returns whether one was removed */
  remove(person: Uint8Array, lookup: Uint8Array): boolean {
    const isGone = inTransaction(this.#database, () => this.#delete(person, lookup));
    // A removed box left in the log could still be opened by guessing its passphrase.
    if (isGone) truncateLog(this.#database);
    return isGone;
  }

  #delete(person: Uint8Array, lookup: Uint8Array): boolean {
    const sql = 'DELETE FROM wraps WHERE lookup = ? AND person = ? RETURNING box, created';
    const gone = this.#get(sql, lookup, person);
    if (gone === undefined) return false;
    this.pages.removed(blob(gone['box']), Number(gone['created']));
    this.#putHardenedWraps(lookup, []);
    return true;
  }

  /**
   * The box for an id. An unknown id gets a deterministic decoy of the same shape that no key opens, so the
   * response does not reveal whether an account exists. `isKnown` is for the node's own log.
   */
  find(lookup: Uint8Array): { box: Uint8Array; isKnown: boolean } {
    const row =
      this.#select('doors', 'lookup = ?', lookup)[0] ?? this.#select('wraps', 'lookup = ?', lookup)[0];
    return row === undefined ? this.decoyFor(lookup) : { box: blob(row['box']), isKnown: true };
  }

  /** What `find` returns if this id is unknown. */
  decoyFor(lookup: Uint8Array): { box: Uint8Array; isKnown: false } {
    const bytes = kdf(DOMAIN.account, this.#decoyKey, [utf8('decoy'), lookup], 136);
    const nonce = bytes.subarray(0, DECOY.nonce);
    const commitment = bytes.subarray(DECOY.nonce, DECOY.nonce + DECOY.commitment);
    const sealed = bytes.subarray(DECOY.nonce + DECOY.commitment);
    return { box: encode({ version: 1, nonce, commitment, box: sealed }), isKnown: false };
  }

  /** The owner, kind and own id of the credential that this id belongs to. */
  describe(lookup: Uint8Array): { person: Uint8Array; kind: WrapKind; lookup: Uint8Array } | undefined {
    const [row] = this.#select('wraps', 'lookup = ?', this.#wrapOf(lookup));
    return (
      row && {
        person: blob(row['person']),
        kind: String(row['kind']) as WrapKind,
        lookup: blob(row['lookup']),
      }
    );
  }

  /** Up to `limit` people who have a passphrase but no passkey, in the order of their ids, beginning after this one. */
  listWithoutPasskey(after: Uint8Array, limit: number): Uint8Array[] {
    const sql = `SELECT person FROM wraps WHERE person > ? GROUP BY person
      HAVING MAX(${IS_PASSPHRASE}) AND NOT MAX(kind = 'passkey') ORDER BY person LIMIT ?`;
    return this.#database
      .prepare(sql)
      .all(after, limit)
      .map((row) => blob(row['person']));
  }

  /** Up to `limit` people who have a passphrase or a passkey, in the order of their ids, beginning after this one. */
  listOwners(after: Uint8Array, limit: number): Uint8Array[] {
    const sql = `SELECT DISTINCT person FROM wraps WHERE person > ? AND kind != 'recovery-code' ORDER BY person LIMIT ?`;
    return this.#database
      .prepare(sql)
      .all(after, limit)
      .map((row) => blob(row['person']));
  }

  /** Runs several changes with one write to disk. */
  together(changes: () => void): void {
    inTransaction(this.#database, changes);
  }

  /** Stores a time or a count under a name, or deletes it. The other members do not back it up. */
  noteNumber(name: string, value: number | undefined): void {
    if (value === undefined) this.#database.prepare('DELETE FROM meta WHERE name = ?').run(name);
    else
      this.#database
        .prepare('INSERT OR REPLACE INTO meta VALUES (?, ?)')
        .run(name, uint64(Math.floor(value)));
  }

  notedNumber(name: string): number | undefined {
    const row = this.#database.prepare('SELECT value FROM meta WHERE name = ?').get(name);
    return row && Number(Buffer.from(blob(row['value'])).readBigUInt64BE());
  }

  /** Whether this id belongs to a hardened copy of a wrap that was made with a passphrase alone. */
  isHardenedLegacyWrap(lookup: Uint8Array): boolean {
    const sql = `SELECT 1 FROM wraps WHERE lookup = (SELECT wrap FROM doors WHERE lookup = ?) AND ${IS_LEGACY}`;
    return this.#get(sql, lookup) !== undefined;
  }

  /** The number of institutions that hardened the passphrase with this id; 0 for any other id. */
  countHardeners(lookup: Uint8Array): number {
    return Number(this.#get('SELECT COUNT(*) AS n FROM doors WHERE wrap = ?', this.#wrapOf(lookup))?.['n']);
  }

  /** The number of hardened passphrases that an outage of this many institutions could lock out. */
  countHardenedByAtMost(institutions: number): number {
    const changes = this.#changes();
    if (this.#census?.changes !== changes) {
      const sql =
        'SELECT size, COUNT(*) AS n FROM (SELECT COUNT(*) AS size FROM doors GROUP BY wrap) GROUP BY size';
      this.#census = { changes, rows: this.#database.prepare(sql).all() };
    }
    return this.#census.rows
      .filter((row) => Number(row['size']) <= institutions)
      .reduce((sum, row) => sum + Number(row['n']), 0);
  }

  /** The owner of each passphrase that only one institution hardened. It is the same array until the database changes. */
  listOwnersHardenedOnce(): readonly Uint8Array[] {
    const changes = this.#changes();
    if (this.#hardenedOnce?.changes !== changes) {
      const sql =
        'SELECT person FROM wraps WHERE lookup IN (SELECT wrap FROM doors GROUP BY wrap HAVING COUNT(*) = 1)';
      this.#hardenedOnce = {
        changes,
        owners: this.#database
          .prepare(sql)
          .all()
          .map((row) => blob(row['person'])),
      };
    }
    return this.#hardenedOnce.owners;
  }

  /** The key that signs the cookies of known browsers; the same after every restart. */
  get browserKey(): Uint8Array {
    return kdf(DOMAIN.account, this.#decoyKey, [utf8('known-browsers')], 32);
  }

  close(): void {
    this.#database.close();
  }

  #changes(): number {
    return Number(this.#get('SELECT total_changes() AS n')?.['n']);
  }

  #isFull(person: Uint8Array): boolean {
    const count = (row: Record<string, SQLOutputValue> | undefined): number => Number(row?.['n'] ?? 0);
    if (
      count(this.#get('SELECT COUNT(*) AS n FROM wraps WHERE person = ?', person)) >= WRAPS_PER_PERSON_MAX
    ) {
      return true;
    }
    return count(this.#get('SELECT COUNT(*) AS n FROM wraps')) >= WRAPS_MAX;
  }

  /** Returns the stored decoy key. `random` becomes that key when the database is first opened. */
  #keepDecoyKey(random: Uint8Array): Uint8Array {
    this.#database.prepare("INSERT OR IGNORE INTO meta VALUES ('decoy', ?)").run(random);
    return blob(this.#get("SELECT value FROM meta WHERE name = 'decoy'")?.['value']);
  }

  #get(sql: string, ...values: Uint8Array[]): Record<string, SQLOutputValue> | undefined {
    return this.#database.prepare(sql).get(...values);
  }
}
