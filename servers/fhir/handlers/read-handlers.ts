/** Read, history and search. */
import { chartAsOf, latestUpdateMs, restrictedUnless, type ChartView } from '../account/chart-cache.ts';
import { disclose, discloseAmong } from '../account/disclosure.ts';
import { underId, type RecordSet } from '../account/record-set.ts';
import { NO_PATIENT, versionViews, withoutCopies, type ResourceView } from '../account/resource-view.ts';
import { findMissedChanges } from '../account/stays.ts';
import { practitionerOf } from '../auth/access.ts';
import { fhirError, notFound, type FhirError } from '../fhir-error.ts';
import {
  etagOf,
  prefersLenient,
  resourceResponse,
  type FhirRequest,
  type FhirResponse,
} from '../request-response.ts';
import { SUPPORTED_RESOURCE_TYPES } from '../search/parameters.ts';
import {
  parseFhirSearch,
  parsePagingQuery,
  parseSince,
  parseTypes,
  type FhirSearchQuery,
} from '../search/query-parser.ts';
import { coversIncludes, pageOf, searchCharts } from '../search/search.ts';
import { rawBinaryResponse, wantsRawBinary } from './binary.ts';
import { historyBundle, historyTagOf, searchBundle } from './response-bundles.ts';
import { readUploadedFile } from './uploaded-files.ts';

/** @throws FhirError 404, 410 */
export function requireCurrent(view: ResourceView | undefined, key: string): ResourceView {
  if (view === undefined) throw notFound(key);
  if (view.isDeleted) throw fhirError(410, 'deleted', `${key} was deleted`);
  return view;
}

/** The error for a resource that the loaded records lack. Its newest version may be damaged. */
const absent = (records: RecordSet, key: string): FhirError =>
  records.hasUnreadable
    ? fhirError(404, 'not-found', 'the resource was not found, but it may be an entry that cannot be read')
    : notFound(key);

/** Reads the current version of a resource, or the requested version. */
export async function read(
  records: RecordSet,
  request: FhirRequest,
  [type, id]: [string, string],
  version?: string,
): Promise<FhirResponse> {
  const { user } = request.access.principal;
  if (user?.id === id && type === 'Practitioner' && version === undefined) {
    if (!request.access.knowsUser) request.access.require(type, 'r');
    const stored = (await records.chart(NO_PATIENT))?.byKey.get(`${type}/${id}`);
    return { status: 200, resource: stored?.resource ?? practitionerOf(user) };
  }
  const isPerson = version === undefined && (type === 'Practitioner' || type === 'Patient');
  const holder = isPerson ? await records.repository.account.holder(request) : undefined;
  const isHolder = holder?.resourceType === type && holder.id === id;
  // An app with the `fhirUser` scope may read the resource of the user who approved it.
  if (!isHolder || user !== undefined || !request.access.knowsUser) request.access.require(type, 'r');
  if (isHolder && type === 'Practitioner') return { status: 200, resource: holder };
  const found = await (version === undefined ? records.findToRead(type, id) : records.find(type, id));
  const file =
    !found && type === 'Binary' && version === undefined
      ? await readUploadedFile(records, request, id)
      : undefined;
  if (file !== undefined) return file;
  if (!found) throw absent(records, request.path);
  const wanted =
    version === undefined ? found : versionViews(found).find((_, i) => String(i + 1) === version);
  const view = requireCurrent(wanted, request.path);
  await disclose(records, { sent: [view] });
  const { resource } = underId(view, id);
  if (wantsRawBinary(request, type)) return rawBinaryResponse(resource);
  // A Patient is completed from other entries, and so can change without a new version.
  return type !== 'Patient' && request.header('if-none-match') === etagOf(resource)
    ? { status: 304, headers: { etag: etagOf(resource) } }
    : resourceResponse(resource);
}

export async function instanceHistory(
  records: RecordSet,
  request: FhirRequest,
  [type, id]: [string, string],
): Promise<FhirResponse> {
  request.access.require(type, 'r');
  const query = parsePagingQuery(request.query, ['_since']);
  const view = await records.find(type, id);
  if (view === undefined) throw absent(records, `${type}/${id}`);
  await disclose(records, { sent: [view] });
  const untilMs = query.untilMs ?? view.updatedMs;
  const all = versionsBetween([underId(view, id)], parseSince(request.query), untilMs);
  return {
    status: 200,
    resource: historyBundle(request, query, { all, matches: pageOf(all, query), untilMs }),
  };
}

