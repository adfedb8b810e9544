import { fromHex, toHex } from '#crypto';
import { parseReference, referencesIn } from '#client/clinical';
import { AccessScopes } from '../auth/access.ts';
import { fhirError, notFound } from '../fhir-error.ts';
import type { FhirCaller, FhirRequest } from '../request-response.ts';
import type { FhirSearchFilter, FhirSearchQuery } from '../search/query-parser.ts';
import type { FhirAccount } from './account.ts';
import {
  filterChartView,
  withinCategories,
  type ChartScope,
  type ChartView,
  type ChartViews,
} from './chart-cache.ts';
import { singlePatient } from './patient-matching.ts';
import {
  isRecordOwner,
  NO_PATIENT,
  patientAliases,
  withoutCopies,
  type ResourceView,
} from './resource-view.ts';
import type { SharedStore } from './shared-store.ts';
import { isSharedType } from './subjects.ts';

/** The form of the ids of accounts and records. */
export const LEDGER_ID = /^[0-9a-f]{64}$/;

/** Everything that the server reads and writes. */
export interface FhirRepository {
  readonly account: FhirAccount;
  readonly shared?: SharedStore | undefined;
  /** Identifier systems in which a value belongs to one patient only. No other identifier selects a patient. */
  readonly numberSystems?: readonly string[] | undefined;
}

/** A search, with aliases resolved, and the records that it runs on. */
interface SearchSelection {
  readonly query: FhirSearchQuery;
  readonly charts: ChartViews;
}

/** The records as one request sees them. Each is loaded at most once, and loading writes no audit line. */
export class RecordSet {
  readonly repository: FhirRepository;
  readonly caller: FhirCaller & Pick<FhirRequest, 'base' | 'publicBase'>;
  readonly #loaded = { person: new Map<string, ChartView>(), all: new Map<string, ChartView>() };

  constructor(repository: FhirRepository, caller: RecordSet['caller']) {
    this.repository = repository;
    this.caller = caller;
  }

  /** The patients whom the caller may see. */
  patients(): Promise<readonly string[]> {
    return this.repository.account.patients(this.caller);
  }

  /** Includes patients hidden from the caller: ids and numbers must be unique among all of them. */
  allPatients(): Promise<readonly string[]> {
    return this.repository.account.patients({ ...this.caller, access: AccessScopes.whole });
  }

  isVisible(patient: string): boolean {
    return (this.caller.access.patient ?? patient) === patient;
  }

  /** Whether the server runs under this patient's own account. */
  isOwnAccount(patient: string): boolean {
    return patient !== NO_PATIENT && patient === toHex(this.repository.account.clientFor(patient).keys.id);
  }

  async charts(patients: readonly string[], scope: ChartScope = 'all'): Promise<ChartViews> {
    const { account, shared } = this.repository;
    const loaded = this.#loaded[scope];
    const missing = patients.filter((patient) => LEDGER_ID.test(patient) && !loaded.has(patient));
    for (const [patient, chart] of await account.views(missing, scope, this.caller))
      loaded.set(patient, chart);
    return new Map(
      patients.flatMap((patient) => {
        const chart = patient === NO_PATIENT ? shared?.chart : loaded.get(patient);
        return chart === undefined ? [] : [[patient, withinCategories(chart, this.caller.access)] as const];
      }),
    );
  }

  async chart(patient: string): Promise<ChartView | undefined> {
    return (await this.charts([patient])).get(patient);
  }

  /** The part of these records that the caller may list. */
  async searchable(patients: readonly string[], scope?: ChartScope): Promise<ChartViews> {
    const charts = await this.charts(
      patients.filter((patient) => this.isVisible(patient)),
      scope,
    );
    const isSeen = (type: string): boolean => this.caller.access.allows(type, 's');
    return new Map([...charts].map(([patient, chart]) => [patient, filterChartView(chart, isSeen)]));
  }

  /** Call after writing to a record. */
  reload(patient: string): void {
    this.#loaded.all.delete(patient);
    this.#loaded.person.delete(patient);
  }

  /** The Patient of each of these accounts. */
  async people(patients: readonly string[]): Promise<ResourceView[]> {
    return [...(await this.charts(patients, 'person'))].flatMap(
      ([id, { byKey }]) => byKey.get(`Patient/${id}`) ?? [],
    );
  }

  /** The visible account with this id or alias. */
  async patientId(id: string): Promise<string | undefined> {
    const patients = await this.patients();
    if (LEDGER_ID.test(id)) return patients.includes(id) ? id : undefined;
    const people = (await this.people(patients)).filter((view) => patientAliases(view).includes(id));
    return singlePatient(
      people.map(({ patient }) => patient),
      'Patient.id',
    );
  }

  /** @throws FhirError 404 */
  async requirePatient(id: string): Promise<string> {
    const patient = await this.patientId(id);
    if (patient === undefined) throw notFound(`Patient/${id}`);
    return patient;
  }

