import { fromHex, toHex } from '#crypto';
import {
  ledgerRefusalOf,
  mapConcurrently,
  type CallOptions,
  type PhrClient,
  type UploadRecord,
} from '#client/sdk';
import type { Resource } from '#client/clinical';
import { ChartCache, type ChartScope, type ChartView, type ChartViews } from './chart-cache.ts';
import type { FhirCaller } from '../request-response.ts';
import { fhirError } from '../fhir-error.ts';
import type { PatientRegistration } from './patient-registration.ts';
import type { ResourceView } from './resource-view.ts';

/** Opened records that are held in memory, of all patients together: whose nobody asked for the longest go first. */
const OPENED_MAX = 200_000;
/** Who somebody is may be as old as this where many are asked about: to look at each anew takes a request each. */
const PERSON_MS = 5_000;
const FEW_PATIENTS = 16;

/** Audit lines that are sent for one block: a first search needs hundreds. */
export const LINES_TOGETHER = 32;
/** How often queued audit lines are sent. */
const FLUSH_EVERY_MS = 10_000;

/** How long a doctor whose charge of a patient has ended may still be answered. */
const PATIENTS_MS = 5_000;

/** Whose account it is: a patient, or what there is to say of a professional. */
export type AccountHolder = Resource & { readonly id: string };

/** Whose records this server serves, and with which keys. */
export interface FhirAccount {
  /** Undefined for a system. */
  holder(options: CallOptions): Promise<AccountHolder | undefined>;
  /** Hex ids. */
  patients(asker: FhirCaller): Promise<readonly string[]>;
  /** Records of these patients, by their ids. Writes no audit line: see `report`. */
  views(patients: readonly string[], scope: ChartScope, options: CallOptions): Promise<ChartViews>;
  /**
   * Writes the audit lines for sending these resources, or for a search if there are none. An export always gets lines;
   * anything else does unless the same client caused one within the last hour.
   */
  report(
    patient: string,
    views: readonly ResourceView[],
    action: 'open' | 'export',
    caller: FhirCaller,
  ): Promise<void>;
  /** Absent where patients register themselves. */
  readonly registration?: Pick<PatientRegistration, 'register' | 'finish'>;
  /** Writes into this patient's record. */
  clientFor(patient: string): PhrClient;
  /** What the ledger says of a record, whosever it is. */
  entryOf(recordId: Uint8Array, options: CallOptions): Promise<LedgerRecordStatus | undefined>;
  /** Those that this patient does not have yet, named so that the ledger takes each once. */
  unanchored(
    patient: string,
    records: readonly UploadRecord[],
    options: CallOptions,
  ): Promise<readonly UploadRecord[]>;
  /** What was written here need not be opened. */
  remember(patient: string, recordId: Uint8Array, bytes: Uint8Array | undefined): void;
  /** Of the newest block. */
  ledgerTimeMs(options: CallOptions): Promise<number>;
  close(): Promise<void>;
}

export interface LedgerRecordStatus {
  readonly patient: Uint8Array;
  readonly erasedHeight: number | null;
}

/** One's own record, or those of the patients whom a doctor is in charge of. */
export class PersonAccount implements FhirAccount {
  readonly #client: PhrClient;
  readonly #charts = new Map<string, ChartCache>();

  readonly registration?: NonNullable<FhirAccount['registration']>;
  readonly #onFailure: (error: unknown) => void;
  #patients: { readonly ids: readonly string[]; readonly untilMs: number } = { ids: [], untilMs: 0 };
  readonly #closed = new AbortController();
  #flushing: Promise<void>;
  #flushTimer: NodeJS.Timeout | undefined;
  #holder: AccountHolder | undefined;

  constructor(client: PhrClient, onFailure: (error: unknown) => void, registration?: PatientRegistration) {
    this.#client = client;
    this.#onFailure = onFailure;
    this.#flushing = this.#flushQueued();
    if (registration !== undefined)
      this.registration = {
        register: (...args) =>
          registration.register(...args).finally(() => {
            this.#patients = { ids: [], untilMs: 0 };
          }),
        finish: (applicants) => registration.finish(applicants),
      };
  }

  async holder(options: CallOptions): Promise<AccountHolder | undefined> {
    if (this.#holder !== undefined) return this.#holder;
    const { keys, people, profiles } = this.#client;
    const [id, person] = [toHex(keys.id), await people.find(keys.id, options)];
    if (person === undefined) return undefined;
    const profile = person.role === 'patient' ? undefined : await profiles.of(person, options);
    this.#holder = {
      resourceType: person.role === 'patient' ? 'Patient' : 'Practitioner',
      id,
      identifier: [{ system: 'urn:phr-mesh:person', value: id }],
      ...(profile === undefined ? {} : { name: [{ family: profile.family, given: [profile.given] }] }),
    };
    return this.#holder;
  }

