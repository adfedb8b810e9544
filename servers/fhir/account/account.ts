import { fromHex, toHex, type Scope } from '#crypto';
import {
  isOutsideScope,
  ledgerRefusalOf,
  mapConcurrently,
  type CallOptions,
  type PhrClient,
  type UploadRecord,
} from '#client/sdk';
import type { Resource } from '#client/clinical';
import type { ChartScope, ChartView, ChartViews } from './chart-cache.ts';
import type { ChartPool } from './chart-pool.ts';
import type { FhirCaller } from '../request-response.ts';
import { fhirError } from '../fhir-error.ts';
import type { Outline } from '../institution/outline.ts';
import type { Registrar } from '../registrar/registrar.ts';
import type { ResourceView } from './resource-view.ts';

/** Maximum number of audit lines sent in one block. The first search can queue hundreds of them. */
export const LINES_TOGETHER = 32;
/** How often queued audit lines are sent. */
const FLUSH_EVERY_MS = 10_000;

/** The account's holder: a Patient, or the known details of a professional. */
export type AccountHolder = Resource & { readonly id: string };

export type OnChartFailure = (error: unknown) => void;

/** The records that this server serves, and the keys that it uses. */
export interface FhirAccount {
  /** The account's holder; undefined if the account belongs to a system. */
  holder(options: CallOptions): Promise<AccountHolder | undefined>;
  /** The hex ids of the patients whom this caller may see. */
  patients(asker: FhirCaller): Promise<readonly string[]>;
  /**
   * The records of these patients, keyed by patient id. Writes no audit line; see `report`.
   * @param onFailure if given, a patient whose record fails to load is left out instead of failing the call, and so is
   * an unavailable entry
   */
  views(
    patients: readonly string[],
    scope: ChartScope,
    caller: FhirCaller,
    onFailure?: OnChartFailure,
  ): Promise<ChartViews>;
  /** Present for an institution. Without it, a lookup scans all the account's patients. */
  readonly directory?: PatientDirectory;
  /**
   * Writes the audit lines for sending these resources, or for a search if there are none. An export is
   * always audited; other access is audited at most once an hour per client.
   */
  report(
    patient: string,
    views: readonly ResourceView[],
    action: 'open' | 'export',
    caller: FhirCaller,
  ): Promise<void>;
  /** Registers new patients. Absent on servers whose patients register themselves. */
  readonly registration?: Registrar;
  /** The client that writes to this patient's record. */
  clientFor(patient: string): PhrClient;
  /** The ledger's entry for a record, whichever patient it belongs to, if the account may read it. */
  entryOf(recordId: Uint8Array, options: CallOptions): Promise<LedgerRecordStatus | undefined>;
  /**
   * Returns the records that this patient does not have yet, with deterministic ids so that the ledger
   * accepts each only once.
   */
  unanchored(
    patient: string,
    records: readonly UploadRecord[],
    options: CallOptions,
  ): Promise<readonly UploadRecord[]>;
  /** Caches records written here, so that they need not be fetched and decrypted. */
  remember(patient: string, recordId: Uint8Array, bytes: Uint8Array | undefined): void;
  /** The time of the newest block. */
  ledgerTimeMs(options: CallOptions): Promise<number>;
  close(): Promise<void>;
}

export interface TeamPatients {
  readonly id: string;
  readonly name: string;
  /** `sinceMs` is the start of the patient's care. */
  readonly patients: readonly { readonly patient: string; readonly sinceMs: number }[];
}