/** The history of a type, or of the whole server. It lists resources, so SMART counts it as a search. */
export async function history(
  records: RecordSet,
  request: FhirRequest,
  type?: string,
): Promise<FhirResponse> {
  const types = type === undefined ? parseTypes(request.query) : [type];
  for (const one of types ?? ['*']) request.access.require(one, 's');
  const query = parsePagingQuery(request.query, type === undefined ? ['_since', '_type'] : ['_since']);
  const sinceMs = parseSince(request.query);
  const searchable = await records.searchable([...(await records.withHistory(types, sinceMs)), NO_PATIENT]);
  // Ask after the records were read, so that a discharge in between is not missed.
  const missed = await findMissedChanges(records, sinceMs);
  const { resource } = await discloseAmong(records, searchable, (charts) => {
    const untilMs = query.untilMs ?? latestUpdateMs(charts);
    const views = [...charts.values()]
      .flatMap((chart) => [...chartAsOf(chart, untilMs).byKey.values(), ...(chart.erased ?? [])])
      .filter((view) => types?.includes(view.resource.resourceType) ?? true);
    const all = versionsBetween(withoutCopies(views), sinceMs, untilMs);
    const matches = pageOf(all, query);
    const meta = historyTagOf([...charts.values()], missed);
    const bundle = { ...historyBundle(request, query, { all, matches, untilMs }), ...(meta.tag && { meta }) };
    return { sent: matches, counted: all, resource: bundle };
  });
  return { status: 200, resource };
}

/** The versions in a time range, newest first. */
const versionsBetween = (views: readonly ResourceView[], sinceMs: number, untilMs: number): ResourceView[] =>
  views
    .flatMap((view) => versionViews(view).toReversed())
    .filter(({ updatedMs }) => updatedMs >= sinceMs && updatedMs <= untilMs)
    .toSorted((a, b) => b.updatedMs - a.updatedMs);

/**
 * @param type undefined for the types in `_type`, or all
 * @param compartment id of the patient whose compartment is searched
 */
export async function search(
  records: RecordSet,
  request: FhirRequest,
  type?: string,
  compartment?: string,
): Promise<FhirResponse> {
  const { access } = request;
  const allowed = SUPPORTED_RESOURCE_TYPES.filter((one) => access.allows(one, 's'));
  const asked = type === undefined ? parseTypes(request.query) : [type];
  const types = asked ?? allowed;
  for (const one of types) access.require(one, 's');
  const parameters = new URLSearchParams(request.query);
  if (type === undefined) parameters.delete('_type');
  const within = compartment === undefined ? undefined : await records.requirePatient(compartment);
  const queries: FhirSearchQuery[] = [];
  const selected = new Map<string, ChartView>();
  // Sort Patient first. A Patient search loads only demographics, and the full views that other types load
  // must replace those.
  for (const one of types.toSorted((a, b) => Number(b === 'Patient') - Number(a === 'Patient'))) {
    const { query, charts } = await records.select(
      parseFhirSearch(one, parameters, prefersLenient(request)),
      within,
    );
    queries.push(query);
    for (const [patient, chart] of charts) selected.set(patient, chart);
  }
  const [first, ...others] = queries;
  if (first === undefined) throw fhirError(403, 'forbidden', 'this token may not search any type');
  const query = {
    ...first,
    includes: [
      ...new Map(
        queries.flatMap(({ includes }) => includes).map((one) => [JSON.stringify(one), one]),
      ).values(),
    ],
    ignored: [...new Set(queries.flatMap(({ ignored }) => ignored))],
    applied: queries.flatMap(({ applied }) => applied),
  };
  const hasAllTypes = asked !== undefined || allowed.length === SUPPORTED_RESOURCE_TYPES.length;
  const { resource } = await discloseAmong(records, records.listable(selected), (charts) => {
    const found = searchCharts({ charts, access }, query, others);
    const isCovered = hasAllTypes && coversIncludes(access, query, found);
    return {
      sent: [...found.matches, ...found.included],
      counted: found.all,
      named: queries.flatMap(({ patients, identified = [] }) => patients ?? identified),
      resource: searchBundle(request, query, found, restrictedUnless(isCovered, charts)),
    };
  });
  return { status: 200, resource };
}
