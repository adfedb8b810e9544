/** Finds the pages of a ledger's database, and the rows that depend on them, without the product's own salvage. */
import fs from 'node:fs';
import { DatabaseSync, type SQLInputValue } from 'node:sqlite';
import { isDeepStrictEqual } from 'node:util';
import { toHex } from '#crypto';
import { PAGE_BYTES } from '../../../storage/ledger/ledger-schema.ts';
import { decodeRows } from '../../../storage/ledger/row-log.ts';
import { ROOT } from './platform/disk.ts';

const INTACT = `${ROOT}/intact.sqlite`;
const DAMAGED = `${ROOT}/damaged.sqlite`;
/** The namespaces of notes and refusals. */
const NAMESPACES = /^(?:advice-|refusals$)/;

/** The offsets of a table's pages, or of all `overflow` pages; none if the file is damaged already. */
export function pagesOf(file: string, table: string): number[] {
  using database = openCopy(file);
  const pages = database?.prepare('SELECT pageno FROM dbstat WHERE ? IN (name, pagetype)').all(table) ?? [];
  return pages.map(({ pageno }) => (Number(pageno) - 1) * PAGE_BYTES);
}

/**
 * The keys of the notes and refusals whose newest row cannot be looked up without the pages in a range of the file.
 * Undefined if the file is damaged already.
 */
export function keysLostWith(file: string, from: number, to: number): Buffer[] | undefined {
  using intact = openCopy(file);
  if (intact === undefined) return undefined;
  const bytes = fs.readFileSync(INTACT);
  for (let at = from - (from % PAGE_BYTES); at < Math.min(to, bytes.length); at += PAGE_BYTES)
    bytes.fill(0, at, at + PAGE_BYTES);
  fs.writeFileSync(DAMAGED, bytes);
  using damaged = new DatabaseSync(DAMAGED);
  const survives = (row: object, query: string, ...values: SQLInputValue[]): boolean => {
    try {
      return isDeepStrictEqual(damaged.prepare(`SELECT * FROM ${query}`).get(...values), row);
    } catch {
      return false;
    }
  };
  const isKept = new Map<string, boolean>();
  for (const row of intact.prepare('SELECT * FROM private').all()) {
    const { room, key } = row as { room: string; key: Uint8Array };
    if (NAMESPACES.test(room))
      isKept.set(toHex(key), survives(row, 'private WHERE room = ? AND key = ?', room, key));
  }
  for (const entry of intact.prepare('SELECT * FROM recent ORDER BY number').all())
    for (const [room, key] of decodeRows(entry['rows'] as Uint8Array))
      if (NAMESPACES.test(room))
        isKept.set(toHex(key), survives(entry, 'recent WHERE number = ?', entry['number']!));
  return [...isKept].filter(([, is]) => !is).map(([key]) => Buffer.from(key, 'hex'));
}

/** Opens a copy of the database, with its log applied. */
function openCopy(file: string): DatabaseSync | undefined {
  fs.writeFileSync(INTACT, fs.readFileSync(file));
  fs.writeFileSync(`${INTACT}-wal`, fs.existsSync(`${file}-wal`) ? fs.readFileSync(`${file}-wal`) : '');
  const database = new DatabaseSync(INTACT);
  try {
    database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
    // A file that has been emptied has no tables.
    database.exec('SELECT 1 FROM recent');
    if (database.prepare('PRAGMA quick_check(1)').get()?.['quick_check'] === 'ok') return database;
  } catch {
    // The file is damaged.
  }
  database.close();
  return undefined;
}
