/**
 * Keeps a patient's emergency deposit and summary in step with her record, on every reader's client.
 *
 * The ledger says what is left to do, so whatever a crash interrupts is finished by the next reader who writes. Until then
 * `SummaryStatus` tells a doctor in an emergency that the summary is behind.
 */
import { equalBytes, sharingIdOf, toHex } from '#crypto';
import { EMERGENCY_READER, readKitSerial, STATE, stateKeys } from '#consensus/ledger';
import { RecordsError } from '#client/clinical';
import type { QueuedRecord, UploadedRecord, UploadInit } from '../records/seal-and-upload.ts';
import { ClientError, isLedgerRefusal } from '#node/api';
import type { CallOptions } from '../transport/call-options.ts';
import { retryOnRefusal } from '../transport/retry.ts';
import type { Submitted } from '../ledger/submission.ts';
import {
  createEmergencyDeposit,
  currentDepositThreshold,
  mayRenewDeposit,
  moveToNewestGeneration,
  type EmergencyDependencies,
  type EmergencyDepositInit,
} from './deposit.ts';
import { EMERGENCY_COMPARTMENT } from './open-records.ts';
import { mayChangeSummary } from './summary-document.ts';
import {
  computeSummaryStatus,
  countRecords,
  readDepositState,
  type DepositState,
  type RecordCounts,
} from './summary-status.ts';
import { SummaryWriter } from './summary-writer.ts';

/** A renewal, a new summary and a last look take a round each; the others are for races with other writers. */
const ROUNDS_MAX = 6;
/** What the ledger says when another reader was faster. */
const CONFLICT_CODES = ['previous-amended', 'kit-serial-wrong', 'sharing-off'] as const;

type DeferredStep = (options: CallOptions) => Promise<void>;

export class EmergencySummaryUpdater {
  readonly #parts: EmergencyDependencies;
  readonly #writer: SummaryWriter;
  /** The last task for each patient, by hex id. No task may call `loadToSeal`: its follow-up step would wait for that task. */
  readonly #queues = new Map<string, Promise<unknown>>();
  /** Patients whose emergency access was off when keys were last loaded for writing. */
  readonly #off = new Set<string>();
  /** Patients for whom `deposit` is preparing a deposit, which an automatic renewal would only duplicate. */
  readonly #depositing = new Set<string>();
  readonly #deferred = new Map<string, DeferredStep>();

  constructor(parts: EmergencyDependencies) {
    this.#parts = parts;
    this.#writer = new SummaryWriter(parts);
  }