/** Finds an institution's patients without opening their records. */
export interface PatientDirectory {
  /** Catches up with the ledger. Results are at least as recent as the last call. */
  follow(): Promise<void>;
  serves(patient: string, caller: FhirCaller): Promise<boolean>;
  /** The part of the patient's record that the caller's teams may see, if any. */
  scopeOf(patient: string, caller: FhirCaller): Scope | undefined;
  /** Waits until every record is indexed. */
  settle(): Promise<void>;
  /**
   * The patients, visible or not, whose records have any of these `TERMS`. Of a long record that is still being indexed,
   * only the patient's details and this server's latest writes count.
   */
  holders(terms: readonly string[]): Promise<string[]>;
  /** The details of every patient in care, even if the rest of her record is still being indexed. */
  people(): Promise<ChartViews>;
  /** Filters these patients to those whose record outline passes the test. */
  narrow(patients: readonly string[], test: (outline: Outline) => boolean): Promise<string[]>;
  /**
   * An empty view that represents the records that the index has excluded from a search, and reports whether
   * the index is complete.
   */
  coverage(scope: ChartScope): ChartView;
  /** The ledger time after which the patient's record and care have not changed. */
  changedMs(patient: string): number;
  teams(caller: FhirCaller): Promise<TeamPatients[]>;
  /**
   * @throws FhirError 400 if `count` exceeds the number of patients whose records one request may open or
   * disclose
   */
  requireFew(count: number): void;
}

export interface LedgerRecordStatus {
  readonly patient: Uint8Array;
  readonly erasedHeight: number | null;
}

/** An account that reads and writes all its patients' records through one client. */
export abstract class ClientAccount implements FhirAccount {
  protected readonly charts: ChartPool;
  readonly #client: PhrClient;
  readonly #onFailure: (error: unknown) => void;
  readonly #closed = new AbortController();
  #flushing: Promise<void>;
  #flushTimer: NodeJS.Timeout | undefined;
  #holder: AccountHolder | undefined;

  constructor(client: PhrClient, charts: ChartPool, onFailure: (error: unknown) => void) {
    this.charts = charts;
    this.#client = client;
    this.#onFailure = onFailure;
    this.#flushing = this.#flushQueued();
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

  abstract patients(asker: FhirCaller): Promise<readonly string[]>;

  abstract views(
    patients: readonly string[],
    scope: ChartScope,
    caller: FhirCaller,
    onFailure?: OnChartFailure,
  ): Promise<ChartViews>;

  protected async loadEach(
    patients: readonly string[],
    load: (patient: string) => Promise<ChartView>,
    onFailure: OnChartFailure | undefined,
  ): Promise<ChartViews> {
    const entries = await mapConcurrently(patients, async (patient) => {
      const chart = await load(patient).catch(onFailure);
      return chart === undefined ? [] : [[patient, chart] as const];
    });
    return new Map(entries.flat());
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
    const { kind, id, client = kind === 'system' ? id : '', user, purpose = '' } = caller.access.principal;
    const recipient = { user: user?.name ?? '', userId: user?.subject ?? '', client, purpose };
    this.charts.holdKeys(name);
    try {
      await records.disclosed(
        { patient, records: ids, recipient, session: `${kind} ${id}`, isExport: action === 'export' },
        { ...caller, together: LINES_TOGETHER },
      );
    } catch (error) {
      const refusal = ledgerRefusalOf(error);
      if (refusal === undefined) throw error;
      throw fhirError(
        403,
        'forbidden',
        `this record cannot be returned, because the ledger rejected the audit entry (${refusal})`,
      );
    }
  }

  clientFor(): PhrClient {
    return this.#client;
  }

  async entryOf(recordId: Uint8Array, options: CallOptions): Promise<LedgerRecordStatus | undefined> {
    return await readRecordStatus(this.#client, recordId, options);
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
    this.charts.get(patient).remember(recordId, bytes);
  }

  /** Audit lines that are still queued are sent after the next start. */
  async close(): Promise<void> {
    this.#closed.abort();
    clearTimeout(this.#flushTimer);
    await this.#flushing;
  }

  /** Sends the audit lines that this process or an earlier one queued while the network could not commit. */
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
}

/** To a patient or a device, another patient's record looks like one that does not exist. */
export async function readRecordStatus(
  client: PhrClient,
  recordId: Uint8Array,
  options: CallOptions,
): Promise<LedgerRecordStatus | undefined> {
  try {
    return (await client.records.anchored([recordId], options))[0];
  } catch (error) {
    if (isOutsideScope(error)) return undefined;
    throw error;
  }
}
