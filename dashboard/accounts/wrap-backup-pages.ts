import type { DatabaseSync, StatementSync } from 'node:sqlite';
import {
  decode,
  encode,
  expectBytes,
  expectBytesUpTo,
  expectInteger,
  expectList,
  expectMap,
  expectText,
  sha256,
  toHex,
  uint64,
} from '#crypto';
import { HARDENED_WRAPS_MAX } from '#node/api';
import { UNVERIFIED_ADDRESS, type PeerBackupSource } from '#node/services';
import { blob, inTransaction, truncateLog } from '../sqlite.ts';
import type { VerifiedSelect } from './verified-select.ts';

const PAGE_BYTES_MAX = 7 * 1024 * 1024;
/**
 * The size at which a page counts as full. The margin leaves room for the largest wrap that the API accepts,
 * and for encryption overhead.
 */
const PAGE_FULL_BYTES = PAGE_BYTES_MAX - 512 * 1024;
/**
 * Upper bounds on the page space used by a wrap and by a hardened wrap, excluding their boxes and the label.
 */
const WRAP_OVERHEAD_BYTES = 160;
const HARDENED_OVERHEAD_BYTES = 50;
const FIELD_BYTES_MAX = 4096;
const ROWS_MAX = 100_000;
/** The first byte of a wrap's id selects its page. */
const ON_PAGE = 'lookup >= ? AND lookup < ?';
const ADDRESS_ON_PAGE = 'person >= ? AND person < ?';
/** Maximum encryption overhead of a page. */
const SEALING_BYTES = 1024;
/** Prefix of the rows in `meta` that note changes made before `settle`, so that a restart keeps them. */
const EARLY = 'early/';

/**
 * Presents the wraps and e-mail addresses as pages, which other institutions store encrypted. Without this
 * backup they would exist only on this node's disk, and people need them to open their accounts.
 */
export class WrapBackupPages implements PeerBackupSource {
  readonly #database: DatabaseSync;
  readonly #select: VerifiedSelect;
  readonly #now: () => number;
  /** The revision query is prepared once, because it runs for every page in turn. */
  readonly #revision: StatementSync;
  /** Whether this node has learned which copies the other members hold. */
  #isSettled = false;
  #onChange: () => void = () => undefined;

