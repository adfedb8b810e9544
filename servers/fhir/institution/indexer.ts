/**
 * Keeps a `PatientIndex` in sync with the ledger. It first updates who is in care, which is fast, and then
 * indexes their records.
 */
import { KeyedQueue, SerialQueue } from '#base';
import { fromHex } from '#crypto';
import { ClientError, type CallOptions, type PhrClient } from '#client/sdk';
import { ChartCache, isWhole } from '../account/chart-cache.ts';
import type { ChartPool } from '../account/chart-pool.ts';
import { FhirError } from '../fhir-error.ts';
import { readAdditions } from './additions.ts';
import { readChanges, type LedgerChanges } from './ledger-changes.ts';
import { hasFullScope, type IndexedPatient, type PatientIndex } from './patient-index.ts';
import { previewOf, type Preview } from './preview.ts';

const POLL_MS = 2_000;
/** Number of records that are started at once, so that their keys are fetched in one ledger request. */
const RECORDS_TOGETHER = 16;
/** How long a request waits for the index before it gets a 503. */
const WAIT_MS_MAX = 20_000;
const RETRY_MS_MAX = 600_000;

export interface IndexerInit {
  readonly client: PhrClient;
  readonly index: PatientIndex;
  readonly charts: ChartPool;
  readonly onFailure: (error: unknown) => void;
  /** Called with the number of records that are waiting to be indexed. */
  readonly onProgress?: ((waiting: number, patients: number) => void) | undefined;
}

/** The indexing of one patient's latest changes. */
interface Job {
  readonly done: Promise<void>;
  /** Resolves when the job has a preview with the latest changes, or is done. */
  previewed: Promise<void>;
  preview?: Preview;
  /** Whether a new preview has yet to start. It will cover every change until then. */
  isPreviewQueued?: boolean;
  readonly onPreview: (preview: Preview) => void;
}

