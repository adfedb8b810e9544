import type { SQLInputValue } from 'node:sqlite';
import { DAY_MS } from '#base';
import type { MemberTrust } from '#client/sdk';
import { isFileInUse, SqliteFile } from '../../sqlite-file.ts';
import { GatewayError } from '../gateway-error.ts';
import { READING_BEHIND_MS_MAX } from '../intake/device-reading.ts';

/** The queue's file name in the gateway's directory. */
export const QUEUE_FILE = 'queue.sqlite';
/** How long a stored object stays in the queue, in case a restart of the network loses it. */
const KEPT_MS = 2 * READING_BEHIND_MS_MAX;
/** The number of stored objects that are deleted at a time to make room. */
const EVICTED_MAX = 64;

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS meta (name TEXT PRIMARY KEY, value INTEGER NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS members (
    chain BLOB PRIMARY KEY,
    from_height INTEGER NOT NULL,
    hash BLOB NOT NULL,
    time_ms INTEGER NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS counters (
    lane TEXT NOT NULL,
    source TEXT NOT NULL,
    last INTEGER NOT NULL,
    waiting INTEGER NOT NULL,
    PRIMARY KEY (lane, source)
  ) STRICT;
  CREATE TABLE IF NOT EXISTS gaps (
    lane TEXT NOT NULL,
    source TEXT NOT NULL,
    runs TEXT NOT NULL,
    PRIMARY KEY (lane, source)
  ) STRICT;
  CREATE TABLE IF NOT EXISTS intake (
    seq INTEGER PRIMARY KEY AUTOINCREMENT,
    lane TEXT NOT NULL,
    box BLOB NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS objects (
    seq INTEGER PRIMARY KEY AUTOINCREMENT,
    lane TEXT NOT NULL,
    source TEXT NOT NULL,
    nonce BLOB NOT NULL UNIQUE,
    stream TEXT NOT NULL,
    kind TEXT NOT NULL,
    state TEXT NOT NULL,
    due INTEGER NOT NULL,
    month TEXT NOT NULL,
    header TEXT,
    covered INTEGER,
    box BLOB NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS app_history (
    lane TEXT NOT NULL,
    name TEXT NOT NULL,
    expires INTEGER NOT NULL,
    box BLOB NOT NULL,
    PRIMARY KEY (lane, name)
  ) STRICT;
  CREATE INDEX IF NOT EXISTS history_by_expiry ON app_history (expires);
  CREATE INDEX IF NOT EXISTS intake_by_lane ON intake (lane, seq);
  CREATE INDEX IF NOT EXISTS objects_by_state ON objects (lane, state, month, source, seq);
  CREATE INDEX IF NOT EXISTS objects_by_stream ON objects (stream, seq);
  CREATE INDEX IF NOT EXISTS stored_by_due ON objects (due) WHERE state = 'anchored';
`;

/**
 * Extracts the enrolment's name from a lane's name, which also contains a pseudonym of the enrolment's keys.
 */
export const enrolmentOfLane = (lane: string): string => lane.split('/')[0] ?? '';

/**
 * The gateway's SQLite file, which holds the queues of all its enrolments. Every change is a synced
 * transaction.
 */
export class QueueDatabase extends SqliteFile {
  /** @throws GatewayError `already-running` when another process has the file open, `queue-failed` */
  constructor(file: string) {
    try {
      super(file, SCHEMA);
      this.repairWhenDamaged((lossy) => {
        if (lossy.length > 0) for (const lane of this.lanes()) this.setNumber(`${lane}:damaged`, 1);
      });
    } catch (cause) {
      throw failureToOpen(cause);
    }
    try {
      // A write takes the lock that keeps other processes out.
      this.setNumber('opened', 1);
    } catch (cause) {
      this.close();
      throw failureToOpen(cause);
    }
  }

  /**
   * Prepares a queue that may come from a backup or a copied folder, which is any queue at a start. Its objects
   * may have been sent since, and readings that were added to such an object would be taken for stored.
   */
  static markRestored(file: string): void {
    const queue = new QueueDatabase(file);
    try {
      queue.run("UPDATE objects SET state = 'sending' WHERE state = 'ready'");
    } catch (cause) {
      throw failureToOpen(cause);
    } finally {
      queue.close();
    }
  }

  /** Atomic, and durable when it returns. @throws GatewayError `queue-failed` */
  override transaction<T>(work: () => T): T {
    try {
      return super.transaction(work);
    } catch (cause) {
      if (cause instanceof GatewayError) throw cause;
      throw new GatewayError('queue-failed', {}, { cause });
    }
  }

  /** The bytes in use. Pages of deleted rows are reused and do not count. */
  get bytes(): number {
    const pragma = (name: string): number => Number(this.get(`PRAGMA ${name}`)?.[name] ?? 0);
    return (pragma('page_count') - pragma('freelist_count')) * pragma('page_size');
  }

  number(name: string): number | undefined {
    const row = this.get('SELECT value FROM meta WHERE name = ?', name);
    return row === undefined ? undefined : Number(row['value']);
  }

  setNumber(name: string, value: number): void {
    this.run('INSERT OR REPLACE INTO meta VALUES (?, ?)', name, value);
  }

  /** The most recent member set of a network that any lane has verified. */
  memberTrust(chainId: Uint8Array): MemberTrust | null {
    const row = this.get('SELECT from_height, hash, time_ms FROM members WHERE chain = ?', chainId);
    if (!(row?.['hash'] instanceof Uint8Array)) return null;
    return { fromHeight: Number(row['from_height']), hash: row['hash'], timeMs: Number(row['time_ms']) };
  }

  /** Stores the verified members, unless another lane has stored newer ones. */
  keepMemberTrust(chainId: Uint8Array, { fromHeight, hash, timeMs }: MemberTrust): void {
    const sql = `INSERT INTO members VALUES (?, ?, ?, ?) ON CONFLICT (chain) DO UPDATE
      SET from_height = excluded.from_height, hash = excluded.hash, time_ms = excluded.time_ms
      WHERE (excluded.from_height, excluded.time_ms) > (from_height, time_ms)`;
    this.run(sql, chainId, fromHeight, hash, timeMs);
  }

  /** The number of sources, in all lanes, that have ever sent a reading. */
  get sources(): number {
    return this.count('SELECT count(*) AS n FROM counters');
  }

  /** The number of readings in all lanes that are not on the ledger yet, and the number of their sources. */
  get waitingReadings(): { readings: number; sources: number } {
    const row = this.get('SELECT sum(waiting) AS n, count(*) AS m FROM counters WHERE waiting > 0');
    return { readings: Number(row?.['n'] ?? 0), sources: Number(row?.['m'] ?? 0) };
  }

  /** The lanes that have any rows. */
  lanes(): string[] {
    const sql = 'SELECT lane FROM counters UNION SELECT lane FROM intake UNION SELECT lane FROM objects';
    return this.all(sql).map((row) => String(row['lane']));
  }

  /** A lane's backlog: the number of unsent readings, and the number of queue rows of any kind. */
  unsentOf(lane: string): { readings: number; rows: number } {
    const count = (sql: string): number => this.count(sql, lane);
    return {
      readings: count('SELECT sum(waiting) AS n FROM counters WHERE lane = ?'),
      rows:
        count('SELECT count(*) AS n FROM intake WHERE lane = ?') +
        count("SELECT count(*) AS n FROM objects WHERE lane = ? AND state IN ('ready', 'sending')"),
    };
  }

  /** Deletes the stored objects, and the days of the apps' history, that are too old to be sent again. */
  expireStored(nowMs: number): void {
    this.transaction(() => {
      this.run("DELETE FROM objects WHERE state = 'anchored' AND due < ?", nowMs - KEPT_MS);
      this.run('DELETE FROM app_history WHERE expires < ?', nowMs);
    });
  }

  /** Deletes the oldest copies of objects that the ledger has. The last day's stay, because no backup may have them yet. */
  evictStored(nowMs: number): void {
    const sql = `DELETE FROM objects WHERE seq IN (SELECT seq FROM objects
      WHERE state = 'anchored' AND due < ? AND coalesce(covered, 0) = 0 ORDER BY due LIMIT ?)`;
    this.transaction(() => this.run(sql, nowMs - DAY_MS, EVICTED_MAX));
  }

  /** Deletes a lane's rows. @returns the number of unsent readings that were discarded */
  giveUp(lane: string): number {
    return this.transaction(() => {
      const { readings } = this.unsentOf(lane);
      for (const table of ['counters', 'gaps', 'intake', 'objects', 'app_history'] as const)
        this.run(`DELETE FROM ${table} WHERE lane = ?`, lane);
      for (const name of ['height', 'anchored', 'damaged'])
        this.run('DELETE FROM meta WHERE name = ?', `${lane}:${name}`);
      return readings;
    });
  }

  /** The number in the column `n` of a query's first row; 0 if there is none. */
  count(sql: string, ...values: SQLInputValue[]): number {
    return Number(this.get(sql, ...values)?.['n'] ?? 0);
  }
}

const failureToOpen = (cause: unknown): GatewayError =>
  new GatewayError(isFileInUse(cause) ? 'already-running' : 'queue-failed', {}, { cause });
