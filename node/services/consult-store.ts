import { DAY_MS } from '#base';
import { concatBytes, decode, encode, equalBytes } from '#crypto';
import { readPerson, type Get, type Grant } from '#consensus/ledger';
import { ADVICE_NOTES_MAX, ADVICE_THREADS_MAX, type ConsultThread } from '#node/api';
import type { LedgerStore, PrivateRow } from '#storage';

/** reader | grant -> `Thread`. These rows are kept small, because every open page polls them. */
const THREADS = 'advice-threads';
/** reader | grant | note -> box */
const BOXES = 'advice-boxes';
const ID_BYTES = 32;
const THREAD_BYTES_MAX = 8 * 1024;
/**
 * How long notes are kept after the grant expires. Advice that must be kept longer belongs in the patient's
 * record.
 */
export const CONSULT_RETENTION_MS = 366 * DAY_MS;

export type ConsultRows = Pick<LedgerStore, 'get' | 'write' | 'range' | 'list' | 'scrub'>;

export interface StoredConsultNote {
  readonly note: Uint8Array;
  /** Whether the reader wrote the note. */
  readonly isOwn: boolean;
  readonly box: Uint8Array;
}

interface Thread extends Omit<ConsultThread, 'grant'> {
  readonly notes: readonly Omit<StoredConsultNote, 'box'>[];
  readonly newestMs: number;
  readonly untilMs: number;
}

/** Stores the sealed consult notes of this institution's users, in the node's private rows. */
export class ConsultStore {
  readonly #rows: ConsultRows;
  /** Whether deleted rows may remain in the database's logs. */
  #isUnscrubbed = false;

  constructor(rows: ConsultRows) {
    this.#rows = rows;
  }

  /** False if the note's writer has reached the limit for this grant. */
  hasRoom(reader: Uint8Array, grant: Uint8Array, { note, isOwn }: Omit<StoredConsultNote, 'box'>): boolean {
    const notes = this.#thread(concatBytes(reader, grant))?.notes ?? [];
    const isKnown = notes.some((one) => equalBytes(one.note, note));
    return isKnown || notes.filter((one) => one.isOwn === isOwn).length < ADVICE_NOTES_MAX;
  }

  /**
   * Stores a note durably. An existing note is never overwritten.
   * @returns whether the note is new
   */
  keep(reader: Uint8Array, grant: Grant, { note, isOwn, box }: StoredConsultNote, nowMs: number): boolean {
    const key = concatBytes(reader, grant.id);
    const { notes = [], unread = 0 } = this.#thread(key) ?? {};
    if (notes.some((one) => equalBytes(one.note, note))) return false;
    const thread: Thread = {
      patient: grant.patient,
      isIssuer: equalBytes(reader, grant.issuer),
      unread: unread + (isOwn ? 0 : 1),
      notes: [...notes, { note, isOwn }],
      newestMs: nowMs,
      untilMs: grant.expiresAtMs + CONSULT_RETENTION_MS,
    };
    this.#rows.write([
      [THREADS, key, encode({ ...thread })],
      [BOXES, concatBytes(key, note), box],
    ]);
    return true;
  }

  threads(reader: Uint8Array): ConsultThread[] {
    return this.#rows
      .range(THREADS, reader, -1)
      .map(([key, value]) => ({ ...threadOf(value), grant: key.slice(ID_BYTES) }))
      .toSorted((a, b) => b.newestMs - a.newestMs)
      .slice(0, ADVICE_THREADS_MAX)
      .map(({ grant, patient, isIssuer, unread }) => ({ grant, patient, isIssuer, unread }));
  }

  /** Returns a thread's notes and marks them as read. */
  read(reader: Uint8Array, grant: Uint8Array): StoredConsultNote[] {
    const key = concatBytes(reader, grant);
    const thread = this.#thread(key);
    if (thread === undefined) return [];
    if (thread.unread > 0) this.#rows.write([[THREADS, key, encode({ ...thread, unread: 0 })]]);
    return thread.notes.flatMap((one) => {
      const box = this.#rows.get(BOXES, concatBytes(key, one.note));
      return box === undefined ? [] : [{ ...one, box }];
    });
  }

  /** Deletes expired threads and those about erased patients. */
  sweep(get: Get, nowMs: number): void {
    const gone = expiredConsultRows(this.#rows, get, nowMs);
    if (gone.length > 0) this.#rows.write(gone);
    if (gone.length > 0 || this.#isUnscrubbed) this.#isUnscrubbed = !this.#rows.scrub();
  }

  #thread(key: Uint8Array): Thread | undefined {
    const value = this.#rows.get(THREADS, key);
    return value === undefined ? undefined : threadOf(value);
  }
}

/** The deletions of expired threads and of those about erased patients. */
export function expiredConsultRows(rows: Pick<ConsultRows, 'range'>, get: Get, nowMs: number): PrivateRow[] {
  return rows.range(THREADS, new Uint8Array(0), -1).flatMap(([key, value]): PrivateRow[] => {
    const { patient, untilMs, notes } = threadOf(value);
    if (nowMs < untilMs && readPerson(get, patient)?.status !== 'revoked') return [];
    return [
      [THREADS, key, null],
      ...notes.map(({ note }): PrivateRow => [BOXES, concatBytes(key, note), null]),
    ];
  });
}

/** Adds the notes of an earlier thread row to a later one. Lost notes fill only the room that their writer has left. */
export function mergeThreadRows(earlier: Uint8Array, later: Uint8Array): Uint8Array {
  const [before, thread] = [threadOf(earlier), threadOf(later)];
  const added = thread.notes.filter(({ note }) => !hasNote(before, note));
  const lost = before.notes.filter(({ note }) => !hasNote(thread, note));
  const excess = [true, false].flatMap((isOwn) =>
    [...lost, ...thread.notes].filter((one) => one.isOwn === isOwn).slice(0, -ADVICE_NOTES_MAX),
  );
  const notes = [...before.notes.filter((one) => !excess.includes(one)), ...added];
  return encode({ ...thread, notes });
}

/** Whether a thread lists the box with this key. */
export function isBoxListed(rows: Pick<ConsultRows, 'get'>, key: Uint8Array): boolean {
  const thread = rows.get(THREADS, key.subarray(0, 2 * ID_BYTES));
  return thread !== undefined && hasNote(threadOf(thread), key.subarray(2 * ID_BYTES));
}

const hasNote = ({ notes }: Thread, note: Uint8Array): boolean =>
  notes.some((one) => equalBytes(one.note, note));

/** Only this node writes these rows, so they are not validated. */
const threadOf = (value: Uint8Array): Thread => decode(value, THREAD_BYTES_MAX) as unknown as Thread;
