import {
  createRecordContext,
  isObject,
  lastResults,
  objectsOf,
  textOf,
  toR4,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import { parseObjectBody, requireValidResource } from '../write/resource-draft.ts';
import { prefersLenient, type FhirRequest, type FhirResponse } from '../request-response.ts';
import { FhirError, fhirError, notFound, operationOutcome } from '../fhir-error.ts';
import { withRecordId } from './export-erasures.ts';
import { patientSummaryBundle, searchBundle } from './response-bundles.ts';
import { parseDateSpan } from '../search/element-values.ts';
import { createMatcher, matchesAnyValue } from '../search/matchers.ts';
import { coversIncludes, includedBy, searchCharts, stablePage } from '../search/search.ts';
import { searchParametersFor, SUPPORTED_RESOURCE_TYPES } from '../search/parameters.ts';
import {
  parseFhirSearch,
  parsePagingQuery,
  parseSince,
  parseTypes,
  singleValue,
} from '../search/query-parser.ts';
import { disclose, discloseAmong } from '../account/disclosure.ts';
import { restrictedUnless, type ChartViews } from '../account/chart-cache.ts';
import { practitionerOf } from '../auth/access.ts';
import { RecordSet } from '../account/record-set.ts';
import { isRecordOwner, newestResource, withoutCopies, type ResourceView } from '../account/resource-view.ts';

/** An operation's parameters, from the query string and, for a POST, from the Parameters resource. */
export function operationParameters({ method, query, body }: FhirRequest): URLSearchParams {
  const parameters = new URLSearchParams(query);
  if (method !== 'POST' || body.length === 0) return parameters;
  const { resourceType, parameter, ...others } = parseObjectBody(body);
  if ((resourceType ?? parameter) === undefined && Object.keys(others).length > 0)
    throw fhirError(400, 'structure', 'the body must be a Parameters resource');
  for (const one of objectsOf(parameter)) {
    const value = Object.entries(one).find(([name]) => name.startsWith('value'))?.[1];
    const plain = isObject(value) ? value['reference'] : value;
    const text = typeof plain === 'number' || typeof plain === 'boolean' ? String(plain) : textOf(plain);
    const name = textOf(one['name']);
    // Reject unreadable parameters, because ignoring one such as `patient` would return more data than was
    // requested.
    if (name === undefined || text === undefined)
      throw fhirError(
        400,
        'value',
        'each parameter needs a name and a primitive value or a literal reference',
        name,
      );
    parameters.append(name, text);
  }
  return parameters;
}

/** Validates a resource without writing it: http://hl7.org/fhir/R4/resource-operation-validate.html */
export function validateOperation({ body }: FhirRequest, type: string): FhirResponse {
  try {
    requireValidResource(resourceIn(parseObjectBody(body)), type);
    const fine = {
      severity: 'information',
      code: 'informational',
      diagnostics:
        'no structural errors were found; meta, extensions and contained resources are not checked',
    } as const;
    return { status: 200, resource: operationOutcome([fine]) };
  } catch (error) {
    if (!(error instanceof FhirError)) throw error;
    return { status: 200, resource: operationOutcome(error.issues) };
  }
}

const resourceIn = (body: JsonObject): unknown =>
  body['resourceType'] === 'Parameters'
    ? objectsOf(body['parameter']).find(({ name }) => name === 'resource')?.['resource']
    : body;

/** Returns whole records: http://hl7.org/fhir/R4/patient-operation-everything.html */
export async function everythingOperation(
  records: RecordSet,
  request: FhirRequest,
  id?: string,
): Promise<FhirResponse> {
  const { query: asked, access } = request;
  // One patient's record requires read access; the records of all patients require search access.
  const interaction = id === undefined ? 's' : 'r';
  access.require('Patient', interaction);
  const types = parseTypes(asked);
  for (const type of types ?? []) if (type !== 'Patient') access.require(type, interaction);
  const paging = parsePagingQuery(asked, ['_type', '_since', 'start', 'end', '_elements', '_summary']);
  const query = asked.has('_count') ? paging : { ...paging, count: Number.MAX_SAFE_INTEGER };
  const sinceMs = parseSince(asked);
  const isCared = caredBetween(asked);
  const isAsked = (view: ResourceView): boolean =>
    (isRecordOwner(view) || access.allows(view.resource.resourceType, interaction)) &&
    (types?.includes(view.resource.resourceType) ?? true) &&
    view.updatedMs >= sinceMs &&
    isCared(view);
  const isCovered = (types ?? SUPPORTED_RESOURCE_TYPES).every((type) => access.allows(type, interaction));
  const named = id === undefined ? await records.patients() : [await records.requirePatient(id)];
  const { resource } = await discloseAmong(records, await records.listed(named), (charts) => {
    const page = stablePage(charts, query, (past) =>
      withoutCopies([...past.values()].flatMap(({ all }) => all).filter(isAsked)),
    );
    const matches = page.matches.map((view) => ({ ...view, resource: withRecordId(view, view.resource) }));
    const found = { ...page, matches, included: [] };
    return {
      sent: page.matches,
      named,
      resource: searchBundle(request, query, found, restrictedUnless(isCovered, charts)),
    };
  });
  return { status: 200, resource };
}

/** The author of a summary if no person runs the server. */
const SERVER = { resourceType: 'Device', deviceName: [{ name: 'PHR Mesh', type: 'user-friendly-name' }] };

export async function summaryOperation(
  { repository, caller }: RecordSet,
  { access, publicBase }: FhirRequest,
  id: string,
): Promise<FhirResponse> {
  // A summary of part of a record would wrongly report "no information" for the rest.
  access.require('*', 'r');
  const records = new RecordSet(repository, { ...caller, access: access.withoutCategories() });
  const patient = await records.requirePatient(id);
  const chart = await records.chart(patient);
  if (chart === undefined) throw notFound(`Patient/${id}`);
  const { user } = access.principal;
  const holder = user ? practitionerOf(user) : ((await repository.account.holder(caller)) ?? SERVER);
  const exporter = holder.resourceType === 'Patient' ? undefined : holder;
  const resource = patientSummaryBundle(publicBase, patient, chart, Date.now(), exporter);
  const sent = objectsOf(resource['entry']).flatMap(
    ({ fullUrl }) => chart.byKey.get(records.relative(textOf(fullUrl) ?? '')) ?? [],
  );
  await disclose(records, { sent });
  return { status: 200, resource };
}

/** Filters by each type's date search parameter. Resources without one always match. */
function caredBetween(parameters: URLSearchParams): (view: ResourceView) => boolean {
  const bounds = Object.entries({ start: 'ge', end: 'le' }).flatMap(([name, prefix]) => {
    const text = singleValue(parameters, name)?.replace(' ', '+');
    if (text && parseDateSpan(text) === undefined)
      throw fhirError(400, 'value', `${name} must be a date such as 2026-12-11`, name);
    return text ? prefix + text : [];
  });
  return ({ resource }) => {
    const date = searchParametersFor(resource.resourceType).get('date');
    if (date?.kind !== 'date' || !matchesAnyValue(resource, date, () => true)) return true;
    return bounds.every((bound) => matchesAnyValue(resource, date, createMatcher(date, undefined, bound)));
  };
}

/** The last results of each test: http://hl7.org/fhir/R4/observation-operation-lastn.html */
export async function lastNOperation(records: RecordSet, request: FhirRequest): Promise<FhirResponse> {
  const { access } = request;
  access.require('Observation', 's');
  const parameters = new URLSearchParams(request.query);
  const max = singleValue(parameters, 'max') ?? '1';
  if (!/^[1-9]\d{0,3}$/.test(max))
    throw fhirError(400, 'value', 'max must be a whole number from 1 to 9999', 'max');
  parameters.delete('max');
  const hasUndone = parameters.has('status');
  // Any other sort order would change which results count as the latest.
  parameters.set('_sort', '-date');
  const { query, charts: selected } = await records.select(
    parseFhirSearch('Observation', parameters, prefersLenient(request)),
  );
  const { resource } = await discloseAmong(
    records,
    await records.searchable([...selected.keys()]),
    (charts) => {
      const { all, untilMs } = searchCharts({ charts, access }, { ...query, count: 0 });
      const newest = lastOf(all, charts, { max: Number(max), hasUndone });
      const matches = query.summary === 'count' ? [] : newest;
      const included = includedBy(charts, matches, query);
      const whole = { ...query, count: matches.length, offset: 0 };
      const found = { all: newest, matches, included, untilMs };
      const searched = restrictedUnless(coversIncludes(access, query, found), charts);
      const bundle = searchBundle(request, whole, found, searched);
      return {
        sent: [...matches, ...included],
        counted: newest,
        named: query.patients ?? query.identified,
        resource: bundle,
      };
    },
  );
  return { status: 200, resource };
}

/** The results of each patient that her chart counts among the last ones. Keeps their order. */
function lastOf(
  views: readonly ResourceView[],
  charts: ChartViews,
  options: Parameters<typeof lastResults>[2],
): ResourceView[] {
  const storedOf = ({ kept }: ResourceView): Resource => toR4(newestResource(kept));
  const last = new Set(
    [...Map.groupBy(views, ({ patient }) => patient)].flatMap(([patient, own]) => {
      const chart = (charts.get(patient)?.all ?? own).map(storedOf);
      return lastResults(own.map(storedOf), createRecordContext(chart, { nowMs: Date.now() }), options);
    }),
  );
  return views.filter((view) => last.has(storedOf(view)));
}
