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
import { streamKey, type ReadingStream, type StreamObject } from '../upload/stream.ts';

/** The queue size at which no more readings are accepted. A day of 50 sources at 1 Hz takes about 0.5 GB. */
export const QUEUE_BYTES_MAX = 8 * 1024 * 1024 * 1024;

/**
 * - `sending`: an upload has begun, so the ledger may have it.
 * - `anchored`: the ledger has it.
 * - `provisional`: the ledger has it until the next permanent upload replaces it.
 * - `replacing`: it holds the readings of provisional objects and no others, so deleting it loses nothing.
 * - `merged`: left by a gateway of release 0.5.0 or earlier; see `unmerge.ts`.
 */
const STATES = ['ready', 'sending', 'anchored', 'provisional', 'replacing', 'merged'] as const;
export type QueuedObjectState = (typeof STATES)[number];

/**
 * The numbers stored for each lane. `repaired` is the last term for which lost objects were requeued.
 * `damaged` is 1 from the loss of a row until `takeLoss`.
 */
type LaneNumber = 'height' | 'term' | 'anchored' | 'repaired' | 'damaged';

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
  /** 32 unpredictable bytes. */
  readonly nonce: Uint8Array;
  readonly object: StreamObject;
  /** When its stream is to be merged. */
  readonly dueMs: number;
  readonly state?: 'ready' | 'replacing';
}

