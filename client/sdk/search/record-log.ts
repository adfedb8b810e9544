import { equalBytes, recordIdOf, SEARCH_TAG_BYTES, toHex } from '#crypto';
import {
  readAuditCount,
  readNextSequence,
  readPerson,
  readProvisional,
  readStanding,
  readWriters,
  stateKeys,
  type AnchoredRecord,
  type Get,
} from '#consensus/ledger';
import {
  assertProof,
  ClientError,
  ERASURE_LANE,
  erasurePosition,
  LOG_STRETCHES_MAX,
  type CommittedTransaction,
  type LaneRange,
} from '#node/api';
import type { Connection } from '../connection.ts';
import { throwIfAborted, type CallOptions } from '../transport/call-options.ts';
import { TAG_PADDING } from '../records/tag-padding.ts';
import { fetchAnchors, verifyLogTransaction, type VerifiedHeadCache } from './fetch-anchors.ts';
import { LaneLog, WHOLE_LOG, type LogRecord, type LogWindow } from './lane-log.ts';
import { LogBatcher } from './log-batcher.ts';
import { SerialQueue } from '../transport/concurrency.ts';

/** A device that streams has hundreds of records a day: above this many its lane is asked about, not taken. */
export const DEVICE_RECORDS_MAX = 2_000;

/** All that was anchored for one patient, as far as it is here. */
export class PatientLog {
  readonly patient: Uint8Array;
  readonly lanes = new Map<string, LaneLog>();
  /** Ids of newer versions by the id (hex) of the one before. */
  readonly amendedBy = new Map<string, Uint8Array>();
  /** Devices whose lanes are too long to be taken. */
  streams: readonly Uint8Array[] = [];
  readonly erasures = new ErasureTracker();
  /** The lanes were counted at this height. */
  height = 0;

  constructor(patient: Uint8Array) {
    this.patient = patient;
  }

  /** Records that are here. */
  get size(): number {
    return sumOf([...this.lanes.values()], ({ size }) => size);
  }
}

interface LogCacheEntry {
  readonly log: PatientLog;
  /** Counts of the lanes run one at a time: an older one would undo a newer. */
  readonly counts: SerialQueue;
  /** The count that has not begun yet. */
  next: Promise<void> | undefined;
  /** The anchors that are on their way. */
  answer: Promise<void> | undefined;
}

/** One for a connection, so that all that a person does shares what was taken. */
const logs = new WeakMap<Connection, PatientLogCache>();

export function patientLogCacheFor(connection: Connection): PatientLogCache {
  const known = logs.get(connection) ?? new PatientLogCache(connection);
  logs.set(connection, known);
  return known;
}

/** A node from before there were logs, one that still writes its own, or a patient whose log is erased. */
export const isLogUnavailable = (error: unknown): boolean =>
  error instanceof ClientError && ['not-found', 'unavailable'].includes(error.api?.code ?? '');

/** Who wrote for a patient. Of one who was erased the ledger keeps the index, and nobody finds anything by it. */
export const listWriters = (get: Get, patient: Uint8Array): Uint8Array[] =>
  readPerson(get, patient)?.status === 'revoked' ? [] : readWriters(get, patient);

