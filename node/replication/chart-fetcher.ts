import { HOUR_MS } from '#base';
import { equalBytes, toHex, type CID } from '#crypto';
import {
  isInCharge,
  positionsOf,
  readCare,
  readGuardianshipsAt,
  readPerson,
  readRecord,
  readTeam,
  runningPeriods,
  type Get,
  type Ground,
  type TransactionKind,
} from '#consensus/ledger';
import type { CommittedBlock } from '../ledger/ledger-application.ts';
import { BackgroundTask } from '../runtime/background-task.ts';
import { createTimeSlicer, monotonicTime, sleep, type Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';
import { bodyBlocks } from './record-dag.ts';
import { BandwidthLimiter } from './repair-jobs.ts';

const ROUND_MS = 1_000;
/** Delay before a sweep after somebody has moved here, so that several moves share one. */
const SWEEP_MS = HOUR_MS;
const RETRY_MS = 30_000;
/** Delay before a sweep when the disk has lost records, or more have failed than one round can retry. */
const SWEEP_RETRY_MS = 300_000;
const CONCURRENCY = 4;
/** Records whose headers, and then whose bodies, are fetched in one request. */
const BATCH_RECORDS = 128;
/**
 * The number of records that one round takes from each source, so that a long history does not delay new
 * records.
 */
const ROUND_RECORDS = 256;
/** Maximum queued patients. Beyond this, a sweep finds their records instead. */
const PATIENTS_MAX = 10_000;

/** Transactions after which another institution may be caring for the patient. */
const CARE_CHANGE = /^(?:assignment\.|care\.(?:open|extend)|cover\.|guardianship\.|person\.receive)/;
const changesCare = (kind: TransactionKind): boolean => CARE_CHANGE.test(kind);

interface WantedRecord {
  readonly id: Uint8Array;
  readonly header: CID;
  /** Blocks that may have been stored for this record in this round. */
  readonly fetched: CID[];
}

export interface ChartFetcherInit {
  readonly self: Uint8Array;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly get: Get;
  /** False while no member is reachable, or this node may not know of every erasure. */
  isReady(): boolean;
  /** See `ReplicaRepair.absent`. */
  absent(from: number, limit: number): { ids: Uint8Array[]; next: number };
  /** A counter that grows whenever the disk turns out to have lost a record. */
  losses(): number;
  /** Returns one page of block-owner ids for a patient, including the patient's record ids. */
  ownersBy(patient: Uint8Array, after: Uint8Array | undefined): Uint8Array[];
  has(cid: CID): Promise<boolean>;
  read(cid: CID): Promise<Uint8Array | undefined>;
  /** Fetches a block from any member and stores it durably. */
  fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array>;
  /** Fetches and stores as many of these blocks as possible in a few requests. */
  prefetch(cids: readonly CID[], signal: AbortSignal): Promise<void>;
  /** Links the body of a local header to its record. Until then, `prefetch` does not store that body. */
  linkBody(header: CID): Promise<void>;
  /** Deletes a block unless the ledger still references it. */
  discard(cid: CID): Promise<void>;
  /** Tells retention and the inventory that blocks of a record have arrived. */
  stored(recordId: Uint8Array, header: CID): Promise<void>;
}

/**
 * Keeps a copy of every record of the patients that this institution cares for, so that their charts still
 * open during a network outage. `AttachmentFetcher` copies the rest of a chart, such as keyrings and
 * profiles, to every node. This class stores no progress: a sweep after each start compares the ledger with
 * the disk. A sweep visits every record that is not here, so it is repeated only for a reason.
 */
export class ChartFetcher {
  readonly #init: ChartFetcherInit;
  readonly #task: BackgroundTask;
  /** Patients whose older records are due, by hex id. */
  readonly #patients = new Map<string, { readonly id: Uint8Array; readonly after?: Uint8Array }>();
  /** The number of the first record that has never been checked. */
  #next = 0;
  /** The position of the running sweep. */
  #sweep: number | undefined;
  #sweepAtMs = Number.POSITIVE_INFINITY;
  #losses = 0;
  readonly #failed: Uint8Array[] = [];
  #retryAtMs = 0;
  #height: number | undefined;

  constructor(init: ChartFetcherInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
  }

  start(): void {
    this.#task.schedule(ROUND_MS, () => this.#round());
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  committed({ block, events }: Pick<CommittedBlock, 'block' | 'events'>): void {
    const { height } = block.header;
    // A node that is catching up skips blocks or does not execute them, so it misses their events.
    if (height > (this.#height ?? 0) + 1 || events.length < block.transactions.length) this.#sweepWithin(0);
    this.#height = height;
    for (const { kind, patient, persons } of events) {
      // A doctor or guardian who moves here brings patients whom the event does not name.
      if (kind === 'person.receive' && persons.some((id) => this.#isOurs(id))) this.#sweepWithin(SWEEP_MS);
      if (patient === null || !changesCare(kind)) continue;
      if (this.#patients.size < PATIENTS_MAX) this.#patients.set(toHex(patient), { id: patient });
      else this.#sweepWithin(0);
    }
  }

  #isOurs(id: Uint8Array): boolean {
    const person = readPerson(this.#init.get, id);
    return person !== undefined && equalBytes(person.home, this.#init.self);
  }

  #sweepWithin(delayMs: number): void {
    this.#sweepAtMs = Math.min(this.#sweepAtMs, monotonicTime(this.#init.clock) + delayMs);
  }

  async #round(): Promise<void> {
    const { clock, isReady, logger } = this.#init;
    let delayMs = ROUND_MS;
    try {
      if (isReady()) {
        const budget = new BandwidthLimiter(clock);
        const ids = [
          ...this.#newRecords(),
          ...this.#olderRecords(),
          ...this.#sweptRecords(),
          ...this.#failedRecords(),
        ];
        await this.#fetchAll(ids, budget);
        if (ids.length > 0 || this.#patients.size > 0) delayMs = budget.spend(0);
      }
    } catch (error) {
      if (this.#task.isStopped) return;
      logger.warn({ code: errorCode(error) }, 'copies-wait');
      this.#sweepWithin(SWEEP_RETRY_MS);
    }
    this.#task.schedule(delayMs, () => this.#round());
  }

  #newRecords(): Uint8Array[] {
    const { ids, next } = this.#init.absent(this.#next, ROUND_RECORDS);
    this.#next = next;
    return ids;
  }

  /** Returns a page of records for the first patient in the queue, and moves that patient to the end. */
  #olderRecords(): Uint8Array[] {
    const [patient] = this.#patients.values();
    if (patient === undefined) return [];
    const { id } = patient;
    this.#patients.delete(toHex(id));
    const ids = this.#isCaredFor(id) ? this.#init.ownersBy(id, patient.after).slice(0, ROUND_RECORDS) : [];
    const after = ids.at(-1);
    if (after !== undefined) this.#patients.set(toHex(id), { id, after });
    return ids;
  }

  #sweptRecords(): Uint8Array[] {
    const { absent, clock, losses } = this.#init;
    if (losses() > this.#losses) this.#sweepWithin(SWEEP_RETRY_MS);
    this.#losses = losses();
    if (this.#sweep === undefined) {
      if (monotonicTime(clock) < this.#sweepAtMs) return [];
      this.#sweepAtMs = Number.POSITIVE_INFINITY;
    }
    const { ids, next } = absent(this.#sweep ?? 0, ROUND_RECORDS);
    this.#sweep = ids.length < ROUND_RECORDS ? undefined : next;
    return ids;
  }

  #failedRecords(): Uint8Array[] {
    const nowMs = monotonicTime(this.#init.clock);
    if (this.#failed.length === 0 || nowMs < this.#retryAtMs) return [];
    this.#retryAtMs = nowMs + RETRY_MS;
    return this.#failed.splice(0);
  }

  /**
   * Whether the patient, or any of the patient's doctors, guardians or teams, belongs to this institution.
   */
  #isCaredFor(patient: Uint8Array): boolean {
    const { clock, get, self } = this.#init;
    const isWanted = (ground: Ground): boolean => isInCharge({ grounds: [ground] });
    const positions = positionsOf(get, patient, { timeMs: clock.now(), isWanted });
    // No event marks the end of a guardian's waiting time.
    const waiting = readGuardianshipsAt(get, patient, clock.now()).filter(
      ({ status }) => status === 'waiting',
    );
    const ids = [...positions.map(({ person }) => person), ...waiting.map(({ guardian }) => guardian)];
    const people = ids.map((id) => readPerson(get, id));
    const teams = runningPeriods(readCare(get, patient), clock.now()).map(({ team }) => readTeam(get, team));
    return [...people, ...teams].some((one) => one !== undefined && equalBytes(one.home, self));
  }

  /** Undefined for an erased record, and for an id that is not a record's. */
  #retained(id: Uint8Array): { patient: Uint8Array; header: CID } | undefined {
    const { get } = this.#init;
    const record = readRecord(get, id);
    const isKept = record?.erasedHeight === null && readPerson(get, record.patient)?.status !== 'revoked';
    return isKept ? record : undefined;
  }

  async #wanted(ids: readonly Uint8Array[]): Promise<WantedRecord[]> {
    const step = createTimeSlicer(this.#init.clock);
    const isCaredFor = new Map<string, boolean>();
    const wanted = new Map<string, WantedRecord>();
    for (const id of ids) {
      await step();
      const record = this.#retained(id);
      if (record === undefined) continue;
      const patient = toHex(record.patient);
      if (!isCaredFor.has(patient)) isCaredFor.set(patient, this.#isCaredFor(record.patient));
      if (isCaredFor.get(patient)) wanted.set(toHex(id), { id, header: record.header, fetched: [] });
    }
    return [...wanted.values()];
  }

  /** Fetches the wanted records. A failure of one does not delay the others. */
  async #fetchAll(ids: readonly Uint8Array[], budget: BandwidthLimiter): Promise<void> {
    const step = createTimeSlicer(this.#init.clock);
    const failures: unknown[] = [];
    const worker = async (open: Iterable<WantedRecord>): Promise<void> => {
      for (const record of open) {
        await step();
        await this.#complete(record, budget).catch((error: unknown) => {
          failures.push(error);
          if (this.#failed.length < ROUND_RECORDS) this.#failed.push(record.id);
          else this.#sweepWithin(SWEEP_RETRY_MS);
        });
      }
    };
    const wanted = await this.#wanted(ids);
    while (wanted.length > 0 && !this.#task.isStopped) {
      const batch = wanted.splice(0, BATCH_RECORDS);
      // Blocks that the prefetch misses are fetched one by one, and any failure is reported then.
      await this.#prefetch(batch, budget).catch(() => undefined);
      const open = batch.values();
      await Promise.all(Array.from({ length: CONCURRENCY }, () => worker(open)));
    }
    if (failures.length > 0 && !this.#task.isStopped)
      this.#init.logger.warn({ code: errorCode(failures[0]), records: failures.length }, 'copies-wait');
  }

  /** Fetches the headers, then the first block of each body. Most records have no other. */
  async #prefetch(batch: readonly WantedRecord[], budget: BandwidthLimiter): Promise<void> {
    const { has, linkBody, prefetch, read } = this.#init;
    for (const part of ['header', 'body']) {
      const missing = new Map<CID, WantedRecord>();
      for (const record of batch) {
        const cid = part === 'header' ? record.header : (await bodyBlocks(record.header, read))?.[0];
        if (cid !== undefined && !(await has(cid))) missing.set(cid, record);
      }
      if (missing.size === 0) continue;
      // A header may have been here for long without being linked, for example since a conversion.
      if (part === 'body') for (const { header } of missing.values()) await linkBody(header);
      await prefetch([...missing.keys()], this.#task.signal());
      for (const [cid, { fetched }] of missing) fetched.push(cid);
      let bytes = 0;
      for (const cid of missing.keys()) bytes += (await read(cid))?.length ?? 0;
      await this.#spend(budget, bytes);
    }
  }

  /** Fetches the remaining blocks. Blocks that have arrived are recorded even if the node is stopping. */
  async #complete({ id, header, fetched }: WantedRecord, budget: BandwidthLimiter): Promise<void> {
    const { discard, fetch, has, read, stored } = this.#init;
    const bring = async (cid: CID): Promise<Uint8Array> => {
      const bytes = await fetch(cid, this.#task.signal());
      fetched.push(cid);
      await this.#spend(budget, bytes.length);
      return bytes;
    };
    try {
      if (this.#task.isStopped || this.#retained(id) === undefined) return;
      const body = await bodyBlocks(header, async (cid) => (await read(cid)) ?? (await bring(cid)));
      for (const cid of body ?? []) if (!(await has(cid))) await bring(cid);
    } finally {
      if (fetched.length > 0) await stored(id, header);
      // If the record was erased during the fetch, retention missed the blocks that were still in transit.
      if (this.#retained(id) === undefined) for (const cid of fetched) await discard(cid);
    }
  }

  async #spend(budget: BandwidthLimiter, bytes: number): Promise<void> {
    const pauseMs = budget.spend(bytes);
    if (pauseMs > 0) await sleep(this.#init.clock, pauseMs);
  }
}