/** The size of a lane's provisional objects. */
export interface ProvisionalSize {
  readonly objects: number;
  readonly bytes: number;
  /** The pseudonyms of their streams. */
  readonly streams: ReadonlySet<string>;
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
      .flatMap((row) => {
        const content = this.#open('intake', 'intake', row);
        return content === undefined ? [] : { seq: Number(row['seq']), entry: decodeIntakeEntry(content) };
      });
  }

  /** After damage, counts the waiting readings again. @returns how many are gone, or undefined if nothing was damaged */
  takeLoss(): number | undefined {
    if (this.number('damaged') !== 1) return undefined;
    const counts = new Map<string, number>();
    const count = (source: string, readings: number): void =>
      void counts.set(source, (counts.get(source) ?? 0) + readings);
    for (const { entry } of this.intake(-1)) count(entry.source, entry.readings.length);
    const unsent = "SELECT seq FROM objects WHERE lane = ? AND state IN ('ready', 'sending')";
    for (const { seq } of this.#file.all<{ seq: number }>(unsent, this.lane)) {
      const object = this.at(seq)?.object;
      if (object) count(object.stream.source, object.samples.length);
    }
    return this.transaction(() => {
      const { readings } = this.#file.unsentOf(this.lane);
      this.#file.run('UPDATE counters SET waiting = 0 WHERE lane = ?', this.lane);
      for (const [source, waiting] of counts) this.addWaiting({ source }, waiting);
      this.setNumber('damaged', 0);
      return Math.max(0, readings - this.#file.unsentOf(this.lane).readings);
    });
  }

  /** Deletes the messages up to `seq`, which are now in objects. Call it within a transaction. */
  dropIntake(seq: number): void {
    this.#file.run('DELETE FROM intake WHERE lane = ? AND seq <= ?', this.lane, seq);
  }

  /** A nonce that is always the same for this name, and that only this enrolment can compute. */
  nonceFor(name: string): Uint8Array {
    return this.#seal.digest(`nonce:${name}`);
  }

  /** Queues an object, unless the queue has its nonce already. Call it within a transaction. */
  add({ nonce, object, dueMs, state = 'ready' }: NewQueuedObject): void {
    const { changes } = this.#file.run(
      `INSERT INTO objects (lane, source, nonce, stream, kind, state, due, month, box)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (nonce) DO NOTHING`,
      this.lane,
      this.#seal.pseudonym(object.stream.source),
      nonce,
      this.#seal.pseudonym(streamKey(object.stream)),
      object.kind,
      state,
      dueMs,
      object.stream.day.slice(0, 7),
      this.#seal.seal(`object:${toHex(nonce)}`, encodeStreamObject(object)),
    );
    if (changes === 0) this.addWaiting(object.stream, -object.samples.length);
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
  waiting(month: string, limit: number, except: readonly number[]): QueuedObject[] {
    return this.#objects(
      `SELECT o.* FROM objects AS o JOIN (
           SELECT seq, row_number() OVER (PARTITION BY source ORDER BY seq) AS turn FROM objects
             WHERE lane = ? AND state IN ('ready', 'sending') AND month = ?
               AND seq NOT IN (SELECT value FROM json_each(?))
         ) AS t ON t.seq = o.seq ORDER BY t.turn, o.seq LIMIT ?`,
      this.lane,
      month,
      JSON.stringify(except),
      limit,
    );
  }

  get waitingObjects(): number {
    return this.count('ready') + this.count('sending') + this.count('replacing');
  }

  count(state: QueuedObjectState): number {
    return this.#file.count(
      'SELECT count(*) AS n FROM objects WHERE lane = ? AND state = ?',
      this.lane,
      state,
    );
  }

  /** The objects in this state, oldest first. */
  list(state: 'provisional' | 'replacing'): QueuedObject[] {
    return this.#objects('SELECT * FROM objects WHERE lane = ? AND state = ? ORDER BY seq', this.lane, state);
  }

  at(seq: number): QueuedObject | undefined {
    return this.#objects('SELECT * FROM objects WHERE seq = ?', seq)[0];
  }

  get provisionalSize(): ProvisionalSize {
    const rows = this.#file.all(
      "SELECT stream, length(box) AS bytes FROM objects WHERE lane = ? AND state = 'provisional'",
      this.lane,
    );
    return {
      objects: rows.length,
      bytes: rows.reduce((sum, row) => sum + Number(row['bytes']), 0),
      streams: new Set(rows.map((row) => String(row['stream']))),
    };
  }

  /** The months that have provisional objects. */
  provisionalMonths(): string[] {
    return this.#file
      .all("SELECT DISTINCT month FROM objects WHERE lane = ? AND state = 'provisional'", this.lane)
      .map((row) => String(row['month']));
  }

  /** The streams whose provisional objects are due to be merged. */
  dueStreams(nowMs: number): string[] {
    return this.#file
      .all(
        "SELECT DISTINCT stream FROM objects WHERE lane = ? AND state = 'provisional' AND due <= ?",
        this.lane,
        nowMs,
      )
      .map((row) => String(row['stream']));
  }

  /** Leaves the provisional objects on the ledger for good. Call it within a transaction. */
  keepProvisional(): void {
    this.#deleteAll('replacing');
    this.#file.run(
      "UPDATE objects SET state = 'anchored' WHERE lane = ? AND state = 'provisional'",
      this.lane,
    );
  }

  get anchoredObjects(): number {
    return this.number('anchored') ?? 0;
  }

  /** The stream's segment whose upload has not begun, and which can therefore still grow. */
  unsentSegment(stream: ReadingStream): QueuedObject | undefined {
    return this.#objects(
      "SELECT * FROM objects WHERE stream = ? AND kind = 'segment' AND state = 'ready' ORDER BY seq DESC LIMIT 1",
      this.#seal.pseudonym(streamKey(stream)),
    )[0];
  }

  /** The number of a stream's readings that have an object of their own. */
  spotsOf(stream: ReadingStream): number {
    return this.#file.count(
      "SELECT count(*) AS n FROM objects WHERE stream = ? AND kind = 'spot'",
      this.#seal.pseudonym(streamKey(stream)),
    );
  }

  /**
   * Marks objects whose upload begins, since the ledger may have them from now on. Call it within a
   * transaction.
   */
  markSending(objects: readonly QueuedObject[]): void {
    for (const { seq } of objects) this.#file.run("UPDATE objects SET state = 'sending' WHERE seq = ?", seq);
  }

  /** Notes that the ledger has an object. Call it within a transaction. */
  markAnchored({ seq, state, object }: QueuedObject, header: CID, isProvisional = false): void {
    this.#file.run(
      'UPDATE objects SET state = ?, header = ? WHERE seq = ?',
      isProvisional ? 'provisional' : 'anchored',
      header.toString(),
      seq,
    );
    this.setNumber('anchored', this.anchoredObjects + 1);
    // A replacement removes the provisional records, and any other anchor outdates a waiting replacement.
    this.#deleteAll(state === 'replacing' ? 'provisional' : 'replacing');
    if (state !== 'replacing') this.addWaiting(object.stream, -object.samples.length);
  }

  /** The objects that the ledger acknowledged, without their readings. */
  sent(): Pick<QueuedObject, 'seq' | 'recordId'>[] {
    return this.#file
      .all(
        `SELECT seq, nonce FROM objects
           WHERE lane = ? AND state IN ('anchored', 'provisional') AND coalesce(covered, 0) = 0`,
        this.lane,
      )
      .map((row) => ({ seq: Number(row['seq']), recordId: this.#recordIdOf(bytesOf(row['nonce'])) }));
  }

  /**
   * Requeues an object that the network has lost. Call it within a transaction.
   * @param lost its `nonce` and `amends` may have been changed, to make it a new record
   */
  sendAgain(lost: QueuedObject): void {
    const { seq, nonce, object } = lost;
    this.#file.run(
      "UPDATE objects SET state = 'sending', header = NULL, nonce = ? WHERE seq = ?",
      nonce,
      seq,
    );
    this.replace(lost, object);
    this.addWaiting(object.stream, object.samples.length);
  }

  /** Changes the count of the readings that the ledger does not have yet. Call it within a transaction. */
  addWaiting({ source }: Pick<ReadingStream, 'source'>, readings: number): void {
    this.#file.run(
      'UPDATE counters SET waiting = max(0, waiting + ?) WHERE lane = ? AND source = ?',
      readings,
      this.lane,
      this.#seal.pseudonym(source),
    );
  }

  /** Call it within a transaction. */
  delete({ seq }: QueuedObject): void {
    this.#file.run('DELETE FROM objects WHERE seq = ?', seq);
  }

  /** The waiting objects into which an earlier release copied others, newest first. */
  mergedObjects(): number[] {
    return this.#file
      .all(
        `SELECT seq FROM objects WHERE lane = ?1 AND state IN ('ready', 'sending')
           AND seq IN (SELECT covered FROM objects WHERE lane = ?1) ORDER BY seq DESC`,
        this.lane,
      )
      .map((row) => Number(row['seq']));
  }

  /** The objects that an earlier release copied into this one. */
  partsOf({ seq }: QueuedObject): QueuedObject[] {
    return this.#objects('SELECT * FROM objects WHERE lane = ? AND covered = ?', this.lane, seq);
  }

  /** Makes those objects independent again. Call it within a transaction. */
  releaseParts({ seq }: QueuedObject): void {
    this.#file.run(
      `UPDATE objects SET covered = NULL, state = iif(state = 'merged', 'sending', state)
         WHERE lane = ? AND covered = ?`,
      this.lane,
      seq,
    );
  }

  #deleteAll(state: QueuedObjectState): void {
    this.#file.run('DELETE FROM objects WHERE lane = ? AND state = ?', this.lane, state);
  }

  #objects(sql: string, ...values: (string | number)[]): QueuedObject[] {
    return this.#file.all(sql, ...values).flatMap((row) => this.#objectOf(row) ?? []);
  }

  /** Deletes a row that cannot be decrypted, because it would stop the lane for ever. The lane's name vouches for the key. */
  #open(table: 'intake' | 'objects', place: string, row: Record<string, unknown>): unknown {
    const content = this.#seal.tryOpen(place, bytesOf(row['box']));
    if (content !== undefined) return content;
    this.setNumber('damaged', 1);
    this.#file.run(`DELETE FROM ${table} WHERE seq = ?`, Number(row['seq']));
    return undefined;
  }

  #objectOf(row: Record<string, unknown>): QueuedObject | undefined {
    const nonce = bytesOf(row['nonce']);
    const content = this.#open('objects', `object:${toHex(nonce)}`, row);
    if (content === undefined) return undefined;
    return {
      seq: Number(row['seq']),
      nonce,
      recordId: this.#recordIdOf(nonce),
      stream: String(row['stream']),
      state: STATES.find((one) => one === row['state']) ?? 'anchored',
      month: String(row['month']),
      header: typeof row['header'] === 'string' ? parseLink(row['header']) : null,
      object: decodeStreamObject(content),
    };
  }
}

const bytesOf = (value: unknown): Uint8Array =>
  value instanceof Uint8Array ? Uint8Array.from(value) : new Uint8Array();