/** The logs of patients, brought up to date by what is new. What is asked for does not hang on what is searched. */
export class PatientLogCache {
  readonly #connection: Connection;
  readonly #readings = new Map<string, LogCacheEntry>();
  readonly #batcher: LogBatcher;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#batcher = new LogBatcher(connection.api);
  }

  /**
   * Looks at the log as the ledger has it now, or as far as it is wanted, at the moment when that is here.
   * Several may read at once: no anchor is asked for twice, and each answer serves all.
   * @throws ClientError `refused` when the node has no log to give, see `isLogUnavailable`; `proof-invalid`
   */
  async read<T>(
    patient: Uint8Array,
    options: CallOptions,
    look: (log: PatientLog) => T,
    reach: LogWindow = WHOLE_LOG,
  ): Promise<T> {
    const reading = this.#readingOf(patient);
    const { log } = reading;
    // A count that has begun may be from before what the caller knows of, and so is one of what a list has read.
    const count = (): Promise<void> =>
      options.known !== undefined
        ? reading.counts.run(() => this.#count(log, options))
        : (reading.next ??= reading.counts.run(async () => {
            reading.next = undefined;
            await this.#count(log, options);
          }));
    while (!(await isDone(count(), options)));
    const lanes = (): LaneLog[] => [...log.lanes.values()];
    while (isMissing(lanes(), reach) || log.erasures.missing().length > 0)
      await this.#fetch(reading, lanes(), reach, options);
    return look(log);
  }

  /**
   * What this person or device anchored herself, without the lanes of others: all, or of a stream what follows the record
   * with the sequence `firstOf`. @throws as `read`
   */
  async own(patient: Uint8Array, options: CallOptions, firstOf: () => Promise<number>): Promise<LaneLog> {
    const { keys, state } = this.#connection;
    const reading = this.#readingOf(patient);
    const { lane, isLong } = await reading.counts.run(async () => {
      const { get } = await state.read(laneStateKeys(patient, keys.id), options);
      const isLong = isStream(get, patient, keys.id);
      return { lane: growLane(reading.log, keys.id, get), isLong };
    });
    const from = isLong ? Math.min(lane.provisionalFrom ?? lane.length, await firstOf()) : 0;
    const reach = { ...WHOLE_LOG, from };
    while (isMissing([lane], reach)) await this.#fetch(reading, [lane], reach, options);
    return lane;
  }

  forget(patient: Uint8Array): void {
    this.#readings.delete(toHex(patient));
  }

  #readingOf(patient: Uint8Array): LogCacheEntry {
    const name = toHex(patient);
    const known = this.#readings.get(name);
    const reading = known ?? {
      log: new PatientLog(patient),
      counts: new SerialQueue(),
      next: undefined,
      answer: undefined,
    };
    this.#readings.set(name, reading);
    return reading;
  }

  async #count(log: PatientLog, options: CallOptions): Promise<void> {
    const { state } = this.#connection;
    const { patient } = log;
    const known = [...[...log.lanes.values()].map(({ writer }) => writer), ...log.streams];
    const wanted = known.flatMap((writer) => laneStateKeys(patient, writer));
    const about = [stateKeys.person(patient), stateKeys.writers(patient), stateKeys.auditCount(patient)];
    const first = await state.read([...about, ...lookStateKeys(patient, options), ...wanted], options);
    const writers = listWriters(first.get, patient);
    const isNew = writers.some((writer) => !known.some((one) => equalBytes(one, writer)));
    const all = isNew
      ? await state.read(
          writers.flatMap((writer) => laneStateKeys(patient, writer)),
          options,
        )
      : first;
    if (writers.length === 0) log.lanes.clear();
    const lanes = writers.map((writer) => this.#grow(log, writer, all.get));
    log.streams = writers.filter((_, i) => lanes[i] === undefined);
    log.height = Math.min(first.height, all.height);
    log.erasures.growTo(first.height, readAuditCount(first.get, patient));
  }

  /** The lane with the length that the ledger counts; undefined when it is too long to be taken. */
  #grow(log: PatientLog, writer: Uint8Array, get: Get): LaneLog | undefined {
    if (!isStream(get, log.patient, writer)) return growLane(log, writer, get);
    log.lanes.delete(toHex(writer));
    return undefined;
  }

  /** The next answer: the one that somebody waits for already, or else one to what these lanes miss. */
  async #fetch(
    reading: LogCacheEntry,
    lanes: readonly LaneLog[],
    reach: LogWindow,
    options: CallOptions,
  ): Promise<void> {
    throwIfAborted(options);
    const [done, total] = [sumOf(lanes, ({ known }) => known), sumOf(lanes, ({ length }) => length)];
    options.onProgress?.({ what: 'read', done, total });
    reading.answer ??= this.#ask(reading.log, lanes, reach, options).finally(() => {
      reading.answer = undefined;
    });
    await isDone(reading.answer, options);
  }

  async #ask(
    log: PatientLog,
    lanes: readonly LaneLog[],
    reach: LogWindow,
    options: CallOptions,
  ): Promise<void> {
    // The shortest first: an answer may be full before the last, and the newest of each lane shall not wait for another.
    const missing = lanes
      .flatMap((lane) => lane.missing(reach))
      .toSorted((a, b) => lengthOf(a) - lengthOf(b));
    const erasures = log.erasures.missing();
    const ranges = [...erasures, ...missing].slice(0, LOG_STRETCHES_MAX);
    const anchors = await fetchAnchors(this.#connection, log.patient, ranges, options, this.#batcher).catch(
      (error: unknown) => {
        // Nothing was erased, or the node does not say.
        if (missing.length === 0 && isLogUnavailable(error)) return [];
        throw error;
      },
    );
    assertProof(anchors.length > 0 || missing.length === 0, 'lane not whole');
    const asked = new Map(lanes.map((lane) => [toHex(lane.writer), { lane, tags: lane.tags }]));
    const heads: VerifiedHeadCache = new Map();
    const erased: number[] = [];
    for (const anchor of anchors) erased.push(...(await this.#take(log, asked, anchor, heads, options)));
    if (erasures.length > 0) log.erasures.take(erased);
  }

  /** An anchor counts when a quorum certified the block that holds it, and so does an erasure: gives the place of one. */
  async #take(
    log: PatientLog,
    lanes: ReadonlyMap<string, { readonly lane: LaneLog; readonly tags: LaneLog['tags'] }>,
    anchor: CommittedTransaction,
    heads: VerifiedHeadCache,
    options: CallOptions,
  ): Promise<number[]> {
    const { transaction, height, timeMs } = await verifyLogTransaction(
      this.#connection,
      anchor,
      heads,
      options,
    );
    if (transaction.kind === 'record.erase') {
      assertProof(equalBytes(transaction.body.patient, log.patient), 'a foreign anchor');
      for (const id of transaction.body.records) this.#connection.erased.add(toHex(id));
      return [erasurePosition(height, anchor.place.index)];
    }
    assertProof(transaction.kind === 'record.anchor', 'no anchor');
    const { patient, records, kitSerial, provisional = false, replaces = [] } = transaction.body;
    const asked = lanes.get(toHex(transaction.sender));
    assertProof(asked !== undefined && equalBytes(patient, log.patient), 'a foreign anchor');
    const { lane, tags } = asked;
    // The lane was counted again since it was asked for, and this has been replaced.
    if (lane.tags !== tags) return [];
    const found = records.map((record): LogRecord => ({
      id: recordIdOf(patient, transaction.sender, record.nonce),
      header: record.header,
      sequence: record.sequence,
      previous: record.previous,
      height,
      timeMs,
      kitSerial,
      isSurelyListed: record.tags.length > TAG_PADDING,
      ...(provisional ? wholeTagOf(record) : {}),
    }));
    lane.take(
      found,
      records.map((record) => record.tags),
      replaces.length,
    );
    for (const { id, previous } of found) if (previous) log.amendedBy.set(toHex(previous), id);
    return [];
  }
}

