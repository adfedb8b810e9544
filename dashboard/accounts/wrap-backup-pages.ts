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
} from '#crypto';
import { HARDENED_WRAPS_MAX } from '#node/api';
import type { PeerBackupSource } from '#node/services';
import { blob, inTransaction } from '../sqlite.ts';

/** Beside the tables of the first release: when the wraps on each page were changed last. */
const REVISIONS =
  'CREATE TABLE IF NOT EXISTS pages (page INTEGER PRIMARY KEY, revision INTEGER NOT NULL) STRICT';
const PAGE_BYTES_MAX = 7 * 1024 * 1024;
/** A page of this size takes nothing more. The rest is room for the largest wrap that the API accepts, and for sealing. */
const PAGE_FULL_BYTES = PAGE_BYTES_MAX - 512 * 1024;
/** Upper bounds of what a wrap and a hardened wrap take on a page, besides their boxes and the label. */
const WRAP_OVERHEAD_BYTES = 160;
const HARDENED_OVERHEAD_BYTES = 50;
const FIELD_BYTES_MAX = 4096;
const ROWS_MAX = 100_000;
/** The first byte of its id says on which page a wrap is. */
const ON_PAGE = 'lookup >= ? AND lookup < ?';

/**
 * The wraps in pages that other institutions keep, sealed: the disk of this node is the only place where they are, and people
 * open their accounts with them.
 */
export class WrapBackupPages implements PeerBackupSource {
  readonly #database: DatabaseSync;
  readonly #now: () => number;
  /** All pages are asked for in a row. */
  readonly #revision: StatementSync;
  /** Pages changed before it was known what the others keep; undefined from then on. */
  #early: Set<number> | undefined = new Set();
  #onChange: () => void = () => undefined;

  constructor(database: DatabaseSync, now: () => number) {
    this.#database = database;
    this.#now = now;
    database.exec(REVISIONS);
    this.#revision = database.prepare('SELECT revision FROM pages WHERE page = ?');
  }

  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  /** A wrap was changed: call it in the transaction that does so. */
  changed(lookup: Uint8Array): void {
    const page = lookup[0] ?? 0;
    if (this.#early === undefined) this.#raise(page);
    else this.#early.add(page);
    this.#onChange();
  }

  /** Whether the page of this wrap may grow. Accounts choose their ids, and a page that is too large cannot be backed up. */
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

  read(page: number): Uint8Array {
    const wraps = this.#database.prepare(`SELECT * FROM wraps WHERE ${ON_PAGE} ORDER BY lookup`);
    const hardenedWraps = this.#database.prepare(
      'SELECT lookup, box FROM doors WHERE wrap = ? ORDER BY lookup',
    );
    return encode(
      wraps.all(...boundsOf(page)).map((row) => ({
        lookup: blob(row['lookup']),
        person: blob(row['person']),
        kind: String(row['kind']),
        box: blob(row['box']),
        label: blob(row['label']),
        created: Number(row['created']),
        doors: hardenedWraps
          .all(blob(row['lookup']))
          .map((hardened) => ({ lookup: blob(hardened['lookup']), box: blob(hardened['box']) })),
      })),
    );
  }

  merge(page: number, revision: number, bytes: Uint8Array): void {
    const rows = expectList(decode(bytes, PAGE_BYTES_MAX), 0, ROWS_MAX, 'page').map(wrapOf);
    const database = this.#database;
    inTransaction(database, () => {
      // What the page lacks was removed, unless it is younger than the page.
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
        const isTaken = Number(insert.run(lookup, person, kind, box, label, created).changes) === 0;
        if (!isTaken) for (const hardened of doors) open.run(hardened.lookup, lookup, hardened.box);
      }
      database.prepare('INSERT OR REPLACE INTO pages VALUES (?, ?)').run(page, revision);
      // The others have to have that as well.
      if (isYounger !== undefined) this.changed(Uint8Array.of(page));
    });
  }

  /** Pages that nobody keeps yet begin here: those of an earlier release, and what was changed meanwhile. */
  settle(): void {
    const early = this.#early ?? [];
    this.#early = undefined;
    const known = this.#database
      .prepare('SELECT DISTINCT hex(substr(lookup, 1, 1)) AS page FROM wraps')
      .all();
    const unkept = known
      .map((row) => Number.parseInt(String(row['page']), 16))
      .filter((page) => this.revisionOf(page) === 0);
    for (const page of new Set([...early, ...unkept])) this.#raise(page);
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
