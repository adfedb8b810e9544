/** Acknowledged messages that are not in a record yet, encrypted in one SQLite file. Each change is synced before it returns. */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { CryptoError, draftKeys, draftSlot, fromHex, toHex, type DraftKeys, type PersonKeys } from '#crypto';
import { Hl7Error } from '#client/clinical/hl7';
import { sealFile, unsealFile } from '#client/fhir';
import { SqliteFile } from '../sqlite-file.ts';
import type { HoldReason } from './hold.ts';

const LIMITS = { messagesMax: 50_000, bytesMax: 512 * 1024 * 1024 };
/** Recent messages that are recognised without opening a record. An older repeat is filed again and changes nothing. */
const SEEN_MAX = 1_000_000;
const SECRET_NAME = 'hl7 inbox';
const PATIENT_NAME = 'patient';

const SCHEMA = `
  PRAGMA secure_delete = ON;
  CREATE TABLE IF NOT EXISTS secret (id INTEGER PRIMARY KEY, box BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS seen (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    digest TEXT NOT NULL UNIQUE,
    control TEXT NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS waiting (
    id INTEGER PRIMARY KEY,
    receivedMs INTEGER NOT NULL,
    dueMs INTEGER NOT NULL,
    urgent INTEGER NOT NULL,
    bytes INTEGER NOT NULL,
    reason TEXT
  ) STRICT;
  CREATE TABLE IF NOT EXISTS bodies (id INTEGER PRIMARY KEY REFERENCES waiting ON DELETE CASCADE, box BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS identities (identity TEXT PRIMARY KEY, slot TEXT NOT NULL, patient BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS subjects (id INTEGER PRIMARY KEY REFERENCES waiting ON DELETE CASCADE, patient BLOB NOT NULL) STRICT;
  CREATE INDEX IF NOT EXISTS seen_by_control ON seen (control);
  CREATE INDEX IF NOT EXISTS waiting_by_due ON waiting (dueMs, id);
`;

export interface Arrival {
  /** Identifies the content. */
  readonly digest: string;
  /** The sender and the control id. */
  readonly control: string;
  readonly original: Uint8Array;
  readonly isUrgent: boolean;
}

export interface InboxEntry {
  readonly id: number;
  readonly receivedMs: number;
  readonly urgent: 0 | 1;
  readonly bytes: number;
  /** Null until the first attempt to file it. */
  readonly reason: HoldReason | null;
}

export interface InboxCounts {
  readonly queued: number;
  readonly held: number;
  /** Held messages with an urgent result. */
  readonly urgent: number;
  readonly bytes: number;
}

export class Inbox {
  readonly #database: SqliteFile;
  readonly #keys: DraftKeys;
  readonly #limits: typeof LIMITS;
  /** Whether the log may hold a finished message, as it can after a crash. */
  #hasFinished = true;

