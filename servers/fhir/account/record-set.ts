import { fromHex, toHex } from '#crypto';
import {
  isNeverPersonal,
  isObject,
  isShared,
  isSharedType,
  parseReference,
  referencesIn,
  subjectReferences,
  textOf,
  type Resource,
} from '#client/clinical';
import { mapConcurrently } from '#client/sdk';
import { AccessScopes } from '../auth/access.ts';
import { fhirError, notFound } from '../fhir-error.ts';
import type { FhirCaller, FhirRequest } from '../request-response.ts';
import type { FhirSearchFilter, FhirSearchQuery } from '../search/query-parser.ts';
import { findCandidates } from '../institution/candidates.ts';
import { historyTest } from '../institution/outline.ts';
import { findMatches } from '../search/search.ts';
import { contentTerms, filterTerms, isPatientTerm, TERMS } from '../institution/terms.ts';
import type { FhirAccount, OnChartFailure, PatientDirectory, TeamPatients } from './account.ts';
import {
  EMPTY_CHART,
  filterChartView,
  indexResources,
  withinCategories,
  type ChartNeed,
  type ChartScope,
  type ChartView,
  type ChartViews,
} from './chart-cache.ts';
import { singlePatient } from './patient-matching.ts';
import {
  isRecordOwner,
  mayReplace,
  missingTargets,
  NO_PATIENT,
  patientAliases,
  withoutCopies,
  type ResourceView,
} from './resource-view.ts';
import type { SharedStore } from './shared-store.ts';
import { EVERYTHING, type WriteTurn } from '../write/write-queue.ts';

/** The form of the ids of accounts and records. */
export const LEDGER_ID = /^[0-9a-f]{64}$/;

/** The key of the placeholder view that represents the records that the index has excluded from a search. */
const RULED_OUT = 'ruled out';
/**
 * Maximum number of records that an institution opens to find staff, places and drugs that are not in its
 * shared store.
 */
const SHARED_SEARCH_RECORDS_MAX = 64;

/** Everything that the server reads and writes. */
export interface FhirRepository {
  readonly account: FhirAccount;
  readonly shared?: SharedStore | undefined;
  /** Identifier systems in which a value belongs to one patient only. No other identifier selects a patient. */
  readonly numberSystems?: readonly string[] | undefined;
}

/** How a `RecordSet` loads records: all of them, or those that it can. */
type Loading = 'charts' | 'listed';

/** A search, with aliases resolved, and the records that it runs on. */
interface SearchSelection {
  readonly query: FhirSearchQuery;
  readonly charts: ChartViews;
}

interface ResolvedFilter {
  readonly filter: FhirSearchFilter;
  /** The only records that can hold a match. */
  readonly named?: string[];
  readonly isUnknown?: boolean;
}

/** The lookups of one search. A chain without types repeats them for every type. */
interface Lookups {
  readonly filters: Map<FhirSearchFilter, ResolvedFilter>;
  readonly people: Map<string, { id: string; patient: string } | undefined>;
}

/**
 * A per-request view of the patients' records. Each record is listed at most once, and loading writes no
 * audit line. A caller that names its need may get only a part of a record, which grows with later needs.
 */
export class RecordSet {
  readonly repository: FhirRepository;
  readonly caller: FhirCaller & Pick<FhirRequest, 'base' | 'publicBase'> & { readonly method?: string };
  /** Present for a write that may overlap others. It is told of every lookup. */
  readonly turn: WriteTurn | undefined;
  readonly #loaded = { person: new Map<string, ChartView>(), all: new Map<string, ChartView>() };
  #followed: Promise<void> | undefined;
  /** The terms that the request is expected to look up. */
  #expected: readonly string[] = [];
  /** Whether the request names all its patients, so that it need not wait for the indexing of others. */
  #isConfined = false;

  constructor(repository: FhirRepository, caller: RecordSet['caller'], turn?: WriteTurn) {
    this.turn = turn;
    this.repository = repository;
    this.caller = caller;
  }

