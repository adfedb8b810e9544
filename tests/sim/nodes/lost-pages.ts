/** Works out which rows of a ledger's database depend on a damaged place, without the product's own salvage. */
import fs from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { PAGE_BYTES } from '../../../storage/ledger/ledger-schema.ts';
import { ROOT } from './platform/disk.ts';

/** The tables with notes and refusals. */
const TABLES = new Set(['private', 'recent']);

/** A row of https://www.sqlite.org/dbstat.html. A path such as `/002/01f+000003` is an overflow page of `/002/`. */
interface Page {
  readonly name: string;
  readonly path: string;
  readonly pageno: number;
}

/**
 * The pages of those tables that are in a range of the file, or are reached through one that is, or share a row with
 * one. Undefined if the schema is in the range, or if the file is damaged already.
 */
export function bytesLostWith(file: string, from: number, to: number): Buffer | undefined {
  const { pages, bytes } = readPages(file) ?? {};
  if (pages === undefined || bytes === undefined) return undefined;
  const hit = pages.filter(({ pageno }) => (pageno - 1) * PAGE_BYTES < to && from < pageno * PAGE_BYTES);
  if (hit.some(({ name }) => name === 'sqlite_schema')) return undefined;
  const lost = pages.filter((page) => TABLES.has(page.name) && hit.some((one) => isLostWith(page, one)));
  return Buffer.concat(
    lost.map(({ pageno }) => bytes.subarray((pageno - 1) * PAGE_BYTES, pageno * PAGE_BYTES)),
  );
}

function isLostWith({ name, path }: Page, damaged: Page): boolean {
  if (name !== damaged.name) return false;
  const [, owner, cell] = /^(.*\/)(\w+\+)/.exec(damaged.path) ?? [];
  return owner === undefined
    ? path.startsWith(damaged.path)
    : path === owner || path.startsWith(owner + cell!);
}

/** Reads a copy of the database, with its log applied. */
function readPages(file: string): { pages: Page[]; bytes: Buffer } | undefined {
  const copy = `${ROOT}/pages.sqlite`;
  fs.writeFileSync(copy, fs.readFileSync(file));
  fs.writeFileSync(`${copy}-wal`, fs.existsSync(`${file}-wal`) ? fs.readFileSync(`${file}-wal`) : '');
  try {
    using database = new DatabaseSync(copy);
    if (database.prepare('PRAGMA quick_check(1)').get()?.['quick_check'] !== 'ok') return undefined;
    database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
    const pages = database.prepare('SELECT name, path, pageno FROM dbstat').all() as unknown as Page[];
    return { pages, bytes: fs.readFileSync(copy) };
  } catch {
    return undefined;
  }
}