  /** Makes a deposit at the user's request, of a new generation if `isNewGeneration`. */
  async deposit(
    init: EmergencyDepositInit,
    isNewGeneration: boolean,
    options: CallOptions,
  ): Promise<{ moved: number; deposit: Submitted }> {
    const { keyrings, connection } = this.#parts;
    const { patient } = init;
    // Access under the network key needs no deposit to follow a new generation.
    if (isNewGeneration && (await connection.state.entry(STATE.care, patient, options))?.emergency) {
      await keyrings.load(patient, options);
      return { moved: 0, deposit: await keyrings.startGeneration(patient, [], options) };
    }
    let moved = 0;
    this.#off.delete(toHex(patient));
    this.#depositing.add(toHex(patient));
    try {
      if (isNewGeneration) {
        await keyrings.load(patient, options);
        await keyrings.startGeneration(patient, [], options);
      }
      for (let round = 1; round <= ROUNDS_MAX; round += 1) {
        const mine = await keyrings.loadToSeal(patient, options);
        if (mine.seeds.length === 0 && !equalBytes(patient, connection.keys.id))
          throw new ClientError('no-access', { what: 'no seeds of this patient' });
        keyrings.ensureSeeds(patient, [EMERGENCY_COMPARTMENT.category]);
        if (!mine.isPublished) await keyrings.publish(patient, { renewed: false }, options);
        const serial = keyrings.kitSerial(patient);
        moved += await this.#inTurn(patient, () => moveToNewestGeneration(this.#parts, patient, options));
        const body = await createEmergencyDeposit(this.#parts, init, options);
        const deposit = await connection.submission.submit('emergency.share', body, options);
        // A generation that began just before this block would pass for the one that was deposited.
        const { get } = await connection.state.read([stateKeys.kits(patient)], options);
        if (readKitSerial(get, patient) !== serial) continue;
        await bestEffort(this.#update(patient, [], options));
        return { moved, deposit };
      }
      throw new ClientError('contended', { what: 'deposit' });
    } finally {
      this.#depositing.delete(toHex(patient));
    }
  }

  /** See `Emergencies.allow`. */
  async allow(patient: Uint8Array, options: CallOptions): Promise<Submitted> {
    const { keyrings, connection } = this.#parts;
    const submitted = await keyrings.addLockedReader(
      patient,
      { id: EMERGENCY_READER, scope: 'summary' },
      (sealing) => connection.submission.submit('emergency.allow', sealing, options),
      options,
    );
    await bestEffort(this.#update(patient, [], options));
    return submitted;
  }

  /** See `Emergencies.refresh`. */
  async refresh(patient: Uint8Array, options: CallOptions): Promise<void> {
    const step = this.#deferred.get(toHex(patient));
    this.#deferred.delete(toHex(patient));
    await step?.(options);
    if ((await this.#read(patient, options)) === undefined) return;
    await this.#parts.keyrings.loadToSeal(patient, options);
    await this.#update(patient, [], options);
  }

  /** Follow-up step of `Keyrings`: renews a deposit that a new generation has outdated. */
  async afterRenewal(patient: Uint8Array, options: CallOptions): Promise<void> {
    const name = toHex(patient);
    if (this.#depositing.has(name)) return;
    this.#off.delete(name);
    const deposit = await this.#read(patient, options);
    if (deposit === undefined) this.#off.add(name);
    else if (deposit.isOutdated) await bestEffort(this.#update(patient, [], options));
  }

  async afterUpload(
    init: UploadInit,
    uploaded: readonly UploadedRecord[],
    options: CallOptions,
  ): Promise<void> {
    const { patient, records } = init;
    if (options.summary === 'later' || this.#off.has(toHex(patient)) || records.every(isFilePart)) return;
    await bestEffort(this.#update(patient, records.some(mayChangeSummary) ? [] : uploaded, options));
  }

  /** Leaves the last step of a run of erasures to the next `refresh`. */
  defer(patient: Uint8Array, step: DeferredStep): void {
    this.#deferred.set(toHex(patient), step);
  }

  /** See `Emergencies.replaceSummary`. */
  async replace(
    patient: Uint8Array,
    without: readonly Uint8Array[],
    { onProgress: _progress, known: _known, ...options }: CallOptions,
  ): Promise<Uint8Array | undefined> {
    try {
      await this.#parts.keyrings.loadToSeal(patient, options);
      // A running emergency holds an outdated deposit, and could not open a summary under the new keys.
      if ((await this.#read(patient, options))?.isOutdated) return undefined;
      const write = (): Promise<Uint8Array | undefined> => this.#writer.replace(patient, without, options);
      return await this.#inTurn(patient, () => retryOnRefusal(['previous-amended'], ROUNDS_MAX, write));
    } catch (error) {
      if (isUnwritable(error)) return undefined;
      throw error;
    }
  }

  /** @param unrelated records just written that cannot change the summary */
  #update(patient: Uint8Array, unrelated: readonly UploadedRecord[], given: CallOptions): Promise<void> {
    // The caller's progress is about its own records, and what it has cached of the state is too old here.
    const { onProgress: _progress, known: _known, ...options } = given;
    return this.#inTurn(patient, async () => {
      const { keyrings } = this.#parts;
      if (keyrings.remembered(patient).seeds.length === 0 || keyrings.status(patient).cannotRenew) return;
      for (let round = 1; round <= ROUNDS_MAX; round += 1) {
        try {
          const deposit = await this.#read(patient, options);
          if (deposit === undefined) return;
          const isChanged = deposit.isOutdated
            ? await this.#renewDeposit(deposit, options)
            : await this.#updateSummary(deposit, unrelated, options);
          if (!isChanged) return;
        } catch (error) {
          if (!isLedgerRefusal(error, ...CONFLICT_CODES)) throw error;
        }
      }
    });
  }

  /** False when this client cannot renew the deposit now. */
  async #renewDeposit(deposit: DepositState, options: CallOptions): Promise<boolean> {
    const { connection, keyrings } = this.#parts;
    const { sharing, held, serial, coverage } = deposit;
    const { patient } = sharing;
    if (
      held === undefined ||
      keyrings.kitSerial(patient) !== serial ||
      !(await mayRenewDeposit(connection, deposit, options))
    )
      return false;
    // The records go first: a deposit that came before them would open an empty compartment for a while.
    const moved = await moveToNewestGeneration(this.#parts, patient, options);
    const threshold = await currentDepositThreshold(connection, held, options);
    const body = await createEmergencyDeposit(this.#parts, { patient, threshold }, options);
    const renewal = deposit.hasRenewals ? { ...body, renewsFor: serial } : body;
    await connection.submission.submit('emergency.share', renewal, options);
    if (coverage !== undefined) {
      const id = sharingIdOf(connection.keys.id, patient, body.nonce);
      await this.#confirm({ patient, id }, coverage, moved, options);
    }
    return true;
  }

  /** True when it confirmed the summary, and somebody else may have written meanwhile. */
  async #updateSummary(
    deposit: DepositState,
    unrelated: readonly UploadedRecord[],
    options: CallOptions,
  ): Promise<boolean> {
    const { sharing, coverage, hasRenewals } = deposit;
    const { patient } = sharing;
    if (!hasRenewals && unrelated.length > 0) return false;
    // Counted before anything is searched, so that the search sees every record that is counted.
    const counts = await countRecords(this.#parts.connection, deposit, options);
    const status = computeSummaryStatus(deposit, counts);
    if (status === 'current' || (status === 'devices' && !this.#writer.hasClinicalDevice(patient)))
      return false;
    if (coverage !== undefined) {
      const { length: added } = unrelated.filter(({ height }) => height > coverage.height);
      if (added > 0 && coverage.byPeople + added === counts.byPeople) {
        await this.#confirm(sharing, coverage, added, options);
        return false;
      }
    }
    const moved = deposit.held ? await moveToNewestGeneration(this.#parts, patient, options) : 0;
    const { written, isComplete } = await this.#writer.write(patient, options);
    if (!hasRenewals || !isComplete) return false;
    await this.#confirm(sharing, counts, moved + written, options);
    return status === 'behind';
  }

  async #confirm(
    { patient, id }: { readonly patient: Uint8Array; readonly id: Uint8Array },
    { byPeople, byDevices }: RecordCounts,
    added: number,
    options: CallOptions,
  ): Promise<void> {
    const body = { patient, sharing: id, byPeople: byPeople + added, byDevices };
    await this.#parts.connection.submission.submit('emergency.confirm', body, options);
  }

  #read(patient: Uint8Array, options: CallOptions): Promise<DepositState | undefined> {
    const { connection, keyrings } = this.#parts;
    return readDepositState(connection, patient, keyrings.kitSerial(patient), options);
  }

  /** One task at a time for a patient: two that both found no summary would both write a first one. */
  async #inTurn<T>(patient: Uint8Array, task: () => Promise<T>): Promise<T> {
    const name = toHex(patient);
    const mine = (this.#queues.get(name) ?? Promise.resolve()).then(task, task);
    this.#queues.set(name, mine);
    try {
      return await mine;
    } finally {
      if (this.#queues.get(name) === mine) this.#queues.delete(name);
    }
  }
}

/** The record that names the file follows its parts. */
const isFilePart = ({ isUnlisted }: QueuedRecord): boolean => isUnlisted === true;

/** Whether the record or the caller's keys allow no summary, so that trying again would not help. */
const isUnwritable = (error: unknown): boolean =>
  error instanceof RecordsError ||
  (error instanceof ClientError &&
    ['no-access', 'record-invalid', 'block-unavailable'].includes(error.api?.code ?? error.code));

/** A failed update must not fail the write that caused it. The summary's status shows it, and the next write tries again. */
export async function bestEffort(update: Promise<void>): Promise<void> {
  try {
    await update;
  } catch (error) {
    if (!(error instanceof ClientError || error instanceof RecordsError)) throw error;
  }
}