  /** The patients whom the caller may see. */
  async patients(): Promise<readonly string[]> {
    await this.#directory();
    return await this.repository.account.patients(this.caller);
  }

  /** The details of the patients whom the account serves. */
  async census(): Promise<ChartViews> {
    return (
      (await (await this.#directory())?.people()) ?? (await this.charts(await this.patients(), 'person'))
    );
  }

  /** Tells what a write has sent, before it is checked, so that its parts are opened in one step. */
  async expect(sent: readonly unknown[]): Promise<void> {
    if (!this.isInstitution) return;
    const resources = sent.filter((one): one is Resource => isObject(one) && !!textOf(one['resourceType']));
    const ownKeyOf = ({ resourceType, id }: Resource): string => `${resourceType}/${textOf(id)}`;
    const keyOf = (reference: string): string => parseReference(this.relative(reference)).key;
    this.#expected = resources.flatMap((one) => [
      ...[ownKeyOf(one), ...referencesIn(one).map(keyOf)].map(TERMS.key),
      ...contentTerms(one),
    ]);
    const named = resources
      .filter((one) => !isShared(one))
      .map((one) =>
        one.resourceType === 'Patient'
          ? [ownKeyOf(one)]
          : subjectReferences(one).map(({ reference }) => keyOf(textOf(reference) ?? '')),
      );
    if (resources.length < sent.length || named.length === 0 || named.some(({ length }) => length === 0))
      return;
    for (const key of new Set(named.flat())) {
      // The write itself reports an ambiguous alias, or an outage.
      const id =
        key.startsWith('Patient/') && (await this.patientId(key.slice('Patient/'.length)).catch(() => ''));
      if (!id) return;
    }
    this.#isConfined = true;
  }

  /** The visible patients whose records or care may have changed at this ledger time or later. */
  async changedSince(timeMs: number): Promise<readonly string[]> {
    const directory = await this.#directory();
    return (await this.patients()).filter((patient) => (directory?.changedMs(patient) ?? timeMs) >= timeMs);
  }

  /** The records needed for the history of these types, or of all types. */
  async withHistory(types: readonly string[] | undefined, sinceMs: number): Promise<readonly string[]> {
    const directory = await this.#directory();
    if (directory === undefined || this.caller.access.patient !== undefined) return await this.patients();
    const { height } = directory.coverage('all');
    const patients = await directory.narrow(await this.patients(), historyTest(types, sinceMs));
    this.#loaded.all.set(RULED_OUT, { ...directory.coverage('all'), height });
    return [...patients, RULED_OUT];
  }

