import { parseLink, toHex, type CID } from '#crypto';
import type { DiskCipher } from './disk-encryption.ts';
import {
  decodeIntakeEntry,
  decodeStreamObject,
  encodeIntakeEntry,
  encodeStreamObject,
  type IntakeEntry,
} from './codec.ts';
import type { QueueDatabase } from './database.ts';
import type { CounterGaps, SourceCounters } from '../intake/source-counters.ts';
import { streamKey, type StreamObject, type StreamSample } from '../upload/stream.ts';

/** The queue size at which no more readings are accepted. A day of 50 sources at 1 Hz takes about 0.5 GB. */
export const QUEUE_BYTES_MAX = 8 * 1024 * 1024 * 1024;

/**
 * - `sending`: an upload has begun, so the ledger may have it.
 * - `anchored`: the ledger has it.
 * - `provisional`: the ledger has it until the next permanent upload replaces it.
 * - `merged`: it is never sent, because a day object contains its readings.
 */
const STATES = ['ready', 'sending', 'anchored', 'provisional', 'merged'] as const;
export type QueuedObjectState = (typeof STATES)[number];

/** The numbers stored for each lane. `repaired` is the last term for which lost objects were requeued. */
type LaneNumber = 'height' | 'term' | 'anchored' | 'repaired';

export interface QueuedObject {
  readonly seq: number;
  readonly nonce: Uint8Array;
  /** The record id, derived from the nonce, the patient and the gateway. */
  readonly recordId: Uint8Array;
  /** Pseudonym of the stream. */
  readonly stream: string;
  readonly state: QueuedObjectState;
  readonly month: string;
  readonly header: CID | null;
  readonly object: StreamObject;
}

export interface NewQueuedObject {
  /** 32 random bytes. */
  readonly nonce: Uint8Array;
  readonly object: StreamObject;
  /** When its stream is to be compacted. */
  readonly dueMs: number;
}

/**
 * One enrolment's part of the gateway's queue. Every reading is sealed under the enrolment's own key, and no
 * SQL statement touches another lane. Only counts, pseudonyms, months and due times are stored in the clear.
 */
export class EnrolmentQueue {
  /** The enrolment's name and a pseudonym of its keys. It is stored in the clear. */
  readonly lane: string;
  readonly #file: QueueDatabase;
  readonly #seal: DiskCipher;
  readonly #recordIdOf: (nonce: Uint8Array) => Uint8Array;

  constructor(
    file: QueueDatabase,
    init: { name: string; seal: DiskCipher; recordIdOf: (nonce: Uint8Array) => Uint8Array },
  ) {
    this.#file = file;
    this.#seal = init.seal;
    this.#recordIdOf = init.recordIdOf;
    this.lane = `${init.name}/${init.seal.pseudonym('lane').slice(0, 16)}`;
  }

  /** Atomic, and durable when it returns. @throws GatewayError `queue-failed` */
  transaction<T>(work: () => T): T {
    return this.#file.transaction(work);
  }

  number(name: LaneNumber): number | undefined {
    return this.#file.number(`${this.lane}:${name}`);
  }

  setNumber(name: LaneNumber, value: number): void {
    this.#file.setNumber(`${this.lane}:${name}`, value);
  }