  /** Hex ids, as the ledger said a moment ago. */
  async patients(asker: FhirCaller): Promise<readonly string[]> {
    if (asker.access.principal.teams !== undefined) return [];
    while (performance.now() >= this.#patients.untilMs) {
      const expired = this.#patients;
      const ids = await this.#patientsNow(asker);
      // A list that was read while somebody was being registered may lack her.
      if (this.#patients === expired) this.#patients = { ids, untilMs: performance.now() + PATIENTS_MS };
    }
    const { ids } = this.#patients;
    const { patient } = asker.access;
    return patient === undefined ? ids : ids.filter((id) => id === patient);
  }

  async #patientsNow(options: CallOptions): Promise<string[]> {
    const { care, keys, people } = this.#client;
    const myself = await people.find(keys.id, options);
    if (myself?.role === 'patient') return [toHex(keys.id)];
    const assigned = await care.patients(keys.id, options);
    return assigned.flatMap(({ patient, status, hasKeys }) =>
      status === 'active' && hasKeys ? [toHex(patient)] : [],
    );
  }

  async views(patients: readonly string[], scope: ChartScope, options: CallOptions): Promise<ChartViews> {
    const ageMs = scope === 'person' && patients.length > FEW_PATIENTS ? PERSON_MS : 0;
    const unreported = { ...options, reports: 'on-disclosure' } as const;
    const viewOf = async (patient: string): Promise<readonly [string, ChartView]> => [
      patient,
      await this.#chart(patient).view(scope, unreported, ageMs),
    ];
    return new Map(await mapConcurrently(patients, viewOf));
  }

  async report(
    name: string,
    views: readonly ResourceView[],
    action: 'open' | 'export',
    caller: FhirCaller,
  ): Promise<void> {
    const { keys, records } = this.#client;
    if (name === toHex(keys.id)) return;
    const patient = fromHex(name);
    const ids = views
      .flatMap(({ kept }) => kept.versions.flatMap(({ recordId }) => recordId ?? []))
      .map(fromHex);
    const { kind, id } = caller.access.principal;
    const batched = { ...caller, together: LINES_TOGETHER };
    try {
      if (action === 'open')
        await records.disclosed({ patient, records: ids, recipient: `${kind} ${id}` }, batched);
      else if (ids.length > 0) await records.report(patient, ids, action, batched);
    } catch (error) {
      const refusal = ledgerRefusalOf(error);
      if (refusal === undefined) throw error;
      throw fhirError(
        403,
        'forbidden',
        `this record is not served, because the ledger refuses its audit line (${refusal})`,
      );
    }
  }

  clientFor(): PhrClient {
    return this.#client;
  }

  async entryOf(recordId: Uint8Array, options: CallOptions): Promise<LedgerRecordStatus | undefined> {
    return (await this.#client.records.anchored([recordId], options))[0];
  }

  async ledgerTimeMs(options: CallOptions): Promise<number> {
    return (await this.#client.head(options)).time;
  }

  async unanchored(
    patient: string,
    records: readonly UploadRecord[],
    options: CallOptions,
  ): Promise<readonly UploadRecord[]> {
    const init = { patient: fromHex(patient), records };
    return (await this.#client.records.withoutAnchored(init, options)).fresh;
  }

  remember(patient: string, recordId: Uint8Array, bytes: Uint8Array | undefined): void {
    if (bytes !== undefined) this.#chart(patient).remember(recordId, bytes);
  }

  /** Audit lines that are still queued are sent after the next start. */
  async close(): Promise<void> {
    this.#closed.abort();
    clearTimeout(this.#flushTimer);
    await this.#flushing;
  }

  /** Sends the audit lines that were queued while the network could not commit, by this process or an earlier one. */
  async #flushQueued(): Promise<void> {
    const { signal } = this.#closed;
    try {
      await this.#client.records.flushReports({ signal, together: LINES_TOGETHER });
    } catch (error) {
      if (!signal.aborted) this.#onFailure(error);
    }
    if (signal.aborted) return;
    this.#flushTimer = setTimeout(() => {
      this.#flushing = this.#flushQueued();
    }, FLUSH_EVERY_MS).unref();
  }

  #chart(patient: string): ChartCache {
    const chart = this.#charts.get(patient) ?? new ChartCache(this.#client, fromHex(patient));
    this.#charts.delete(patient);
    this.#charts.set(patient, chart);
    let opened = [...this.#charts.values()].reduce((sum, { size }) => sum + size, 0);
    for (const [name, { size }] of this.#charts) {
      if (opened <= OPENED_MAX || name === patient) break;
      this.#charts.delete(name);
      opened -= size;
    }
    return chart;
  }
}