function wholeTagOf({ tags }: AnchoredRecord): Pick<LogRecord, 'tag'> {
  const tag = tags.find(({ length }) => length === SEARCH_TAG_BYTES);
  return tag === undefined ? {} : { tag };
}

const isStream = (get: Get, patient: Uint8Array, writer: Uint8Array): boolean =>
  readStanding(get, patient, writer) > DEVICE_RECORDS_MAX && readPerson(get, writer)?.role === 'device';

function growLane({ lanes, patient }: PatientLog, writer: Uint8Array, get: Get): LaneLog {
  const name = toHex(writer);
  const lane = lanes.get(name) ?? new LaneLog(writer, readPerson(get, writer)?.role === 'device');
  lane.growTo(readNextSequence(get, patient, writer), readProvisional(get, patient, writer));
  lanes.set(name, lane);
  return lane;
}

const isMissing = (lanes: readonly LaneLog[], reach: LogWindow): boolean =>
  lanes.some((lane) => lane.missing(reach).length > 0);

const sumOf = (lanes: readonly LaneLog[], count: (lane: LaneLog) => number): number =>
  lanes.reduce((sum, lane) => sum + count(lane), 0);

const lengthOf = ({ from, to }: LaneRange): number => to - from;

/** False when who had asked for it has left, and the caller has not. @throws what it throws otherwise */
async function isDone(shared: Promise<void>, options: CallOptions): Promise<boolean> {
  try {
    await shared;
    return true;
  } catch (error) {
    throwIfAborted(options);
    if (error instanceof ClientError && error.code === 'aborted') return false;
    throw error;
  }
}

/** Who looks at one record, not at a list of many, wants what its devices have: see `stateKeys.look`. */
export const lookStateKeys = (patient: Uint8Array, { reports, isBackground }: CallOptions): Uint8Array[] =>
  reports === 'openings' || isBackground === true ? [] : [stateKeys.look(patient)];

/** What is counted of each lane. */
export const laneStateKeys = (patient: Uint8Array, writer: Uint8Array): Uint8Array[] => [
  stateKeys.lane(patient, writer),
  stateKeys.provisional(patient, writer),
  stateKeys.person(writer),
];

/**
 * Which erasures of a patient's records are not here yet. No count proves them: of a node that keeps one back a search lists
 * the record, and opening says that it is gone.
 */
class ErasureTracker {
  #from = 0;
  #to = 0;
  #end = 0;
  #auditLines = 0;

  /** Every erasure is a line in the patient's list: as long as that does not grow there is nothing to ask for. */
  growTo(height: number, auditLines: number): void {
    if (auditLines === this.#auditLines) return;
    this.#auditLines = auditLines;
    this.#end = erasurePosition(height + 1, 0);
    this.#to = this.#end;
  }

  missing(): LaneRange[] {
    return this.#from < this.#to ? [{ writer: ERASURE_LANE, from: this.#from, to: this.#to }] : [];
  }

  /** Takes the positions in an answer, which start from the end. An empty answer means that there are no more. */
  take(positions: readonly number[]): void {
    if (positions.length === 0) this.#from = this.#end;
    else {
      const first = Math.min(...positions);
      assertProof(first >= this.#from && first < this.#to, 'lane not whole');
      this.#to = first;
    }
  }
}