  /** The counters that have been accepted from a source. */
  countersOf(source: string): SourceCounters {
    const key = [this.lane, this.#seal.pseudonym(source)];
    const runs = this.#file.get('SELECT runs FROM gaps WHERE lane = ? AND source = ?', ...key)?.['runs'];
    const last = this.#file.count('SELECT last AS n FROM counters WHERE lane = ? AND source = ?', ...key);
    return { last, gaps: typeof runs === 'string' ? (JSON.parse(runs) as CounterGaps) : [] };
  }

  /** Readings of a source that the ledger does not have yet. */
  waitingOf(source: string): number {
    const key = [this.lane, this.#seal.pseudonym(source)];
    return this.#file.count('SELECT waiting AS n FROM counters WHERE lane = ? AND source = ?', ...key);
  }

  /** Stores received readings and their source's counters. Call it within a transaction. */
  accept(entry: IntakeEntry, { last, gaps }: SourceCounters): void {
    const source = this.#seal.pseudonym(entry.source);
    this.#file.run(
      `INSERT INTO counters VALUES (?, ?, ?, ?)
         ON CONFLICT DO UPDATE SET last = excluded.last, waiting = waiting + excluded.waiting`,
      this.lane,
      source,
      last,
      entry.readings.length,
    );
    if (gaps.length === 0)
      this.#file.run('DELETE FROM gaps WHERE lane = ? AND source = ?', this.lane, source);
    else
      this.#file.run('INSERT OR REPLACE INTO gaps VALUES (?, ?, ?)', this.lane, source, JSON.stringify(gaps));
    const box = this.#seal.seal('intake', encodeIntakeEntry(entry));
    this.#file.run('INSERT INTO intake (lane, box) VALUES (?, ?)', this.lane, box);
  }

  get intakeRows(): number {
    return this.#file.count('SELECT count(*) AS n FROM intake WHERE lane = ?', this.lane);
  }

  /** The oldest messages that are not in an object yet. */
  intake(limit: number): { seq: number; entry: IntakeEntry }[] {
    return this.#file
      .all('SELECT seq, box FROM intake WHERE lane = ? ORDER BY seq LIMIT ?', this.lane, limit)
      .map((row) => ({
        seq: Number(row['seq']),
        entry: decodeIntakeEntry(this.#seal.open('intake', bytesOf(row['box']))),
      }));
  }

  /** Deletes the messages up to `seq`, which are now in objects. Call it within a transaction. */
  dropIntake(seq: number): void {
    this.#file.run('DELETE FROM intake WHERE lane = ? AND seq <= ?', this.lane, seq);
  }

  /** Queues an object. Call it within a transaction. @returns its sequence number */
  add({ nonce, object, dueMs }: NewQueuedObject): number {
    const { lastInsertRowid } = this.#file.run(
      `INSERT INTO objects (lane, source, nonce, stream, kind, state, due, month, box)
         VALUES (?, ?, ?, ?, ?, 'ready', ?, ?, ?)`,
      this.lane,
      this.#seal.pseudonym(object.stream.source),
      nonce,
      this.#seal.pseudonym(streamKey(object.stream)),
      object.kind,
      dueMs,
      object.stream.day.slice(0, 7),
      this.#seal.seal(`object:${toHex(nonce)}`, encodeStreamObject(object)),
    );
    return Number(lastInsertRowid);
  }

  /** Replaces the contents of a queued object. Call it within a transaction. */
  replace({ nonce, seq }: QueuedObject, object: StreamObject): void {
    const box = this.#seal.seal(`object:${toHex(nonce)}`, encodeStreamObject(object));
    this.#file.run('UPDATE objects SET box = ? WHERE seq = ?', box, seq);
  }

  /** Months that have data to send, oldest first. */
  waitingMonths(): string[] {
    const rows = this.#file.all(
      `SELECT month, min(seq) AS first FROM objects
         WHERE lane = ? AND state IN ('ready', 'sending') GROUP BY month ORDER BY first`,
      this.lane,
    );
    return rows.map((row) => String(row['month']));
  }

