import { equalBytes, toHex } from '#crypto';
import { readErasureRequests, stateKeys, type ErasureRequest } from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { Submitted } from '../ledger/submission.ts';

type ErasureStep = (patient: Uint8Array, options: CallOptions) => Promise<void>;

/**
 * Records that a patient wants gone: the ledger keeps a tombstone, nodes delete what it names. A guardian, and a recovered
 * account that was not given its keys back, must `request` an erasure seven days ahead; otherwise the ledger refuses it
 * with `erasure-not-requested` or `window-open`.
 */
export class Erasure {
  readonly #connection: Connection;
  readonly #afterErasure: ErasureStep;

  constructor(connection: Connection, afterErasure: ErasureStep) {
    this.#connection = connection;
    this.#afterErasure = afterErasure;
  }

  /**
   * Announces the erasure of up to 64 records, or of the patient's account. This erases nothing: call `erase` or
   * `erasePerson` after seven days and within thirty more, unless somebody has cancelled it.
   */
  async request(
    patient: Uint8Array,
    what: readonly Uint8Array[] | 'person',
    options: CallOptions = {},
  ): Promise<Submitted> {
    const body = { patient, records: what === 'person' ? null : what };
    return await this.#connection.submission.submit('erasure.request', body, options);
  }

  /**
   * Lists a patient's open erasure requests, oldest first, verified against the ledger. `records` is null in a request to
   * erase the account.
   */
  async requests(patient: Uint8Array, options: CallOptions = {}): Promise<ErasureRequest[]> {
    const { state, genesis } = this.#connection;
    const { get, header } = await state.read([stateKeys.erasureRequests(patient)], options);
    return readErasureRequests(get, patient, header?.time ?? genesis.timeMs);
  }

  /** Cancels all open requests, as the patient, a guardian or a doctor in charge, even while suspended. */
  async cancel(patient: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    return await this.#connection.submission.submit('erasure.cancel', { patient }, options);
  }

  /** Erases up to 64 records atomically, as the patient or a guardian. Copies that readers made are not affected. */
  async erase(
    patient: Uint8Array,
    records: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<Submitted> {
    const { erased, submission } = this.#connection;
    const submitted = await submission.submit('record.erase', { patient, records }, options);
    for (const id of records) erased.add(toHex(id));
    await this.#afterErasure(patient, options);
    return submitted;
  }

  /**
   * Erases an account permanently, as the patient or a guardian. Every node deletes her records, profile, keyrings,
   * grants and messages. The ledger keeps pseudonyms, links and hashes.
   */
  async erasePerson(patient: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    const { keys, submission } = this.#connection;
    return equalBytes(patient, keys.id)
      ? await submission.submitLast('person.erase', { patient }, options)
      : await submission.submit('person.erase', { patient }, options);
  }
}