export class Indexer {
  readonly #init: IndexerInit;
  readonly #stopped = new AbortController();
  readonly #options: CallOptions = {
    signal: this.#stopped.signal,
    reports: 'on-disclosure',
    isBackground: true,
  };
  readonly #follows = new SerialQueue();
  readonly #jobs = new KeyedQueue();
  /** Additions have their own places, so that they wait for no whole record. */
  readonly #places = { additions: new Places(), whole: new Places() };
  /** The next ledger read, which all callers share until it starts. */
  #nextFollow: Promise<void> | undefined;
  /** Patients who are queued for indexing but whose job has not started. */
  readonly #queued = new Set<string>();
  /** Each patient's latest unfinished job. */
  readonly #pending = new Map<string, Job>();
  /** Patients whose whole record is being read. */
  readonly #readWhole = new Set<string>();
  readonly #previews = new KeyedQueue();
  readonly #failures = new Map<string, { delayMs: number; retryAtMs: number }>();
  /** The earliest time at which a care period can expire. */
  #nextExpiryMs = 0;
  #isResumed = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(init: IndexerInit) {
    this.#init = init;
    init.index.repairWhenDamaged(() => {
      this.enqueue([...init.index.patients.keys()]);
      // The lookup that met the damage must not be answered from what is left.
      throw indexBehind('the index was damaged, and is being built again');
    });
    void this.#poll(false);
  }

  /** Patients whose latest changes could not be read. They do not block other patients. */
  get failed(): ReadonlyMap<string, unknown> {
    return this.#failures;
  }

  /**
   * Resolves when the index has the current list of patients in care.
   * @throws ClientError, FhirError
   */
  async follow(): Promise<void> {
    await this.#within(this.#follow());
  }

  /** Waits for the records that are known to have changed, or only for those of some patients. @throws FhirError 503 */
  async settle(patients: readonly string[] = [...this.#pending.keys()]): Promise<void> {
    await this.#within(Promise.all(patients.flatMap((patient) => this.#pending.get(patient)?.done ?? [])));
  }

  /** Like `settle`, but does not wait for a long record once it has a preview. @throws FhirError 503 */
  async previews(): Promise<Map<string, Preview>> {
    const jobs = [...this.#pending];
    await this.#within(Promise.all(jobs.map(([, { previewed }]) => previewed)));
    return new Map(jobs.flatMap(([patient, { preview }]) => (preview ? [[patient, preview]] : [])));
  }

  hasPreview(patient: string): boolean {
    return this.#pending.get(patient)?.preview !== undefined;
  }

  enqueue(patients: readonly string[]): void {
    for (const patient of patients) {
      if (!this.#queued.has(patient)) this.#addJob(patient);
      this.#previewQueued(patient);
    }
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    clearTimeout(this.#timer);
    await this.#follows.drained();
    await this.#jobs.drained();
    await this.#previews.drained();
  }

  #addJob(patient: string): void {
    const { index, onProgress } = this.#init;
    const previewed = Promise.withResolvers<void>();
    const onPreview = (preview: Preview): void => {
      job.preview = preview;
      previewed.resolve();
    };
    const done = this.#jobs.run(patient, async () => {
      await this.#indexRecord(patient, onPreview).catch((error: unknown) => this.#fail(patient, error));
      delete job.preview;
      if (this.#pending.get(patient) === job) this.#pending.delete(patient);
      previewed.resolve();
      if (!this.#stopped.signal.aborted) onProgress?.(this.#pending.size, index.patients.size);
    });
    const job: Job = { done, previewed: previewed.promise, onPreview };
    this.#queued.add(patient);
    this.#pending.set(patient, job);
  }

  /**
   * Previews a job that waits behind the reading of a whole record, which occupies the patient's cache. A preview that it
   * has already is outdated.
   */
  #previewQueued(patient: string): void {
    const { client, index } = this.#init;
    const job = this.#pending.get(patient);
    const isWanted = job?.preview !== undefined || this.#readWhole.has(patient);
    if (!job || !isWanted || job.isPreviewQueued || !this.#queued.has(patient)) return;
    const isPending = (): boolean => this.#pending.get(patient) === job;
    const read = async (): Promise<Preview | undefined> => {
      job.isPreviewQueued = false;
      if (!isPending()) return undefined;
      const { height } = index.patients.get(patient) ?? {};
      const reading = await new ChartCache(client, fromHex(patient)).read(this.#options);
      return await previewOf({ patient, reading, account: client.keys.id }, height, this.#options);
    };
    job.isPreviewQueued = true;
    const previewed = this.#previews.run(patient, read).then(
      (preview) => (preview && isPending() ? job.onPreview(preview) : job.done),
      // The job itself reports a failure.
      () => job.done,
    );
    job.previewed = Promise.race([previewed, job.done]);
  }

  /** An outage is logged once, not at each poll. */
  async #poll(wasFailing: boolean): Promise<void> {
    let isFailing = false;
    try {
      await this.#follow();
      this.enqueue(
        [...this.#failures].flatMap(([patient, { retryAtMs }]) =>
          retryAtMs <= performance.now() && !this.#pending.has(patient) ? patient : [],
        ),
      );
    } catch (error) {
      isFailing = true;
      if (!wasFailing && !this.#stopped.signal.aborted) this.#init.onFailure(error);
    }
    if (!this.#stopped.signal.aborted)
      this.#timer = setTimeout(() => void this.#poll(isFailing), POLL_MS).unref();
  }

  #follow(): Promise<void> {
    const { client, index, onProgress } = this.#init;
    this.#nextFollow ??= this.#follows.run(async () => {
      this.#nextFollow = undefined;
      const changes = await readChanges(client, index, (timeMs) => this.#expiredBy(timeMs), this.#options);
      if (changes !== undefined) this.#apply(changes);
      if (this.#isResumed) return;
      this.#isResumed = true;
      this.enqueue([...index.patients].flatMap(([patient, { isStale }]) => (isStale ? patient : [])));
      onProgress?.(this.#pending.size, index.patients.size);
    });
    return this.#nextFollow;
  }

  #expiredBy(timeMs: number): string[] {
    if (timeMs < this.#nextExpiryMs) return [];
    const ends = [...this.#init.index.patients].map(([patient, entry]) => ({
      patient,
      endMs: firstEndMs(entry),
    }));
    this.#nextExpiryMs = ends.reduce((first, { endMs }) => Math.min(first, endMs), Number.POSITIVE_INFINITY);
    return ends.flatMap(({ patient, endMs }) => (endMs <= timeMs ? patient : []));
  }

  #apply({ cursor, periods: all, versions, written, erased }: LedgerChanges): void {
    const { index, charts } = this.#init;
    const dropped: string[] = [];
    const changed = new Map<string, IndexedPatient>();
    for (const [patient, periods] of all) {
      const known = index.patients.get(patient);
      // Data read under the full scope must be dropped when that scope ends.
      const kept =
        known && periods.length > 0 && hasFullScope(known.periods) === hasFullScope(periods)
          ? known
          : undefined;
      if (known !== kept) dropped.push(patient);
      if (periods.length === 0) continue;
      const isStale = (kept?.isStale ?? true) || written.has(patient);
      const mustReread = kept?.mustReread === true || erased.has(patient);
      const version = versions?.get(patient);
      const entry = { ...kept, periods, isStale, mustReread, version, changedMs: cursor.timeMs };
      changed.set(patient, entry);
      this.#nextExpiryMs = Math.min(this.#nextExpiryMs, firstEndMs(entry));
    }
    index.advance(cursor, dropped, changed);
    for (const patient of dropped) {
      charts.drop(patient);
      this.#failures.delete(patient);
    }
    for (const patient of erased) charts.peek(patient)?.expectErasure();
    this.enqueue([...changed].flatMap(([patient, { isStale }]) => (isStale ? patient : [])));
  }

  async #indexRecord(patient: string, onPreview: (preview: Preview) => void): Promise<void> {
    const { index } = this.#init;
    const [places, { signal }] = [this.#places, this.#stopped];
    let isStarted = false;
    const run = <T>(place: Places, step: (before: IndexedPatient) => Promise<T>): Promise<T | undefined> =>
      place.run(async () => {
        if (!isStarted) this.#queued.delete(patient);
        isStarted = true;
        const before = index.patients.get(patient);
        return before && !signal.aborted ? await step(before) : undefined;
      });
    if (index.isWhole(patient) && (await run(places.additions, (one) => this.#indexAdditions(patient, one))))
      return;
    await run(places.whole, async (before) => {
      this.#readWhole.add(patient);
      this.#previewQueued(patient);
      await this.#indexWhole(patient, before, onPreview).finally(() => this.#readWhole.delete(patient));
    });
  }

  async #indexWhole(
    patient: string,
    before: IndexedPatient,
    onPreview: (preview: Preview) => void,
  ): Promise<void> {
    const { client, index, charts } = this.#init;
    const cache = charts.get(patient);
    // A patient who is not indexed yet cannot be read at all, so her available entries are better than none.
    const options = { ...this.#options, isTolerant: before.coverage === undefined };
    const reading = await cache.read(options);
    const preview = await previewOf({ patient, reading, account: client.keys.id }, before.height, options);
    if (preview) onPreview(preview);
    const chart = await reading.whole(options);
    const isPersonKnown = chart.isComplete || (await cache.view('person', options)).isComplete;
    const entry = index.patients.get(patient);
    if (entry === undefined || hasFullScope(entry.periods) !== hasFullScope(before.periods))
      return charts.drop(patient);
    const coverage = isWhole(chart) ? 'all' : isPersonKnown ? 'person' : 'part';
    const changedMs = (chart.erased ?? []).reduce(
      (last, { updatedMs }) => Math.max(last, updatedMs),
      entry.changedMs,
    );
    const isStale = entry !== before || chart.unavailable !== undefined;
    const mustReread = isStale && entry.mustReread === true;
    index.putRecord(
      patient,
      { ...entry, coverage, changedMs, isStale, mustReread, height: chart.height },
      chart,
      cache.erasures,
    );
    if (chart.unavailable) throw indexBehind('some records are unavailable');
    this.#failures.delete(patient);
  }

  /** Indexes what was written since the last reading. @returns false if the whole record must be read instead */
  async #indexAdditions(patient: string, before: IndexedPatient): Promise<boolean> {
    const { index, charts } = this.#init;
    const catalogue = index.catalogue(patient);
    if (catalogue === undefined) return false;
    const cache = charts.get(patient);
    const reading = await cache.read(this.#options);
    const additions = await readAdditions({ patient, index, catalogue, reading }, this.#options);
    const entry = index.patients.get(patient);
    if (!additions || !entry || !index.isWhole(patient) || entry.height !== catalogue.height) return false;
    // The record may have left the pool and entered it again meanwhile.
    for (const one of new Set([cache, charts.peek(patient)])) one?.noteAdditions(additions.added);
    const next = { ...entry, isStale: entry !== before, height: reading.height };
    index.extendRecord(patient, next, additions, cache.erasures);
    this.#failures.delete(patient);
    return true;
  }

  #fail(patient: string, error: unknown): void {
    const { index, charts, onFailure } = this.#init;
    if (this.#stopped.signal.aborted || !index.patients.has(patient)) return charts.drop(patient);
    const earlier = this.#failures.get(patient);
    const delayMs = Math.min(2 * (earlier?.delayMs ?? POLL_MS), RETRY_MS_MAX);
    this.#failures.set(patient, { delayMs, retryAtMs: performance.now() + delayMs });
    // A team receives a patient's keys a few blocks after admission.
    const isExpected = error instanceof ClientError && error.code === 'no-access' && delayMs < RETRY_MS_MAX;
    if (!isExpected) onFailure(error);
  }

  async #within(work: Promise<unknown>): Promise<void> {
    const { promise, reject } = Promise.withResolvers<never>();
    const giveUp = (): void =>
      reject(indexBehind(`the index is catching up, with ${this.#pending.size} records to read`));
    const timer = setTimeout(giveUp, WAIT_MS_MAX);
    await Promise.race([work, promise]).finally(() => clearTimeout(timer));
  }
}

/** Starts tasks in groups. The next group starts while a few slow tasks still run. */
class Places {
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  async run<T>(task: () => Promise<T>): Promise<T> {
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
      this.#startMore(RECORDS_TOGETHER - this.#running);
    });
    try {
      return await task();
    } finally {
      this.#running -= 1;
      if (this.#running <= RECORDS_TOGETHER / 4) this.#startMore(RECORDS_TOGETHER);
    }
  }

  #startMore(count: number): void {
    for (const start of this.#waiting.splice(0, count)) {
      this.#running += 1;
      start();
    }
  }
}

const firstEndMs = ({ periods }: IndexedPatient): number =>
  Math.min(...periods.map(({ untilMs }) => untilMs ?? Number.POSITIVE_INFINITY));

export const indexBehind = (reason: string): FhirError =>
  new FhirError(503, { code: 'transient', diagnostics: `${reason}: try again` }, { 'retry-after': '5' });