  /** A visible resource, even a deleted one. @throws FhirError 410 if it was erased, 409 if its id is ambiguous */
  async find(type: string, id: string): Promise<ResourceView | undefined> {
    const patient = type === 'Patient' ? await this.patientId(id) : undefined;
    if (patient !== undefined) return (await this.chart(patient))?.byKey.get(`Patient/${patient}`);
    const patients = await this.patients();
    // Most ids are those of a first record, and the ledger says whose record that is.
    const entry = LEDGER_ID.test(id)
      ? await this.repository.account.entryOf(fromHex(id), this.caller)
      : undefined;
    if (entry === undefined && type === 'Patient') return undefined;
    const owners = patients.filter((one) => entry !== undefined && one === toHex(entry.patient));
    const erasedBy = entry?.erasedHeight === null ? undefined : owners[0];
    const among = entry === undefined || isSharedType(type) ? [...patients, NO_PATIENT] : owners;
    const key = `${type}/${id}`;
    const copies = await this.copies(
      key,
      among.filter((one) => this.isVisible(one) && one !== erasedBy),
    );
    if (copies.length === 0 && erasedBy !== undefined) throw fhirError(410, 'deleted', `${key} was erased`);
    const found = withoutCopies(copies);
    const current = found.filter((view) => !view.isDeleted && view.patient !== NO_PATIENT);
    // Earlier releases, and the servers of other doctors, can give one id to resources of two patients.
    if (current.length > 1)
      throw fhirError(
        409,
        'multiple-matches',
        `several patients have a ${key}: use ${type}?_id=${id}&patient=<id>`,
      );
    return current[0] ?? found[0];
  }

  /** Every resource with this key, by default also in records that the caller cannot see. */
  async copies(key: string, among?: readonly string[]): Promise<ResourceView[]> {
    const charts = await this.charts(among ?? [...(await this.allPatients()), NO_PATIENT]);
    return [...charts.values()].flatMap(({ byKey }) => byKey.get(key) ?? []);
  }

  /** Removes this server's address from a reference. */
  relative(reference: string): string {
    const base = [this.caller.base, this.caller.publicBase].find((one) => reference.startsWith(`${one}/`));
    return base === undefined ? reference : reference.slice(base.length + 1);
  }

  /**
   * Loads the records that a search needs, regardless of scopes. A search that names patients opens no unrelated record.
   * @param within the patient whose compartment is searched
   */
  async select(asked: FhirSearchQuery, within?: string): Promise<SearchSelection> {
    const query = await this.resolve(asked, within);
    const { type, filters, includes, reverse, patients: named } = query;
    const isLinked =
      includes.length + reverse.length > 0 || filters.some(({ chained }) => chained !== undefined);
    const hasStore = (isSharedType(type) || type === 'Binary') && this.isVisible(NO_PATIENT);
    const patients = named ?? [...(await this.patients()), ...(hasStore ? [NO_PATIENT] : [])];
    const charts = await this.charts(patients, type === 'Patient' && !isLinked ? 'person' : 'all');
    if (named === undefined || !isLinked) return { query, charts };
    // A chain or an include can lead to another patient, such as the subscriber of a policy.
    const candidates = [...charts.values()].flatMap(({ byType }) => byType.get(type) ?? []);
    const references = new Set(candidates.flatMap(({ resource }) => referencesIn(resource)));
    const related = (await this.patients()).filter((patient) => references.has(`Patient/${patient}`));
    return { query, charts: await this.charts([...named, ...related]) };
  }

  /** Replaces aliases and this server's address in a search, and notes which patients it names. */
  async resolve(query: FhirSearchQuery, within?: string): Promise<FhirSearchQuery> {
    let patients = within === undefined ? undefined : [within];
    const filters: FhirSearchFilter[] = [];
    for (const filter of query.filters) {
      const { values, named } = await this.#resolveFilter(query.type, filter);
      filters.push({ ...filter, values });
      if (named !== undefined) patients = patients?.filter((one) => named.includes(one)) ?? named;
    }
    return { ...query, filters, patients };
  }

  async #resolveFilter(
    type: string,
    filter: FhirSearchFilter,
  ): Promise<{ values: readonly string[]; named?: string[] }> {
    const { parameter, modifier, chained } = filter;
    const isOwnId = type === 'Patient' && parameter.name === '_id';
    if ((modifier ?? chained) !== undefined || !(isOwnId || parameter.kind === 'reference')) return filter;
    const target = isOwnId ? 'Patient' : (filter.target ?? parameter.target);
    const isSubject = isOwnId || parameter.name === 'patient' || parameter.name === 'subject';
    const values: string[] = [];
    const named = new Set<string>();
    let isConfined = isSubject;
    for (const value of filter.values.map((one) => this.relative(one))) {
      const { key, server, type: leadsTo = target } = parseReference(value);
      const mayBePatient = server === undefined && (leadsTo ?? 'Patient') === 'Patient';
      const person = mayBePatient ? await this.#findPerson(key.replace('Patient/', '')) : undefined;
      if (person === undefined || !isSubject) values.push(value);
      if (person !== undefined) {
        values.push(isOwnId ? person.id : `Patient/${person.id}`);
        named.add(person.patient);
      } else if (!mayBePatient || leadsTo === undefined) isConfined = false;
    }
    return isConfined ? { values, named: [...named] } : { values };
  }

  /** The id that a Patient is served under, and the record that holds it. */
  async #findPerson(id: string): Promise<{ id: string; patient: string } | undefined> {
    const patient = await this.patientId(id);
    if (patient !== undefined) return { id: patient, patient };
    const entry = LEDGER_ID.test(id)
      ? await this.repository.account.entryOf(fromHex(id), this.caller)
      : undefined;
    const owner = entry && (await this.patientId(toHex(entry.patient)));
    const [relative] = owner === undefined ? [] : await this.copies(`Patient/${id}`, [owner]);
    return relative && { id, patient: relative.patient };
  }
}

/** A Patient who is addressed by an alias is returned under it, as a read or an update must be. */
export const underId = (view: ResourceView, id: string | undefined): ResourceView =>
  id === undefined || !isRecordOwner(view)
    ? view
    : { ...view, key: `Patient/${id}`, resource: { ...view.resource, id } };