  constructor(database: DatabaseSync, select: VerifiedSelect, now: () => number) {
    this.#database = database;
    this.#now = now;
    this.#select = select;
    this.#revision = database.prepare('SELECT revision FROM pages WHERE page = ?');
  }

  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  /**
   * Marks the page of a wrap or an e-mail address as changed. For a wrap, call this in the transaction that
   * changes it.
   */
  changed(lookup: Uint8Array): void {
    const page = lookup[0] ?? 0;
    if (this.#isSettled) this.#raise(page);
    else this.#noteEarly(`page/${page}`);
    this.#onChange();
  }

  /** Marks the page of an e-mail address as changed, and prevents `merge` from undoing the change. */
  addressChanged(person: Uint8Array): void {
    if (!this.#isSettled) this.#noteEarly(`address/${toHex(person)}`);
    this.changed(person);
  }

  /** Prevents `merge` from bringing back a wrap. Call this in the transaction that removes it. */
  removed(box: Uint8Array, createdAtMs: number): void {
    if (!this.#isSettled) this.#noteEarly(removalOf(box, createdAtMs));
  }

  /**
   * Whether the backup page for this wrap has room for more data. Clients choose wrap ids and could fill one
   * page, and an oversized page cannot be backed up.
   */
  hasRoomFor(lookup: Uint8Array): boolean {
    const size = this.#database.prepare(
      `SELECT total(length(box) + length(label) + ${WRAP_OVERHEAD_BYTES} + (
         SELECT total(length(box) + ${HARDENED_OVERHEAD_BYTES}) FROM doors WHERE wrap = wraps.lookup
       )) AS bytes FROM wraps WHERE ${ON_PAGE}`,
    );
    return Number(size.get(...boundsOf(lookup[0] ?? 0))?.['bytes']) < PAGE_FULL_BYTES;
  }

  revisionOf(page: number): number {
    return Number(this.#revision.get(page)?.['revision'] ?? 0);
  }

  /** @throws DamageError, so that a damaged row never replaces the other members' good copy */
  read(page: number): Uint8Array {
    const wraps = this.#select('wraps', `${ON_PAGE} ORDER BY lookup`, ...boundsOf(page)).map((row) => ({
      lookup: blob(row['lookup']),
      person: blob(row['person']),
      kind: String(row['kind']),
      box: blob(row['box']),
      label: blob(row['label']),
      created: Number(row['created']),
      doors: this.#select('doors', 'wrap = ? ORDER BY lookup', blob(row['lookup'])).map((hardened) => ({
        lookup: blob(hardened['lookup']),
        box: blob(hardened['box']),
      })),
    }));
    const addresses = this.#select('mail', `${ADDRESS_ON_PAGE} ORDER BY person`, ...boundsOf(page)).map(
      (row) => ({
        person: blob(row['person']),
        box: blob(row['box']),
        office: Number(row['office']),
        topics: Number(row['topics']),
        changed: Number(row['changed']),
      }),
    );
    const bytes = encode([...wraps, ...addresses]);
    // `hasRoomFor` limits only the wraps, so e-mail addresses can make the page too large. If so, drop the
    // addresses, which matter less.
    return bytes.length > PAGE_BYTES_MAX - SEALING_BYTES ? encode(wraps) : bytes;
  }

  merge(page: number, revision: number, bytes: Uint8Array): void {
    const entries = expectList(decode(bytes, PAGE_BYTES_MAX), 0, ROWS_MAX, 'page');
    const rows = entries.filter((entry) => !isAddress(entry)).map(wrapOf);
    const database = this.#database;
    inTransaction(database, () => {
      this.#mergeAddresses(page, revision, entries.filter(isAddress).map(addressOf));
      // A wrap that is missing from the page was removed, unless it is newer than the page.
      const old = database.prepare(`SELECT lookup FROM wraps WHERE ${ON_PAGE} AND created <= ?`);
      for (const row of old.all(...boundsOf(page), revision)) {
        database.prepare('DELETE FROM doors WHERE wrap = ?').run(blob(row['lookup']));
        database.prepare('DELETE FROM wraps WHERE lookup = ?').run(blob(row['lookup']));
      }
      const isYounger = database
        .prepare(`SELECT 1 FROM wraps WHERE ${ON_PAGE} LIMIT 1`)
        .get(...boundsOf(page));
      const insert = database.prepare('INSERT OR IGNORE INTO wraps VALUES (?, ?, ?, ?, ?, ?)');
      const open = database.prepare('INSERT OR IGNORE INTO doors VALUES (?, ?, ?)');
      for (const { lookup, person, kind, box, label, created, doors } of rows) {
        if (this.#hasEarly(removalOf(box, created))) continue;
        const isTaken = Number(insert.run(lookup, person, kind, box, label, created).changes) === 0;
        if (!isTaken) for (const hardened of doors) open.run(hardened.lookup, lookup, hardened.box);
      }
      database.prepare('INSERT OR REPLACE INTO pages VALUES (?, ?)').run(page, revision);
      // Newer local data must be sent to the other members too.
      if (isYounger !== undefined || this.#hasUnsentAddress(page)) this.changed(Uint8Array.of(page));
    });
    // Truncate the write-ahead log, as after every change to a wrap. It must never hold a removed box or the
    // only copy of a new one.
    truncateLog(database);
  }

  /**
   * Marks the pages that no member stores yet as changed: those from an earlier release, and those modified
   * in the meantime.
   */
  settle(): void {
    this.#isSettled = true;
    this.#database
      .prepare('UPDATE mail SET changed = ? WHERE changed = ?')
      .run(this.#now(), UNVERIFIED_ADDRESS);
    const known = this.#database
      .prepare('SELECT DISTINCT hex(substr(lookup, 1, 1)) AS page FROM wraps')
      .all();
    const unkept = known
      .map((row) => Number.parseInt(String(row['page']), 16))
      .filter((page) => this.revisionOf(page) === 0);
    const unsent = Array.from({ length: 256 }, (_, page) => page).filter(
      (page) => this.#hasEarly(`page/${page}`) || this.#hasUnsentAddress(page),
    );
    for (const page of new Set([...unkept, ...unsent])) this.#raise(page);
    this.#database.prepare('DELETE FROM meta WHERE name GLOB ?').run(`${EARLY}*`);
  }

  #noteEarly(change: string): void {
    this.#database
      .prepare('INSERT OR REPLACE INTO meta VALUES (?, ?)')
      .run(EARLY + change, uint64(this.#now()));
  }

  #hasEarly(change: string, sinceMs = 0): boolean {
    const noted = this.#database.prepare('SELECT 1 FROM meta WHERE name = ? AND value >= ?');
    return noted.get(EARLY + change, uint64(sinceMs)) !== undefined;
  }

  /** Preserves the counts of pending notifications, which are not in the backup page. */
  #mergeAddresses(page: number, revision: number, addresses: readonly ReturnType<typeof addressOf>[]): void {
    const database = this.#database;
    const listed = new Set(addresses.map(({ person }) => toHex(person)));
    const old = database.prepare(
      `SELECT person FROM mail WHERE ${ADDRESS_ON_PAGE} AND changed BETWEEN 0 AND ?`,
    );
    for (const person of old.all(...boundsOf(page), revision).map((row) => blob(row['person'])))
      if (!listed.has(toHex(person))) database.prepare('DELETE FROM mail WHERE person = ?').run(person);
    const put = database.prepare(
      `INSERT INTO mail (person, box, office, topics, changed) VALUES (:person, :box, :office, :topics, :changed)
       ON CONFLICT (person) DO UPDATE SET box = :box, office = :office, topics = :topics, changed = :changed
       WHERE changed <= :changed`,
    );
    for (const address of addresses)
      if (!this.#hasEarly(`address/${toHex(address.person)}`, address.changed)) put.run(address);
  }

  #hasUnsentAddress(page: number): boolean {
    const newer = this.#database.prepare(`SELECT 1 FROM mail WHERE ${ADDRESS_ON_PAGE} AND changed > ?`);
    return newer.get(...boundsOf(page), this.revisionOf(page)) !== undefined;
  }

  #raise(page: number): void {
    const revision = Math.max(this.revisionOf(page) + 1, this.#now());
    this.#database.prepare('INSERT OR REPLACE INTO pages VALUES (?, ?)').run(page, revision);
  }
}

function boundsOf(page: number): [Uint8Array, Uint8Array] {
  const end = page === 255 ? new Uint8Array(33).fill(255) : Uint8Array.of(page + 1);
  return [Uint8Array.of(page), end];
}

/** Names a removed wrap without its id, against which a passphrase could be guessed. */
const removalOf = (box: Uint8Array, createdAtMs: number): string =>
  `removed/${toHex(sha256(box))}/${createdAtMs}`;

const isAddress = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && 'topics' in value;

function addressOf(value: unknown) {
  const map = expectMap(value, ['person', 'box', 'office', 'topics', 'changed'], 'address');
  return {
    person: expectBytes(map.person, 32, 'person'),
    box: expectBytesUpTo(map.box, FIELD_BYTES_MAX, 'box'),
    office: expectInteger(map.office, 0, 1, 'office'),
    topics: expectInteger(map.topics, 0, Number.MAX_SAFE_INTEGER, 'topics'),
    changed: expectInteger(map.changed, 0, Number.MAX_SAFE_INTEGER, 'changed'),
  };
}

function wrapOf(value: unknown) {
  const fields = ['lookup', 'person', 'kind', 'box', 'label', 'created', 'doors'] as const;
  const map = expectMap(value, fields, 'wrap');
  return {
    lookup: expectBytes(map.lookup, 32, 'lookup'),
    person: expectBytes(map.person, 32, 'person'),
    kind: expectText(map.kind, 32, 'kind'),
    box: expectBytesUpTo(map.box, FIELD_BYTES_MAX, 'box'),
    label: expectBytesUpTo(map.label, FIELD_BYTES_MAX, 'label'),
    created: expectInteger(map.created, 0, Number.MAX_SAFE_INTEGER, 'created'),
    doors: expectList(map.doors, 0, HARDENED_WRAPS_MAX, 'doors').map((hardened) => {
      const { lookup, box } = expectMap(hardened, ['lookup', 'box'], 'door');
      return { lookup: expectBytes(lookup, 32, 'door'), box: expectBytesUpTo(box, FIELD_BYTES_MAX, 'door') };
    }),
  };
}
