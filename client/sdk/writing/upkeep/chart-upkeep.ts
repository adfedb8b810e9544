/**
 * Schedules a chart's upkeep: the work that nodes cannot do without its keys, such as repairing shares and updating the
 * emergency summary. Readings and a started client queue a pass through `STEPS`, one at a time for each patient.
 *
 * A write never joins that queue: it must not wait for a whole repair, and the writes of a step would wait for that
 * step. It runs a follow-up instead, which updates only what its own records affect.
 */
import { BoundedMap, KeyedQueue, MINUTE_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import { isInCharge, listCountKey, readCount, STATE, type Grant } from '#consensus/ledger';
import { RecordsError } from '#client/clinical';
import { ClientError } from '#node/api';
import { withoutView, withView } from '../../network/ledger/proven-view.ts';
import { SealedTable } from '../../network/offline/offline-store.ts';
import { throwIfAborted, unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { isOutage, isTransientError } from '../../network/transport/retry.ts';
import { bestEffort } from '../../reading/emergency/summary-updater.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import type { ReadingClient } from '../../reading/reading-client.ts';
import { readNewest } from '../../network/ledger/counted-list.ts';
import { hasLiveGrants } from '../../records/sharing/given-shares.ts';
import { beginWrite, summaryStateKeys } from '../../records/store/prefetch.ts';
import type { UploadedRecord, UploadInit } from '../../records/store/seal-and-upload.ts';
import { documentOf } from '../documents/queued-documents.ts';
import type { Pass, Step, UpkeepParts, writeCheckpoint } from './steps.ts';

const ATTEMPTS_MAX = 4 * 4096;
/** A step that failed waits this long, or for the chart to change, so that a node that is cut off does not delay every reading. */
const RETRY_MS = 5 * MINUTE_MS;

const loadSteps = () => import('./steps.ts').catch(throwUnreachable);

export interface UpkeepRequest {
  /** Default: all steps. */
  readonly only?: Step['name'];
  /** See `Pass.isCheckpointDue`. */
  readonly isCheckpointDue?: boolean;
}

/** Runs a task until the client stops. Returns false, and runs nothing, unless the client is started. */
export type Spawn = (task: (signal: AbortSignal) => Promise<unknown>) => boolean;

export class ChartUpkeep {
  readonly #parts: UpkeepParts;
  readonly #client: () => ReadingClient;
  readonly #spawn: Spawn;
  readonly #queue = new KeyedQueue();
  /** The background passes that have not begun. A second one of the same kind would find nothing to do. */
  readonly #waiting = new Set<string>();
  /** For each step and patient, the revision at the last attempt, and until when that attempt counts. */
  readonly #attempts = new BoundedMap<string, { revision: Uint8Array; untilMs: number }>(ATTEMPTS_MAX);
  /** The patients of follow-ups that nobody waits for, until they have ended; see `resume`. */
  readonly #unfinished: SealedTable<Uint8Array>;

  constructor(parts: UpkeepParts, client: () => ReadingClient, spawn: Spawn) {
    this.#parts = parts;
    this.#client = client;
    this.#spawn = spawn;
    const { connection } = parts;
    this.#unfinished = new SealedTable(connection, {
      store: connection.offlineStore,
      kind: 'summary update',
    });
  }

  /**
   * Runs the steps that are due, with the cache of `records`.
   * @returns false if a step could not finish
   */
  async run(records: ChartRecords, request: UpkeepRequest, options: CallOptions): Promise<boolean> {
    const patient = await records.source.patient(options);
    return await this.#queue.run(toHex(patient), () => this.#pass(patient, records, request, options));
  }

  /** Like `run`, but a started client's caller does not wait. */
  async afterReading(records: ChartRecords, request: UpkeepRequest, options: CallOptions): Promise<void> {
    const patient = await records.source.patient(options);
    const name = [toHex(patient), request.only, request.isCheckpointDue].join();
    const inBackground = async (signal: AbortSignal): Promise<void> => {
      if (this.#waiting.has(name)) return;
      this.#waiting.add(name);
      await this.#queue.run(toHex(patient), () => {
        this.#waiting.delete(name);
        return this.#pass(patient, records, request, { signal });
      });
    };
    if (!this.#spawn(inBackground)) await this.run(records, request, options);
  }

  /** Whether this person should run a pass for a chart that she has not opened. It needs no keys. */
  async isDue(patient: Uint8Array, given: CallOptions): Promise<boolean> {
    const [client, { connection }, options] = [this.#client(), this.#parts, withView(given)];
    const { shareStateKeys, STEPS } = await loadSteps();
    await connection.state.read([...shareStateKeys(patient), ...this.#summaryKeys(patient)], options);
    const pass = { ...this.#passOf(patient, client.chart({ patient }).records, options), isUnopened: true };
    const isOpen = async (step: Step): Promise<boolean> => {
      const revision = await step.revision(pass);
      return revision !== undefined && this.#triedUntil(step, patient, revision) !== Infinity;
    };
    if (!(await Promise.all(STEPS.map(isOpen))).includes(true)) return false;
    const standing = await client.care.standing(patient, options);
    if (!standing.acts.has('share')) return false;
    if (isInCharge(standing)) return true;
    // A pass reads the chart, so a whole team must not run it for one share. The last share may have ended meanwhile.
    const isOwn = ({ issuer }: Grant): boolean => equalBytes(issuer, client.keys.id);
    const [current, newest] = await Promise.all([
      client.sharing.currentGrantsOf(patient, options),
      readNewest(connection, [{ list: 'grants-of', owner: patient }], { ...options, limit: 1 }),
    ]);
    return (
      hasLiveGrants(current.filter(isOwn), pass.now()) ||
      (await connection.state.entries(STATE.grant, newest.entries, options)).some(isOwn)
    );
  }

  async #pass(
    patient: Uint8Array,
    records: ChartRecords,
    { only, isCheckpointDue = false }: UpkeepRequest,
    { known: _known, detach: _detach, onProgress: _progress, ...given }: CallOptions,
  ): Promise<boolean> {
    let isDone = true;
    // A failure must not keep anybody from reading.
    const tolerate = (error: unknown): void => {
      if (!(error instanceof ClientError || error instanceof RecordsError)) throw error;
      isDone = false;
    };
    try {
      const { shareStateKeys, STEPS } = await loadSteps();
      const quiet = { ...given, isBackground: true };
      // In a whole pass, the summary follows the other steps' writes once.
      const options = only
        ? withView(quiet)
        : await beginWrite(this.#parts, patient, { ...quiet, summary: 'later' }, shareStateKeys(patient));
      const pass = { ...this.#passOf(patient, records, options), isCheckpointDue };
      for (const step of STEPS.filter(
        ({ name, accompanies }) => !only || only === name || only === accompanies,
      )) {
        try {
          if (!(await this.#runIfDue(step, pass))) isDone = false;
        } catch (error) {
          // The later steps would only wait for the same node.
          if (isOutage(error)) throw error;
          tolerate(error);
        }
      }
    } catch (error) {
      tolerate(error);
    }
    return isDone;
  }

  async #runIfDue(step: Step, pass: Pass): Promise<boolean> {
    const { patient, now, options } = pass;
    throwIfAborted(options);
    const revision = await step.revision(pass);
    if (revision === undefined) return true;
    const triedUntilMs = this.#triedUntil(step, patient, revision);
    if (now() < triedUntilMs) return triedUntilMs === Infinity;
    let isDone = false;
    try {
      isDone = await step.run(pass, revision);
      return isDone;
    } finally {
      const name = step.name + toHex(patient);
      if (isDone ? step.isContinual : options.signal?.aborted) this.#attempts.delete(name);
      else this.#attempts.set(name, { revision, untilMs: isDone ? Infinity : now() + RETRY_MS });
    }
  }

  #triedUntil({ name }: Step, patient: Uint8Array, revision: Uint8Array): number {
    const last = this.#attempts.get(name + toHex(patient));
    return last && equalBytes(last.revision, revision) ? last.untilMs : 0;
  }

  /** Follows up on a key holder's upload. The records are stored, whatever happens here, and the next pass catches up. */
  async afterUpload(
    init: UploadInit,
    uploaded: readonly UploadedRecord[],
    options: CallOptions,
  ): Promise<void> {
    const [{ patient }, { summaries }] = [init, this.#parts];
    if (options.summary === 'later') return;
    if (init.records.some(documentOf)) await bestEffort(this.#afterDocuments(init, options));
    if (!summaries.isAffectedBy(init)) return;
    const update = async (): Promise<void> => {
      if (await summaries.afterUpload(init, uploaded, options)) await this.#tryCheckpoint(patient, options);
    };
    if (options.detach === undefined) return await bestEffort(update());
    const id = crypto.randomUUID().replaceAll('-', '');
    await bestEffort(this.#unfinished.put(id, patient));
    options.detach(bestEffort(update().then(() => this.#unfinished.delete(id))));
  }

  /** Follows up on writes that are not known one by one; see `Emergencies.refresh`. */
  async refresh(patient: Uint8Array, given: CallOptions): Promise<void> {
    const { connection, summaries } = this.#parts;
    const options = withView(withoutView(given));
    await connection.state.read([listCountKey('grants-of', patient), ...this.#summaryKeys(patient)], options);
    await this.#updateExtracts(patient, options);
    if (await summaries.refresh(patient, options)) await this.#tryCheckpoint(patient, options);
  }

  /** Finishes the follow-ups that a lock, a closed tab or an outage interrupted on this device. */
  async resume(options: CallOptions = {}): Promise<void> {
    for (const [id, patient] of await this.#unfinished.list()) {
      try {
        if (patient) await this.refresh(patient, options);
      } catch (error) {
        // After a lasting failure, such as the end of this person's care, the update is left to the next reader.
        throwIfAborted(options);
        if (isTransientError(error) || !(error instanceof ClientError || error instanceof RecordsError))
          throw error;
      }
      await this.#unfinished.delete(id);
    }
  }

  /** See `Chart.updateCheckpoint`. */
  async updateCheckpoint(
    records: ChartRecords,
    options: Parameters<typeof writeCheckpoint>[1],
  ): Promise<boolean> {
    const patient = await records.source.patient(options);
    return await (await loadSteps()).writeCheckpoint(this.#passOf(patient, records, options), options);
  }

  async #tryCheckpoint(patient: Uint8Array, options: CallOptions): Promise<void> {
    await bestEffort(this.updateCheckpoint(this.#parts.summaries.chartOf(patient), options));
  }

  async #afterDocuments({ patient, records }: UploadInit, options: CallOptions): Promise<void> {
    const { mayChangeExtracts } = await import('../documents/extract-changes.ts').catch(throwUnreachable);
    if (records.some(mayChangeExtracts)) await this.#updateExtracts(patient, options);
  }

  async #updateExtracts(patient: Uint8Array, given: CallOptions): Promise<void> {
    const { connection, summaries } = this.#parts;
    const update = async (): Promise<void> => {
      const { get } = await connection.state.read([listCountKey('grants-of', patient)], given);
      if (readCount(get, 'grants-of', patient) === 0) return;
      const options = { ...withView(withoutView(unlogged(given))), summary: 'later' } as const;
      const { updateExtracts } = await import('../../reading/extracts/update-extracts.ts').catch(
        throwUnreachable,
      );
      await updateExtracts(this.#passOf(patient, summaries.chartOf(patient), options), options);
    };
    await bestEffort(update());
  }

  #summaryKeys(patient: Uint8Array): Uint8Array[] {
    return summaryStateKeys(patient, this.#parts.keyrings.kitSerial(patient));
  }

  #passOf(patient: Uint8Array, records: ChartRecords, options: CallOptions): Pass {
    const now = (): number => this.#parts.connection.clock.now();
    return { ...this.#parts, client: this.#client(), records, now, patient, options, isCheckpointDue: false };
  }
}