  /** @throws CryptoError if the inbox is another account's, and SQLite's error if another process has it open */
  constructor(directory: string, person: PersonKeys, limits = LIMITS) {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    this.#limits = limits;
    this.#database = new SqliteFile(join(directory, 'inbox.sqlite'), SCHEMA);
    try {
      // The inbox has a secret of its own, so replacing the account's keys means sealing only that again.
      const candidates = [person, ...(person.former ?? [])].map(({ root, id }) => draftKeys(root, id));
      const [row] = this.#database.all<{ box: Uint8Array }>('SELECT box FROM secret');
      const secret = row === undefined ? randomBytes(32) : unsealFile(candidates, SECRET_NAME, row.box);
      this.#database.run(
        'INSERT OR REPLACE INTO secret VALUES (1, ?)',
        sealFile(draftKeys(person.root, person.id), SECRET_NAME, secret),
      );
      this.#keys = draftKeys(secret, person.id);
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  close(): void {
    this.#database.close();
  }

  /** Stores all parts of one message, or none. @throws Hl7Error if the inbox is full */
  add(arrivals: readonly Arrival[]): 'new' | 'repeated' | 'control-id-reused' {
    const isSeen = (column: 'digest' | 'control', text: string): boolean =>
      this.#database.all(`SELECT 1 FROM seen WHERE ${column} = ? LIMIT 1`, this.#blind(text)).length > 0;
    if (arrivals.every(({ digest }) => isSeen('digest', digest))) return 'repeated';
    const isReused = arrivals.some(({ control }) => isSeen('control', control));
    this.#database.transaction(() => {
      for (const { digest, control, original, isUrgent } of arrivals) {
        const [row] = this.#database.all<{ id: number }>(
          'INSERT OR IGNORE INTO seen VALUES (NULL, ?, ?) RETURNING id',
          this.#blind(digest),
          this.#blind(control),
        );
        if (row === undefined) continue;
        this.#database.run(
          'INSERT INTO waiting VALUES (?, ?, 0, ?, ?, NULL)',
          row.id,
          Date.now(),
          Number(isUrgent),
          original.length,
        );
        this.#database.run(
          'INSERT INTO bodies VALUES (?, ?)',
          row.id,
          sealFile(this.#keys, String(row.id), original),
        );
        this.#database.run('DELETE FROM seen WHERE id <= ?', row.id - SEEN_MAX);
      }
      const { queued, held, bytes } = this.counts();
      if (queued + held > this.#limits.messagesMax || bytes > this.#limits.bytesMax)
        throw new Hl7Error('internal', 'the inbox is full: resolve held messages, then send this one again');
    });
    return isReused ? 'control-id-reused' : 'new';
  }

  /** @throws CryptoError if the message is damaged */
  read(id: number): Uint8Array {
    const [row] = this.#database.all<{ box: Uint8Array }>('SELECT box FROM bodies WHERE id = ?', id);
    return unsealFile([this.#keys], String(id), row?.box ?? new Uint8Array());
  }

  /** New messages in the order of arrival, then the held ones whose next attempt is due. */
  due(limit: number): InboxEntry[] {
    return this.#database.all(
      'SELECT * FROM waiting WHERE dueMs <= ? ORDER BY dueMs, id LIMIT ?',
      Date.now(),
      limit,
    );
  }

  /** Urgent messages first, then the newest. */
  held(offset: number, limit: number): InboxEntry[] {
    return this.#database.all(
      'SELECT * FROM waiting WHERE reason NOT NULL ORDER BY urgent DESC, id DESC LIMIT ? OFFSET ?',
      limit,
      offset,
    );
  }

  /** The ids of the held messages that have an urgent result. */
  heldUrgent(): number[] {
    return this.#database
      .all<InboxEntry>('SELECT id FROM waiting WHERE urgent AND reason NOT NULL')
      .map(({ id }) => id);
  }

  findHeld(id: number): InboxEntry | undefined {
    return this.#database.all<InboxEntry>('SELECT * FROM waiting WHERE id = ? AND reason NOT NULL', id)[0];
  }

  counts(): InboxCounts {
    const sql = `SELECT count(*) - count(reason) AS queued, count(reason) AS held,
      total(urgent AND reason NOT NULL) AS urgent, total(bytes) AS bytes FROM waiting`;
    return { ...this.#database.all<InboxCounts>(sql)[0] } as InboxCounts;
  }

  hold(entries: readonly { id: number; reason: HoldReason; dueMs: number }[]): void {
    this.#database.transaction(() => {
      for (const { id, reason, dueMs } of entries)
        this.#database.run('UPDATE waiting SET reason = ?, dueMs = ? WHERE id = ?', reason, dueMs, id);
    });
  }

  /** Makes every held message due, behind the new ones. */
  retryAll(): void {
    this.#database.run('UPDATE waiting SET dueMs = 1 WHERE dueMs > 1');
  }

  /** Removes messages that are in a record now. */
  finish(ids: readonly number[]): void {
    this.#hasFinished = true;
    this.#database.run(
      'DELETE FROM waiting WHERE id IN (SELECT value FROM json_each(?))',
      JSON.stringify(ids),
    );
  }

  /** Removes finished messages from the write-ahead log too, where a later erasure would not reach them. */
  scrub(): void {
    if (!this.#hasFinished) return;
    this.#database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
    this.#hasFinished = false;
  }

  /** Also forgets the message, so that a mistake can be undone by sending it again. */
  discard(id: number): void {
    this.#database.transaction(() => {
      this.finish([id]);
      this.#database.run('DELETE FROM seen WHERE id = ?', id);
    });
  }

  /** Remembers the patients, by hex id, whom identities have matched. See `identitiesOf`. */
  remember(matches: ReadonlyMap<string, string>): void {
    const changed = [...matches].filter(([identity, patient]) => this.patientWith([identity]) !== patient);
    if (changed.length === 0) return;
    this.#database.transaction(() => {
      for (const [identity, patient] of changed)
        this.#database.run(
          'INSERT OR REPLACE INTO identities VALUES (?, ?, ?)',
          this.#blind(identity),
          this.#blind(patient),
          this.#sealPatient(patient),
        );
    });
  }

  /** The patient whom one of these identities has matched before. */
  patientWith(identities: readonly string[]): string | undefined {
    const sql = 'SELECT patient FROM identities WHERE identity IN (SELECT value FROM json_each(?))';
    return this.#readPatient(sql, JSON.stringify(identities.map((one) => this.#blind(one))));
  }

  /** The patient whom a waiting message is known to be about. */
  subjectOf(id: number): string | undefined {
    return this.#readPatient('SELECT patient FROM subjects WHERE id = ?', id);
  }

  setSubject(id: number, patient: string): void {
    this.#database.run('INSERT OR REPLACE INTO subjects VALUES (?, ?)', id, this.#sealPatient(patient));
  }

  forgetPatient(patient: string): void {
    this.#hasFinished = true;
    this.#database.run('DELETE FROM identities WHERE slot = ?', this.#blind(patient));
  }

  #blind(text: string): string {
    return toHex(draftSlot(this.#keys, text)).slice(0, 32);
  }

  #sealPatient(patient: string): Uint8Array {
    return sealFile(this.#keys, PATIENT_NAME, fromHex(patient));
  }

  /** Undefined for a damaged row too, which must not stop the feed. */
  #readPatient(sql: string, value: string | number): string | undefined {
    const [row] = this.#database.all<{ patient: Uint8Array }>(sql, value);
    try {
      return row && toHex(unsealFile([this.#keys], PATIENT_NAME, row.patient));
    } catch (error) {
      if (error instanceof CryptoError) return undefined;
      throw error;
    }
  }
}