  /**
   * A month's unsent objects, interleaved by source: each source's oldest first, then each source's second,
   * and so on.
   */
  waiting(month: string, limit: number): QueuedObject[] {
    return this.#objects(
      `SELECT o.* FROM objects AS o JOIN (
           SELECT seq, row_number() OVER (PARTITION BY source ORDER BY seq) AS turn FROM objects
             WHERE lane = ? AND state IN ('ready', 'sending') AND month = ?
         ) AS t ON t.seq = o.seq ORDER BY t.turn, o.seq LIMIT ?`,
      this.lane,
      month,
      limit,
    );
  }

  get waitingObjects(): number {
    return this.#file.count(
      "SELECT count(*) AS n FROM objects WHERE lane = ? AND state IN ('ready', 'sending')",
      this.lane,
    );
  }

  /**
   * Whether a permanent object is waiting: a day object, or one that contains the readings of provisional
   * objects. Its first upload replaces all provisional records.
   */
  get isSettling(): boolean {
    const row = this.#file.get(
      `SELECT 1 AS n FROM objects AS o WHERE lane = ? AND state IN ('ready', 'sending') AND (kind = 'day' OR seq IN
         (SELECT covered FROM objects WHERE lane = o.lane AND state = 'provisional')) LIMIT 1`,
      this.lane,
    );
    return row !== undefined;
  }

  /** The provisional objects that no other object covers, oldest first. */
  provisional(): QueuedObject[] {
    return this.#objects(
      "SELECT * FROM objects WHERE lane = ? AND state = 'provisional' AND covered IS NULL ORDER BY seq",
      this.lane,
    );
  }

  /** The months that have provisional objects. */
  provisionalMonths(): string[] {
    return this.#file
      .all("SELECT DISTINCT month FROM objects WHERE lane = ? AND state = 'provisional'", this.lane)
      .map((row) => String(row['month']));
  }

  /**
   * Marks the provisional objects as permanent, because nothing replaced them. Call it within a transaction.
   */
  keepProvisional(): void {
    this.#file.run(
      "UPDATE objects SET state = 'anchored' WHERE lane = ? AND state = 'provisional'",
      this.lane,
    );
  }

  get provisionalObjects(): number {
    return this.#file.count(
      "SELECT count(*) AS n FROM objects WHERE lane = ? AND state = 'provisional' AND covered IS NULL",
      this.lane,
    );
  }

  get anchoredObjects(): number {
    return this.number('anchored') ?? 0;
  }

  /** The stream's segment whose upload has not begun, and which can therefore still grow. */
  unsentSegment(name: string): QueuedObject | undefined {
    return this.#objects(
      `SELECT * FROM objects WHERE stream = ? AND kind = 'segment' AND state = 'ready' AND covered IS NULL
         ORDER BY seq DESC LIMIT 1`,
      this.#seal.pseudonym(name),
    )[0];
  }

  /** The samples of a waiting object, excluding those that another object uploads. */
  newSamples({ seq, object }: QueuedObject): readonly StreamSample[] {
    const covered = (state: string): StreamSample[] =>
      this.#objects(`SELECT * FROM objects WHERE covered = ? AND state ${state}`, seq).flatMap(
        (one) => one.object.samples,
      );
    if (object.kind === 'day') return covered("= 'merged'");
    if (object.covers.length === 0) return object.samples;
    const known = new Set(covered("<> 'merged'").map(({ timeMs, values }) => [timeMs, ...values].join()));
    return object.samples.filter(({ timeMs, values }) => !known.has([timeMs, ...values].join()));
  }

  /** Marks objects as `merged`, so that they are not sent. Call it within a transaction. */
  merge(objects: readonly QueuedObject[]): void {
    for (const { seq } of objects) this.#file.run("UPDATE objects SET state = 'merged' WHERE seq = ?", seq);
  }

  /**
   * Marks objects whose upload begins, since the ledger may have them from now on. Call it within a
   * transaction.
   */
  markSending(objects: readonly QueuedObject[]): void {
    for (const { seq } of objects) this.#file.run("UPDATE objects SET state = 'sending' WHERE seq = ?", seq);
  }

  /** Marks an object as anchored, and deletes the objects that it covers. Call it within a transaction. */
  markAnchored(
    { seq, stream, object }: QueuedObject,
    header: CID,
    state: 'anchored' | 'provisional' = 'anchored',
  ): void {
    this.#file.run('UPDATE objects SET state = ?, header = ? WHERE seq = ?', state, header.toString(), seq);
    this.setNumber('anchored', this.anchoredObjects + 1);
    if (object.kind === 'segment') {
      // The readings that came from provisional objects were already counted as sent.
      const before = this.#objects("SELECT * FROM objects WHERE covered = ? AND state = 'provisional'", seq);
      const known = before.reduce((sum, one) => sum + one.object.samples.length, 0);
      this.#noteSent(object, known);
      this.#file.run("DELETE FROM objects WHERE covered = ? AND state = 'provisional'", seq);
      return;
    }
    const merged = this.#objects("SELECT * FROM objects WHERE covered = ? AND state = 'merged'", seq);
    for (const one of merged) this.#noteSent(one.object);
    this.#file.run('DELETE FROM objects WHERE covered = ?', seq);
    this.#file.run("DELETE FROM objects WHERE stream = ? AND kind = 'day' AND seq < ?", stream, seq);
  }

  /** The objects that the ledger acknowledged, without their readings. */
  sent(): Pick<QueuedObject, 'seq' | 'recordId'>[] {
    return this.#file
      .all(
        "SELECT seq, nonce FROM objects WHERE lane = ? AND state IN ('anchored', 'provisional')",
        this.lane,
      )
      .map((row) => ({ seq: Number(row['seq']), recordId: this.#recordIdOf(bytesOf(row['nonce'])) }));
  }

  /** Sequence numbers of the unsent day objects. */
  waitingDays(): number[] {
    return this.#file
      .all(
        "SELECT seq FROM objects WHERE lane = ? AND kind = 'day' AND state IN ('ready', 'sending')",
        this.lane,
      )
      .map((row) => Number(row['seq']));
  }

  at(seq: number): QueuedObject | undefined {
    return this.#objects('SELECT * FROM objects WHERE seq = ?', seq)[0];
  }

  /** Call it within a transaction. */
  markProvisional(seq: number): void {
    this.#file.run("UPDATE objects SET state = 'provisional' WHERE seq = ?", seq);
  }

  /**
   * Requeues an object that the network has lost, unless another object covers it. Call it within a
   * transaction.
   * @param nonce makes it a new record that replaces the lost one
   * @returns the number of readings that were requeued
   */
  sendAgain(seq: number, nonce?: Uint8Array): number {
    const [lost] = this.#objects('SELECT * FROM objects WHERE seq = ? AND coalesce(covered, 0) = 0', seq);
    if (lost === undefined) return 0;
    const { object, recordId, header } = lost;
    // Use `sending` instead of `ready`: a ready segment may still grow, but other objects may already list
    // this id as covered.
    this.#file.run(
      "UPDATE objects SET state = 'sending', header = NULL, nonce = ? WHERE seq = ?",
      nonce ?? lost.nonce,
      seq,
    );
    const successor =
      object.kind === 'day'
        ? { amends: header && { recordId, header } }
        : { covers: [...object.covers, recordId] };
    if (nonce !== undefined) this.replace({ ...lost, nonce }, { ...object, ...successor });
    if (object.kind === 'segment')
      this.#file.run(
        'UPDATE counters SET waiting = waiting + ? WHERE lane = ? AND source = ?',
        object.samples.length,
        this.lane,
        this.#seal.pseudonym(object.stream.source),
      );
    return object.samples.length;
  }

  #noteSent({ samples, stream }: StreamObject, known = 0): void {
    this.#file.run(
      'UPDATE counters SET waiting = max(0, waiting - ?) WHERE lane = ? AND source = ?',
      samples.length - known,
      this.lane,
      this.#seal.pseudonym(stream.source),
    );
  }

  /**
   * The streams that are due for compaction: they have uncovered segments, and no day object waiting to be
   * anchored.
   */
  dueStreams(nowMs: number, limit: number): string[] {
    const rows = this.#file.all(
      `SELECT DISTINCT stream FROM objects AS o
         WHERE lane = ? AND kind = 'segment' AND covered IS NULL AND due <= ?
         AND NOT EXISTS (SELECT 1 FROM objects AS d WHERE d.stream = o.stream AND d.kind = 'day' AND d.state <> 'anchored')
       LIMIT ?`,
      this.lane,
      nowMs,
      limit,
    );
    return rows.map((row) => String(row['stream']));
  }

  /** The day object and the uncovered segments of a stream, oldest first. */
  ofStream(stream: string): QueuedObject[] {
    return this.#objects('SELECT * FROM objects WHERE stream = ? AND covered IS NULL ORDER BY seq', stream);
  }

  /**
   * Records that the object `by` contains the readings of the objects in `seqs`. Call it within a
   * transaction.
   */
  cover(seqs: readonly number[], by: number): void {
    for (const seq of seqs) this.#file.run('UPDATE objects SET covered = ? WHERE seq = ?', by, seq);
  }

  /** Deletes day objects that are too old for late readings to amend. Call it within a transaction. */
  forgetDays(dueBeforeMs: number): void {
    this.#file.run(
      "DELETE FROM objects WHERE lane = ? AND state = 'anchored' AND due < ? AND (kind = 'day' OR covered = 0)",
      this.lane,
      dueBeforeMs,
    );
  }

  #objects(sql: string, ...values: (string | number)[]): QueuedObject[] {
    return this.#file.all(sql, ...values).map((row) => this.#objectOf(row));
  }

  #objectOf(row: Record<string, unknown>): QueuedObject {
    const nonce = bytesOf(row['nonce']);
    return {
      seq: Number(row['seq']),
      nonce,
      recordId: this.#recordIdOf(nonce),
      stream: String(row['stream']),
      state: STATES.find((one) => one === row['state']) ?? 'anchored',
      month: String(row['month']),
      header: typeof row['header'] === 'string' ? parseLink(row['header']) : null,
      object: decodeStreamObject(this.#seal.open(`object:${toHex(nonce)}`, bytesOf(row['box']))),
    };
  }
}

const bytesOf = (value: unknown): Uint8Array =>
  value instanceof Uint8Array ? Uint8Array.from(value) : new Uint8Array();
