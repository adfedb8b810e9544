import { fromHex, toHex } from '#crypto';
import type { CallOptions } from '#client/sdk';
import { objectsOf, textOf, type Resource } from '#client/clinical';
import type { FhirAccount } from '../account/account.ts';
import { rawBinaryResponse, wantsRawBinary } from './binary.ts';
import {
  historyBundle,
  patientSummaryBundle,
  proofTagOf,
  searchBundle,
  type HistoryVersion,
} from './response-bundles.ts';
import type { ScopeInteraction } from '../auth/access.ts';
import { filterChartView, type ChartScope, type ChartView, type ChartViews } from '../account/chart-cache.ts';
import { parseDateSpan } from '../search/element-values.ts';
import {
  etagOf,
  prefersLenient,
  resourceResponse,
  type FhirCaller,
  type FhirRequest,
  type FhirResponse,
} from '../request-response.ts';
import { fhirError, type FhirError } from '../fhir-error.ts';
import { searchCharts } from '../search/search.ts';
import { isSupportedType, SUPPORTED_RESOURCE_TYPES } from '../search/parameters.ts';
import { parseFhirSearch, type FhirSearchFilter, type FhirSearchQuery } from '../search/query-parser.ts';
import { buildVersionView, type ResourceView } from '../account/resource-view.ts';

const ID = /^[0-9a-f]{64}$/;

const notFound = (key: string): FhirError => fhirError(404, 'not-found', `there is no ${key.slice(0, 128)}`);

interface AllMatches {
  readonly query: FhirSearchQuery;
  readonly found: readonly ResourceView[];
  readonly charts: readonly ChartView[];
}

/** Answers that change nothing. */
export class ReadHandlers {
  readonly #account: FhirAccount;

  constructor(account: FhirAccount) {
    this.#account = account;
  }

  /** Writes the audit lines that are due before these resources go into an answer. @throws FhirError 403, ClientError */
  async auditReads(views: readonly ResourceView[], options: CallOptions): Promise<void> {
    await this.#account.report(views, 'open', options);
  }

  /** By `Type/id`. @throws FhirError 404, 410 */
  async find(type: string, id: string, options: FhirCaller): Promise<ResourceView> {
    const view = await this.findIncludingDeleted(type, id, options);
    if (view === undefined) throw notFound(`${type}/${id}`);
    if (!view.isDeleted) return view;
    throw fhirError(410, 'deleted', `${type}/${id} was deleted`);
  }

  /** What is there, or was until somebody deleted it. @throws FhirError 410 for what the patient has erased */
  async findIncludingDeleted(
    type: string,
    id: string,
    options: FhirCaller,
  ): Promise<ResourceView | undefined> {
    const key = `${type}/${id}`;
    const owner = await this.#patientOf(type, id, options);
    const patients = await this.#account.patients(options);
    // An id that a program chose stands in the records alone.
    const isChosen = owner === undefined && type !== 'Patient';
    const among = isChosen ? patients : patients.filter((patient) => patient === owner);
    const charts = await this.#account.views(among, 'all', options);
    const [view] = [...charts.values()]
      .flatMap(({ byKey }) => byKey.get(key) ?? [])
      .toSorted((a, b) => b.updatedMs - a.updatedMs);
    return view;
  }

