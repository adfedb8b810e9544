import { rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { DAY_MS, HOUR_MS } from '#base';
import { inTransaction, openDisposable, truncateLog } from '../sqlite.ts';

/** Maximum bytes cached per person; the oldest views are evicted first. */
const PERSON_BYTES_MAX = 4 * 1024 * 1024;
/** Maximum bytes cached for all users together. */
const ALL_BYTES_MAX = 1024 * 1024 * 1024;
/** How long a view is kept. Once it has expired, the user's first page loads as slowly as on first use. */
const KEPT_MS = 30 * DAY_MS;

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS views (
    person BLOB NOT NULL,
    view BLOB NOT NULL,
    kept INTEGER NOT NULL,
    box BLOB NOT NULL,
    PRIMARY KEY (person, view)
  ) STRICT;
  CREATE INDEX IF NOT EXISTS views_by_age ON views (kept);
`;

/**
 * Caches the last content of each page, encrypted by its reader, so that a new device can show it while
 * recomputing it. The content is useless to anybody else, and can be discarded safely.
 */
export class EncryptedViewCache {
  readonly #database: DatabaseSync;
  #expiredAtMs = 0;

  /** @param accountsFile the cache is stored in a separate file beside it, or in memory if there is none */
  constructor(accountsFile: string | undefined) {
    const file = accountsFile === undefined ? ':memory:' : join(dirname(accountsFile), 'views.sqlite');
    try {
      this.#database = openDisposable(file, SCHEMA);
    } catch {
      // The file is damaged, so recreate it.
      for (const end of ['', '-wal', '-shm']) rmSync(`${file}${end}`, { force: true });
      this.#database = openDisposable(file, SCHEMA);
    }
  }

  find(person: Uint8Array, view: Uint8Array): Uint8Array | undefined {
    const row = this.#database
      .prepare('SELECT box FROM views WHERE person = ? AND view = ?')
      .get(person, view);
    return row?.['box'] as Uint8Array | undefined;
  }

  keep(person: Uint8Array, view: Uint8Array, box: Uint8Array, nowMs: number): void {
    inTransaction(this.#database, () => {
      this.#run('DELETE FROM views WHERE kept < ?', nowMs - KEPT_MS);
      this.#run('INSERT OR REPLACE INTO views VALUES (?, ?, ?, ?)', person, view, nowMs, box);
      this.#run(
        `DELETE FROM views WHERE rowid IN (
           SELECT id FROM (
             SELECT rowid AS id, sum(length(box)) OVER (ORDER BY kept DESC, rowid DESC) AS bytes
             FROM views WHERE person = ?
           ) WHERE bytes > ?
         )`,
        person,
        PERSON_BYTES_MAX,
      );
      while (this.#bytes() > ALL_BYTES_MAX)
        this.#run('DELETE FROM views WHERE rowid IN (SELECT rowid FROM views ORDER BY kept LIMIT 64)');
    });
  }

  forget(person: Uint8Array): void {
    this.#run('DELETE FROM views WHERE person = ?', person);
  }

  /** Deletes the expired views, at most once an hour. Never throws. */
  expire(nowMs: number): void {
    if (Math.abs(nowMs - this.#expiredAtMs) < HOUR_MS) return;
    this.#expiredAtMs = nowMs;
    try {
      this.#run('DELETE FROM views WHERE kept < ?', nowMs - KEPT_MS);
      truncateLog(this.#database);
    } catch {
      // The node reports a full or damaged disk elsewhere, and a later call tries again.
    }
  }

  close(): void {
    this.#database.close();
  }

  #bytes(): number {
    const of = (pragma: string): number =>
      Number(Object.values(this.#database.prepare(`PRAGMA ${pragma}`).get() ?? {})[0]);
    return (of('page_count') - of('freelist_count')) * of('page_size');
  }

  #run(sql: string, ...values: (Uint8Array | number)[]): void {
    this.#database.prepare(sql).run(...values);
  }
}
