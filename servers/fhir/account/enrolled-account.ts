import { BoundedMap } from '#base';
import { DOMAIN, prf, recordIdOf, sha256, toHex } from '#crypto';
import type { CallOptions, PhrClient, UploadRecord } from '#client/sdk';
import { readRecordStatus, type FhirAccount, type LedgerRecordStatus } from './account.ts';
import { tryParseStoredResource, unprovenChartView, type ChartViews } from './chart-cache.ts';
import type { FhirCaller } from '../request-response.ts';
import type { StoredResource } from './resource-view.ts';

/**
 * Maximum number of recent writes remembered per patient, so that a duplicate is detected without a ledger
 * request.
 */
const REMEMBERED_MAX = 2_000;

/** A patient who has enrolled a hospital system by giving it writer kits. */
export interface PatientEnrolment {
  /** The hospital's number for the patient. */
  readonly number: string;
  readonly patient: Uint8Array;
  /** A client with the keys that the patient enrolled. */
  readonly client: PhrClient;
}

/** The scopes of an enrolled system. It can only create, since its keys cannot decrypt. */
export const ENROLLED_SCOPES = 'system/*.c';

/**
 * A write-only account for many patients, which knows only the records that it wrote itself. Each patient
 * enrolled it with separate keys.
 */
export class EnrolledAccount implements FhirAccount {
  readonly #enrolments: ReadonlyMap<string, PatientEnrolment>;
  readonly #numberSystem: string | undefined;
  readonly #written = new Map<string, Map<string, StoredResource>>();
  /** The network's term when the first remembered record was written. */
  #term: number | undefined;

  /** @param numberSystem the identifier system of the patient numbers */
  constructor(enrolments: readonly PatientEnrolment[], numberSystem?: string) {
    this.#enrolments = new Map(enrolments.map((one) => [toHex(one.patient), one]));
    this.#numberSystem = numberSystem;
  }

  holder(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  patients({ access }: FhirCaller): Promise<readonly string[]> {
    if (access.principal.teams !== undefined) return Promise.resolve([]);
    const ids = [...this.#enrolments.keys()];
    return Promise.resolve(access.patient === undefined ? ids : ids.filter((id) => id === access.patient));
  }

  clientFor(patient: string): PhrClient {
    const enrolment = this.#enrolments.get(patient);
    if (enrolment === undefined) throw new Error('a patient who is not enrolled');
    return enrolment.client;
  }

  async views(patients: readonly string[]): Promise<ChartViews> {
    if (this.#written.size > 0) {
      await this.#anyClient.head();
      const { term } = this.#anyClient.vault;
      // A conditional create must not match a write that a network restart has undone.
      if (term !== this.#term) this.#written.clear();
    }
    const views = patients.map((patient) => {
      const { number: value = '' } = this.#enrolments.get(patient) ?? {};
      const system = this.#numberSystem;
      const identifier = [system === undefined ? { value } : { system, value }];
      const person = { resourceType: 'Patient', id: patient, identifier };
      const kept = [
        { id: patient, versions: [{ resource: person, timeMs: 0 }] },
        ...(this.#written.get(patient)?.values() ?? []),
      ];
      return [patient, unprovenChartView(patient, kept)] as const;
    });
    return new Map(views);
  }

  async entryOf(recordId: Uint8Array, options: CallOptions): Promise<LedgerRecordStatus | undefined> {
    // Each enrolment may read only its own patient's entries.
    const [owner] = [...this.#written].find(([, written]) => written.has(toHex(recordId))) ?? [];
    return await readRecordStatus(
      owner === undefined ? this.#anyClient : this.clientFor(owner),
      recordId,
      options,
    );
  }

  async ledgerTimeMs(options: CallOptions): Promise<number> {
    return (await this.#anyClient.head(options)).time;
  }

  /** A client for requests that concern no particular patient. */
  get #anyClient(): PhrClient {
    const [enrolment] = this.#enrolments.values();
    if (enrolment === undefined) throw new Error('an account without a patient');
    return enrolment.client;
  }

  /**
   * Ids are derived from the content, so the ledger can tell whether a record exists without anything being
   * opened.
   */
  async unanchored(
    patient: string,
    records: readonly UploadRecord[],
    options: CallOptions,
    attempt = 0,
  ): Promise<UploadRecord[]> {
    const client = this.clientFor(patient);
    const { id, root } = client.keys;
    const { patient: owner } = this.#enrolments.get(patient) ?? { patient: id };
    const all = records.map((record) => {
      let nonce = prf(DOMAIN.contentId, root, sha256(record.resource));
      for (let i = 0; i < attempt; i += 1) nonce = prf(DOMAIN.contentId, root, nonce);
      return { record: { ...record, nonce }, recordId: recordIdOf(owner, id, nonce) };
    });
    // Duplicates within one request become one record.
    const named = [...new Map(all.map((one) => [toHex(one.recordId), one])).values()];
    const ids = named.map(({ recordId }) => recordId);
    const found = await client.records.anchored(ids, options);
    // If every copy of a record was lost, its id is still on the ledger, so the record must be stored under
    // the next derived id.
    const losses = client.vault.term === undefined ? [] : await client.restarts.findLost(ids, options);
    const lost = named.flatMap(({ record }, i) => (losses[i] === 'unavailable' ? record : []));
    const again = lost.length === 0 ? [] : await this.unanchored(patient, lost, options, attempt + 1);
    return named.flatMap(({ record, recordId }, i) => {
      if (lost.includes(record)) return again.filter(({ resource }) => resource === record.resource);
      const entry = found[i];
      if (entry === undefined) return record;
      if (entry.erasedHeight === null) this.remember(patient, recordId, record.resource);
      return [];
    });
  }

  remember(patient: string, recordId: Uint8Array, bytes: Uint8Array | undefined): void {
    const resource = bytes && tryParseStoredResource(bytes);
    if (resource === undefined) return;
    if (this.#written.size === 0) this.#term = this.clientFor(patient).vault.term;
    const written = this.#written.get(patient) ?? new BoundedMap<string, StoredResource>(REMEMBERED_MAX);
    this.#written.set(patient, written);
    const id = toHex(recordId);
    written.set(id, { id, versions: [{ resource, timeMs: Date.now() }] });
  }

  /** No audit lines are needed, because this account returns only what it wrote itself. */
  report(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