  /** Most ids are those of a first record, and the ledger says whose record that is. */
  async #patientOf(type: string, id: string, options: CallOptions): Promise<string | undefined> {
    if (!ID.test(id)) return undefined;
    if (type === 'Patient') return id;
    const entry = await this.#account.entryOf(fromHex(id), options);
    if (entry !== undefined && entry.erasedHeight !== null)
      throw fhirError(410, 'deleted', `${type}/${id} was erased`);
    return entry && toHex(entry.patient);
  }

  /** Records as far as this caller may see them. */
  async #views(
    patients: readonly string[],
    scope: ChartScope,
    asker: FhirCaller,
    how: ScopeInteraction = 's',
  ): Promise<ChartViews> {
    const charts = await this.#account.views(patients, scope, asker);
    const isSeen = (type: string): boolean => asker.access.allows(type, how);
    return new Map([...charts].map(([patient, chart]) => [patient, filterChartView(chart, isSeen)]));
  }

  async read(request: FhirRequest, type: string, id: string): Promise<FhirResponse> {
    const holder =
      type === 'Practitioner' || type === 'Patient' ? await this.#account.holder(request) : undefined;
    const isHolder = holder?.resourceType === type && holder.id === id;
    // Who was told of somebody may read who that is.
    if (!isHolder || !request.access.knowsUser) request.access.require(type, 'r');
    if (isHolder && type === 'Practitioner') return { status: 200, resource: holder };
    const view = await this.find(type, id, request);
    await this.auditReads([view], request);
    const { resource } = view;
    if (wantsRawBinary(request, type)) return rawBinaryResponse(resource);
    return request.header('if-none-match') === etagOf(resource)
      ? { status: 304, headers: { etag: etagOf(resource) } }
      : resourceResponse(resource);
  }

  async history(request: FhirRequest, [type, id]: [string, string], version?: string): Promise<FhirResponse> {
    request.access.require(type, 'r');
    const view = await this.findIncludingDeleted(type, id, request);
    if (view === undefined) throw notFound(`${type}/${id}`);
    await this.auditReads([view], request);
    if (version !== undefined) {
      const one = /^\d{1,6}$/.test(version) ? buildVersionView(view, Number(version)) : undefined;
      if (one === undefined) throw notFound(`${view.key}/_history/${version}`);
      return resourceResponse(one);
    }
    return {
      status: 200,
      resource: historyBundle(request, versionsOf(view), parsePagingQuery(request.query)),
    };
  }

  /** Of all resources, or those of a type: for who keeps a copy up to date. */
  async histories(request: FhirRequest, type?: string): Promise<FhirResponse> {
    request.access.require(type ?? '*', 'r');
    const query = parsePagingQuery(request.query);
    const sinceMs = parseSince(request.query);
    const charts = await this.#views(await this.#account.patients(request), 'all', request, 'r');
    const all = [...charts.values()]
      .flatMap(({ byKey }) => [...byKey.values()])
      .filter(({ resource }) => type === undefined || resource.resourceType === type)
      .flatMap(versionsOf)
      .filter(({ timeMs }) => timeMs >= sinceMs && timeMs <= (query.untilMs ?? Number.POSITIVE_INFINITY));
    const meta = proofTagOf([...charts.values()]);
    const resource = { ...historyBundle(request, all, query), ...(charts.size === 0 ? {} : { meta }) };
    await this.#reportEntries(resource, [...charts.values()], request);
    return { status: 200, resource };
  }

  /** All matches, for who chooses among them. */
  async searchAll(request: FhirRequest, type: string, parameters: URLSearchParams): Promise<AllMatches> {
    request.access.require(type, 's');
    const query = { ...parseFhirSearch(type, parameters, false), count: Number.POSITIVE_INFINITY, offset: 0 };
    const patients = await this.#patientsFor(query, undefined, request);
    const charts = await this.#views(patients, 'all', request);
    return { query, found: searchCharts(charts, query).matches, charts: [...charts.values()] };
  }

  /**
   * @param type undefined for those that `_type` names, or all
   * @param within the patient of whose compartment the resources must be
   */
  async search(request: FhirRequest, type: string | undefined, within?: string): Promise<FhirResponse> {
    const types = type === undefined ? typesIn(request) : [type];
    for (const one of types) request.access.require(one, 's');
    const parameters = new URLSearchParams(request.query);
    if (type === undefined) parameters.delete('_type');
    const [query, ...others] = types.map((one) => parseFhirSearch(one, parameters, prefersLenient(request)));
    if (query === undefined) throw fhirError(403, 'forbidden', 'no type is left');
    const patients = await this.#patientsFor(query, within, request);
    const isAboutOthers = query.filters.some(({ chained }) => chained !== undefined);
    const isPerson = type === 'Patient' && query.includes.length + query.reverse.length === 0;
    const scope = isPerson && !isAboutOthers ? 'person' : 'all';
    const charts = await this.#views(patients, scope, request);
    const found = searchCharts(charts, query, others);
    await this.auditReads([...found.matches, ...found.included], request);
    return { status: 200, resource: searchBundle(request, query, found, [...charts.values()]) };
  }

  /** A search that names patients opens no other record. */
  async #patientsFor(
    query: FhirSearchQuery,
    within: string | undefined,
    options: FhirCaller,
  ): Promise<readonly string[]> {
    const patients = await this.#account.patients(options);
    if (within !== undefined) {
      if (!patients.includes(within)) throw notFound(`Patient/${within}`);
      return [within];
    }
    const named = query.filters.filter((filter) => namesPatients(query.type, filter));
    return patients.filter((patient) =>
      named.every(({ values }) => values.some((value) => value === patient || value.endsWith(`/${patient}`))),
    );
  }

  async summary(request: FhirRequest, patient: string): Promise<FhirResponse> {
    // A summary of a part would say of the rest that nothing is known.
    request.access.require('*', 'r');
    const chart = await this.patientChart(request, patient);
    const resource = patientSummaryBundle(request.publicBase, patient, chart, Date.now());
    await this.#reportEntries(resource, [chart], { ...request, base: request.publicBase });
    return { status: 200, resource };
  }

  /** Reports the resources of these views that a Bundle has as entries. */
  async #reportEntries(bundle: Resource, charts: readonly ChartView[], request: FhirRequest): Promise<void> {
    const keys = objectsOf(bundle['entry']).map(
      ({ fullUrl }) => textOf(fullUrl)?.slice(request.base.length + 1) ?? '',
    );
    await this.auditReads(
      charts.flatMap(({ byKey }) => keys.flatMap((key) => byKey.get(key) ?? [])),
      request,
    );
  }

  /** All of a patient's record that the caller may read. @throws FhirError 404 */
  async patientChart(asker: FhirCaller, patient: string): Promise<ChartView> {
    if (!(await this.#account.patients(asker)).includes(patient)) throw notFound(`Patient/${patient}`);
    const chart = (await this.#views([patient], 'all', asker, 'r')).get(patient);
    if (chart === undefined) throw notFound(`Patient/${patient}`);
    return chart;
  }
}

/** @throws FhirError for a type that is not here */
function typesIn({ query, access }: FhirRequest): readonly string[] {
  const named = query.get('_type')?.split(',');
  const unknown = named?.find((one) => !isSupportedType(one));
  if (unknown !== undefined)
    throw fhirError(400, 'not-supported', `there is no ${unknown.slice(0, 64)} here`, '_type');
  return named ?? SUPPORTED_RESOURCE_TYPES.filter((type) => access.allows(type, 's'));
}

/** How a list is cut into pages that is no search. */
export function parsePagingQuery(parameters: URLSearchParams): FhirSearchQuery {
  const rest = new URLSearchParams(parameters);
  for (const name of ['_type', '_since', 'start', 'end']) rest.delete(name);
  return parseFhirSearch('Patient', rest, false);
}

export function parseSince(parameters: URLSearchParams): number {
  const since = parameters.get('_since');
  const span = since === null ? { fromMs: 0 } : parseDateSpan(since);
  if (span !== undefined) return span.fromMs;
  throw fhirError(400, 'value', '_since takes a time', '_since');
}

const versionsOf = (view: ResourceView): HistoryVersion[] =>
  view.kept.versions.flatMap(({ timeMs }, i) => {
    const resource = buildVersionView(view, i + 1);
    return resource === undefined ? [] : [{ key: view.key, version: i + 1, timeMs, resource }];
  });

function namesPatients(type: string, { parameter, modifier, chained, values }: FhirSearchFilter): boolean {
  if (modifier !== undefined || chained !== undefined) return false;
  if (type === 'Patient') return parameter.name === '_id';
  const isPatient = parameter.name === 'patient' || parameter.name === 'subject';
  return isPatient && values.every((value) => ID.test(value.split('/').at(-1) ?? ''));
}