  /** The care teams that the caller may see. */
  async teams(): Promise<TeamPatients[]> {
    return (await (await this.#directory())?.teams(this.caller)) ?? [];
  }

  /**
   * The patients whose records may have one of these `TERMS`, or all patients if there is no index. It
   * includes patients hidden from the caller, because ids and numbers must be unique across all patients.
   */
  async holders(terms: readonly string[], { isOneEnough = false } = {}): Promise<readonly string[]> {
    const directory = await this.#directory();
    const isQuick =
      this.#isConfined ||
      terms.every(isPatientTerm) ||
      (isOneEnough && (await directory?.holders(terms))?.length);
    if (!isQuick) await directory?.settle();
    const patients = await (directory?.holders(terms) ??
      this.repository.account.patients({ ...this.caller, access: AccessScopes.whole }));
    this.turn?.read([...terms, ...patients]);
    return patients;
  }

  async visibleHolders(terms: readonly string[]): Promise<string[]> {
    return (await this.holders(terms)).filter((patient) => this.isVisible(patient));
  }

  /** The patient's id if this is a patient's own server or the token is restricted to one patient. */
  async onlyPatient(): Promise<string | undefined> {
    const { patient } = this.caller.access;
    if (patient !== undefined) return await this.patientId(patient);
    return this.isInstitution ? undefined : (await this.patients()).find((one) => this.isOwnAccount(one));
  }

  /**
   * Whether this is an institution's server. Such a server keeps the originals of shared resources in its
   * store, so that a write opens no unrelated record.
   */
  get isInstitution(): boolean {
    return this.repository.account.directory !== undefined;
  }

  isVisible(patient: string): boolean {
    const { access } = this.caller;
    if ((access.patient ?? patient) !== patient) return false;
    if (access.principal.teams === undefined || !LEDGER_ID.test(patient)) return true;
    return this.repository.account.directory?.scopeOf(patient, this.caller) !== undefined;
  }

  async #directory(): Promise<PatientDirectory | undefined> {
    const { directory } = this.repository.account;
    await (this.#followed ??= directory?.follow());
    return directory;
  }

  /** Whether the server runs under this patient's own account. */
  isOwnAccount(patient: string): boolean {
    return patient !== NO_PATIENT && patient === toHex(this.repository.account.clientFor(patient).keys.id);
  }

  async charts(
    patients: readonly string[],
    wanted: ChartScope | ChartNeed = 'all',
    onFailure?: OnChartFailure,
  ): Promise<ChartViews> {
    const { account, shared } = this.repository;
    this.turn?.read(patients);
    const scope = wanted === 'person' ? wanted : 'all';
    const need = typeof wanted === 'string' ? undefined : wanted;
    const loaded = this.#loaded[scope];
    const found = new Map<string, ChartView>();
    const missing: string[] = [];
    await mapConcurrently(patients, async (patient) => {
      const chart = patient === NO_PATIENT ? shared?.chart : loaded.get(patient);
      if (chart === undefined || (chart.unavailable && !onFailure)) {
        if (LEDGER_ID.test(patient)) missing.push(patient);
        return;
      }
      const options = { ...this.caller, reports: 'on-disclosure', isTolerant: !!onFailure } as const;
      const wider = chart.widen ? await chart.widen(need ?? 'all', options).catch(onFailure) : chart;
      if (wider) found.set(patient, wider);
      if (wider && wider !== chart) loaded.set(patient, wider);
    });
    const first = need && { ...need, terms: [...(need.terms ?? []), ...this.#expected] };
    for (const [patient, chart] of await account.views(
      missing,
      scope,
      { ...this.caller, need: first },
      onFailure,
    ))
      for (const map of [loaded, found]) map.set(patient, chart);
    return new Map(
      patients.flatMap((patient) => {
        const chart = found.get(patient);
        return chart === undefined ? [] : [[patient, withinCategories(chart, this.caller.access)] as const];
      }),
    );
  }

  /**
   * Like `charts`, for a response that lists several patients: a record that fails to load is empty and
   * incomplete, and an unavailable entry is left out. Never decide a write from it, because a missing record may hold the match.
   * @throws the first failure if no record loads
   */
  async listed(patients: readonly string[], scope?: ChartScope | ChartNeed): Promise<ChartViews> {
    const failures: unknown[] = [];
    const charts = await this.charts(patients, scope, (error) => void failures.push(error));
    if (failures.length === 0) return charts;
    const ids = patients.filter((patient) => LEDGER_ID.test(patient));
    const failed = ids.filter((patient) => !charts.has(patient));
    if (failed.length === ids.length) throw failures[0];
    return new Map([...charts, ...failed.map((patient) => [patient, EMPTY_CHART] as const)]);
  }

  async chart(patient: string, need?: ChartNeed): Promise<ChartView | undefined> {
    return (await this.charts([patient], need)).get(patient);
  }

  /** The part of these records that the caller may list. */
  async searchable(patients: readonly string[], scope?: ChartScope): Promise<ChartViews> {
    const charts = await this.listed(
      patients.filter((patient) => this.isVisible(patient)),
      scope,
    );
    return this.listable(charts);
  }

  /** These loaded records without the types that the caller may not list. */
  listable(charts: ChartViews): ChartViews {
    const isSeen = (type: string): boolean => this.caller.access.allows(type, 's');
    return new Map(
      [...charts].map(([patient, chart]) => [
        patient,
        filterChartView(
          patient === NO_PATIENT ? this.#withOwnFilesOnly(chart) : chart,
          (type) => isSeen(type) && (patient !== NO_PATIENT || this.#listsFromStore(type)),
        ),
      ]),
    );
  }

  /**
   * Whether the caller may list resources of this type from the shared store. A Binary whose document has not
   * arrived yet could belong to a patient of any team.
   */
  #listsFromStore(type: string): boolean {
    return isSharedType(type) || (type === 'Binary' && this.caller.access.principal.teams === undefined);
  }

  /** Only its sender may read, change or attach a Binary that waits for its document. @throws FhirError 403 */
  requireOwnFile(key: string): void {
    if (this.#isAnothersFile(key))
      throw fhirError(403, 'forbidden', `${key} is from another sender, and is in no patient's record yet`);
  }

  #withOwnFilesOnly(store: ChartView): ChartView {
    const seen = [...store.byKey.values()].filter(({ key }) => !this.#isAnothersFile(key));
    return seen.length === store.byKey.size ? store : { ...store, ...indexResources(seen) };
  }

  #isAnothersFile(key: string): boolean {
    return this.repository.shared?.isAnothersFile(key, this.caller.access.principal) === true;
  }

  /** Discards the loaded copy of a patient's record. Call it after writing to the record. */
  reload(patient: string): void {
    this.#loaded.all.delete(patient);
    this.#loaded.person.delete(patient);
    this.#followed = undefined;
  }

  /** The Patient of each of these accounts. */
  async people(patients: readonly string[]): Promise<ResourceView[]> {
    return [...(await this.charts(patients, 'person'))].flatMap(
      ([id, { byKey }]) => byKey.get(`Patient/${id}`) ?? [],
    );
  }

  /** The visible account with this id or alias. */
  async patientId(id: string): Promise<string | undefined> {
    if (LEDGER_ID.test(id)) {
      const directory = await this.#directory();
      const isServed = (await directory?.serves(id, this.caller)) ?? (await this.patients()).includes(id);
      return isServed ? id : undefined;
    }
    const patients = await this.visibleHolders([TERMS.key(`Patient/${id}`)]);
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
  async find(type: string, id: string, load: Loading = 'charts'): Promise<ResourceView | undefined> {
    const patient = type === 'Patient' ? await this.patientId(id) : undefined;
    if (patient !== undefined)
      return (await this[load]([patient], {})).get(patient)?.byKey.get(`Patient/${patient}`);
    const key = `${type}/${id}`;
    const [original] =
      this.isInstitution && this.isVisible(NO_PATIENT) ? await this.copies(key, [NO_PATIENT]) : [];
    if (original !== undefined) {
      this.#requireStoredAccess(original);
      return original;
    }
    // Most ids are the id of a resource's first record, and the ledger gives that record's patient.
    const entry = LEDGER_ID.test(id)
      ? await this.repository.account.entryOf(fromHex(id), this.caller)
      : undefined;
    if (entry === undefined && type === 'Patient') return undefined;
    const owner = entry && (await this.patientId(toHex(entry.patient)));
    const erasedBy = entry?.erasedHeight === null ? undefined : owner;
    const among =
      entry === undefined || isSharedType(type)
        ? [...(await this.holders([TERMS.key(key)], { isOneEnough: true })), NO_PATIENT]
        : [owner ?? []].flat();
    const copies = await this.copies(
      key,
      among.filter((one) => this.isVisible(one) && one !== erasedBy),
      load,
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
    const view = current[0] ?? found[0];
    if (view?.patient === NO_PATIENT) this.#requireStoredAccess(view);
    return view;
  }

  /** A token for the whole server may delete anybody's waiting file, or abandoned files would fill the store. */
  #requireStoredAccess({ key }: ResourceView): void {
    if (this.caller.method !== 'DELETE' || !this.#listsFromStore('Binary')) this.requireOwnFile(key);
  }

  /** Like `find`, for a read. An unavailable record fails it only if that may be the resource, or a newer version of it. */
  async findToRead(type: string, id: string): Promise<ResourceView | undefined> {
    try {
      return await this.find(type, id);
    } catch (error) {
      const view = await this.find(type, id, 'listed');
      const unavailable = view && (await this.listed([view.patient])).get(view.patient)?.unavailable;
      if (!view || !unavailable || unavailable.some((hit) => mayReplace(hit, view))) throw error;
      return view;
    }
  }

  /** Whether a loaded record has an entry that cannot be read, and so may be a resource that was not found. */
  get hasUnreadable(): boolean {
    return [...this.#loaded.all].some(([patient, { unreadable }]) => unreadable && this.isVisible(patient));
  }

  /**
   * Finds every copy of the resource with this key. By default, it also searches records that the caller
   * cannot see.
   */
  async copies(key: string, among?: readonly string[], load: Loading = 'charts'): Promise<ResourceView[]> {
    const charts = await this[load](
      among ?? [...(await this.holders([TERMS.key(key)])), NO_PATIENT],
      needOf([key]),
    );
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
   * @param load `charts` for the condition of a write, which needs every record
   */
  async select(asked: FhirSearchQuery, within?: string, load: Loading = 'listed'): Promise<SearchSelection> {
    const resolved = await this.resolve(asked, within);
    if (load === 'charts') return await this.#selectCharts(resolved, load);
    const selection = await this.#selectCharts(await this.#identify(resolved), load);
    const filters: FhirSearchFilter[] = [];
    for (const filter of resolved.filters) filters.push(await this.#withMissingTargets(filter, selection));
    return { ...selection, query: { ...selection.query, filters } };
  }

  /** Lets a filter name an import's missing target by its source's id, unless that id names something here. */
  async #withMissingTargets(
    filter: FhirSearchFilter,
    { query, charts }: SearchSelection,
  ): Promise<FhirSearchFilter> {
    const { parameter, modifier, chained, target, values } = filter;
    if (parameter.kind !== 'reference' || (modifier ?? chained) !== undefined || isSubjectFilter(filter))
      return filter;
    const views = [...charts.values()].flatMap(({ byType }) => byType.get(query.type) ?? []);
    const added: string[] = [];
    for (const reference of new Set(views.flatMap(missingTargets))) {
      const { key, type } = parseReference(reference);
      if (
        type === 'Patient' ||
        !values.some((value) => key === value || key === `${target ?? type}/${value}`)
      )
        continue;
      const among = query.patients ?? (await this.visibleHolders([TERMS.key(key)]));
      if ((await this.copies(key, [...among, NO_PATIENT], 'listed')).length === 0) added.push(reference);
    }
    return { ...filter, values: [...values, ...added] };
  }

  async #selectCharts(query: FhirSearchQuery, load: Loading): Promise<SearchSelection> {
    const { type, filters, includes, reverse, patients: named } = query;
    const isLinked =
      includes.length + reverse.length > 0 || filters.some(({ chained }) => chained !== undefined);
    const hasStore = this.#listsFromStore(type) && this.isVisible(NO_PATIENT);
    const scope = type === 'Patient' && !isLinked ? 'person' : 'all';
    const patients = named ?? [...(await this.#searched(query, scope)), ...(hasStore ? [NO_PATIENT] : [])];
    const charts = await this[load](patients, scope === 'person' || isLinked ? scope : { searches: [query] });
    if (!isLinked || (named === undefined && !this.isInstitution)) return { query, charts };
    // A chain or an include can lead to another patient, such as the subscriber of a policy.
    const sources = [
      type,
      ...includes.flatMap(({ source, isRepeated }) => (isRepeated ? source : [])),
      ...chainSteps(filters).flatMap((step) => (step.rest.chained ? step.type : [])),
    ];
    const candidates = [...new Set(sources)].flatMap((source) =>
      [...charts.values()].flatMap(({ byType }) => byType.get(source) ?? []),
    );
    const references = new Set(candidates.flatMap(({ resource }) => referencesIn(resource)));
    const related: string[] = [];
    for (const id of [...references].flatMap(
      (one) => /^Patient\/([0-9a-f]{64})(?:$|\/)/.exec(one)?.[1] ?? [],
    ))
      if ((await this.patientId(id)) !== undefined) related.push(id);
    if (this.isInstitution && (reverse.length > 0 || filters.some(({ from }) => from !== undefined))) {
      const plain = { ...query, filters: filters.filter(({ chained }) => chained === undefined) };
      const matches = findMatches({ charts, access: this.caller.access }, plain);
      related.push(...(await this.visibleHolders(matches.map(({ key }) => TERMS.reference(key)))));
    }
    return { query, charts: await this[load]([...new Set([...patients, ...related])]) };
  }

  /** Looks up the patients whom a search names through a chain to their number or id. */
  async #identify(query: FhirSearchQuery): Promise<FhirSearchQuery> {
    const { access } = this.caller;
    const identified: string[] = [];
    let { hasUnknownPatient = false } = query;
    for (const filter of patientChainEnds(query.filters)) {
      const terms = filter.parameter.kind === 'token' ? filterTerms('Patient', filter) : undefined;
      if (terms === undefined) continue;
      const charts = await this.searchable(await this.holders(terms), 'person');
      for (const value of filter.values) {
        const filters = [{ ...filter, values: [value] }];
        const people = findMatches({ charts, access }, { ...query, type: 'Patient', filters }).filter(
          isRecordOwner,
        );
        identified.push(...people.map(({ patient }) => patient));
        hasUnknownPatient ||= people.length === 0;
      }
    }
    return { ...query, identified, hasUnknownPatient };
  }

  /** The records for a search that names no patient. */
  async #searched({ type, filters }: FhirSearchQuery, scope: ChartScope): Promise<readonly string[]> {
    const directory = await this.#directory();
    if (directory === undefined || this.caller.access.patient !== undefined) return await this.patients();
    // A planned write knows its ids and identifiers, but not yet how its references will be served.
    if (filters.some(({ parameter }) => parameter.kind === 'reference')) this.turn?.read([EVERYTHING]);
    // Read the height first: blocks that arrive during the lookup may not be indexed by the time it finishes.
    const { height } = directory.coverage(scope);
    // Demographics are already in memory, and later pages need the patients who matched when the first page
    // was built.
    const narrowing =
      scope === 'person' ? filters.filter((filter) => filterTerms(type, filter) !== undefined) : filters;
    const patients = await findCandidates(this, type, narrowing);
    const coverage = directory.coverage(scope);
    const isSkipped = isNeverPersonal(type) && patients.length > SHARED_SEARCH_RECORDS_MAX;
    // A search across several types has a single completeness flag.
    const isComplete =
      coverage.isComplete && !isSkipped && this.#loaded[scope].get(RULED_OUT)?.isComplete !== false;
    this.#loaded[scope].set(RULED_OUT, { ...coverage, height, isComplete });
    return [...(isSkipped ? [] : patients), RULED_OUT];
  }

  /** Replaces aliases and this server's address in a search, and notes which patients it names. */
  async resolve(query: FhirSearchQuery, within?: string): Promise<FhirSearchQuery> {
    let patients = within === undefined ? undefined : [within];
    const filters: FhirSearchFilter[] = [];
    let hasUnknownPatient = false;
    const lookups: Lookups = { filters: new Map(), people: new Map() };
    for (const asked of query.filters) {
      const { filter, named, isUnknown = false } = await this.#resolveFilter(query.type, asked, lookups);
      hasUnknownPatient ||= isUnknown;
      filters.push(filter);
      if (named !== undefined) patients = patients?.filter((one) => named.includes(one)) ?? named;
    }
    return { ...query, filters, patients, hasUnknownPatient };
  }

  async #resolveChain(filter: FhirSearchFilter, lookups: Lookups): Promise<ResolvedFilter> {
    const chained = new Map<string, FhirSearchFilter>();
    let isUnknown = false;
    for (const [type, rest] of filter.chained ?? []) {
      const resolved = lookups.filters.get(rest) ?? (await this.#resolveFilter(type, rest, lookups));
      lookups.filters.set(rest, resolved);
      isUnknown ||= resolved.isUnknown === true;
      chained.set(type, resolved.filter);
    }
    return { filter: { ...filter, chained }, isUnknown };
  }

  async #resolveFilter(type: string, filter: FhirSearchFilter, lookups: Lookups): Promise<ResolvedFilter> {
    const { parameter, modifier, chained } = filter;
    const isOwnId = type === 'Patient' && parameter.name === '_id';
    if (chained !== undefined) return await this.#resolveChain(filter, lookups);
    // This modifier reads the reference itself, and most references to a patient have no identifier.
    if (modifier === 'identifier') return { filter, isUnknown: isSubjectFilter(filter) };
    const hasIds = modifier === undefined || modifier === 'not';
    if (!hasIds || !(isOwnId || parameter.kind === 'reference')) return { filter };
    const target = isOwnId ? 'Patient' : (filter.target ?? parameter.target);
    const isSubject = isOwnId || isSubjectFilter(filter);
    const values: string[] = [];
    const named = new Set<string>();
    let isUnknown = false;
    let isConfined = isSubject && modifier === undefined;
    for (const value of filter.values.map((one) => this.relative(one))) {
      const { key, server, type: leadsTo = target } = parseReference(value);
      const mayBePatient = server === undefined && (leadsTo ?? 'Patient') === 'Patient';
      const id = key.replace('Patient/', '');
      if (mayBePatient && !lookups.people.has(id)) lookups.people.set(id, await this.#findPerson(id));
      const person = mayBePatient ? lookups.people.get(id) : undefined;
      const namesPatient = leadsTo === undefined ? isSubject : leadsTo === 'Patient';
      isUnknown ||= person === undefined && namesPatient && !isOwnId;
      if (person === undefined || !isSubject) values.push(value);
      if (person !== undefined) {
        values.push(isOwnId ? person.id : `Patient/${person.id}`);
        named.add(person.patient);
      } else if (!mayBePatient || leadsTo === undefined) isConfined = false;
    }
    return { filter: { ...filter, values }, isUnknown, ...(isConfined && { named: [...named] }) };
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

/** The need for the resources with these keys, as they are served or stored. */
export const needOf = (keys: readonly string[]): ChartNeed => ({ terms: keys.map(TERMS.key) });

const isSubjectFilter = ({ parameter, from }: FhirSearchFilter): boolean =>
  from === undefined && ['patient', 'subject', 'beneficiary'].includes(parameter.name);

interface ChainStep {
  readonly link: FhirSearchFilter;
  readonly type: string;
  readonly rest: FhirSearchFilter;
}

/** Every step of these filters' chains, at any depth. */
function chainSteps(filters: readonly FhirSearchFilter[]): ChainStep[] {
  const links = new Set(filters);
  const steps: ChainStep[] = [];
  for (const link of links)
    for (const [type, rest] of link.chained ?? []) {
      links.add(rest);
      steps.push({ link, type, rest });
    }
  return steps;
}

/** The filters that chains of any length apply to a patient. */
const patientChainEnds = (filters: readonly FhirSearchFilter[]): Set<FhirSearchFilter> =>
  new Set(
    chainSteps(filters)
      .filter(({ link, type }) => type === 'Patient' && (isSubjectFilter(link) || link.chained?.size === 1))
      .map(({ rest }) => rest),
  );

/**
 * A Patient that is addressed by an alias is returned with the alias as its id, as reads and updates require.
 */
export const underId = (view: ResourceView, id: string | undefined): ResourceView =>
  id === undefined || !isRecordOwner(view)
    ? view
    : { ...view, key: `Patient/${id}`, resource: { ...view.resource, id } };
