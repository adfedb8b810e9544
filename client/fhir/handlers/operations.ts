import { isObject, objectsOf, textOf, type JsonObject } from '#client/clinical';
import { parseObjectBody, requireValidResource } from '../write/resource-draft.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { FhirError, fhirError, operationOutcome } from '../fhir-error.ts';
import { searchBundle } from './response-bundles.ts';
import { tokenValues } from '../search/element-values.ts';
import { parsePagingQuery, parseSince, type ReadHandlers } from './read-handlers.ts';
import { createMatcher, matchesAnyValue, parameterValues } from '../search/matchers.ts';
import { latestUpdateMs } from '../search/search.ts';
import { searchParametersFor } from '../search/parameters.ts';
import type { ResourceView } from '../account/resource-view.ts';

/** What an operation is asked with: in the address, and as the resource Parameters when it is sent by POST. */
export function operationParameters({ method, query, body }: FhirRequest): URLSearchParams {
  const parameters = new URLSearchParams(query);
  if (method !== 'POST' || body.length === 0) return parameters;
  for (const one of objectsOf(parseObjectBody(body)['parameter'])) {
    const value = Object.entries(one).find(([name]) => name.startsWith('value'))?.[1];
    const text = isObject(value) ? textOf(value['reference']) : textOf(value);
    const name = textOf(one['name']);
    if (name !== undefined && text !== undefined) parameters.append(name, text);
  }
  return parameters;
}

/** What would be said of a resource if it were written: http://hl7.org/fhir/R4/resource-operation-validate.html */
export function validateOperation({ body }: FhirRequest, type: string): FhirResponse {
  try {
    requireValidResource(resourceIn(parseObjectBody(body)), type);
    const fine = { severity: 'information', code: 'informational', diagnostics: 'nothing is wrong' } as const;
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

/** Whole records: http://hl7.org/fhir/R4/patient-operation-everything.html */
export async function everythingOperation(
  readHandlers: ReadHandlers,
  request: FhirRequest,
  patients: readonly string[],
): Promise<FhirResponse> {
  request.access.require('Patient', 'r');
  const { query: asked } = request;
  const types = asked.get('_type')?.split(',');
  const query = parsePagingQuery(asked);
  const sinceMs = parseSince(asked);
  const charts = await Promise.all(patients.map((patient) => readHandlers.patientChart(request, patient)));
  const isCared = caredBetween(asked.get('start'), asked.get('end'));
  const isAsked = (view: ResourceView): boolean =>
    (types?.includes(view.resource.resourceType) ?? true) &&
    view.updatedMs >= sinceMs &&
    view.createdMs <= (query.untilMs ?? Number.POSITIVE_INFINITY) &&
    isCared(view);
  const all = charts.flatMap((chart) => chart.all).filter(isAsked);
  const paged = asked.has('_count') ? query : { ...query, count: all.length };
  const matches = all.slice(paged.offset, paged.offset + paged.count);
  await readHandlers.auditReads(matches, request);
  const found = { matches, included: [], total: all.length, untilMs: query.untilMs ?? latestUpdateMs(all) };
  return { status: 200, resource: searchBundle(request, paged, found, charts) };
}

/** By the date that a search of its type takes; what has none is there whenever. */
function caredBetween(start: string | null, end: string | null): (view: ResourceView) => boolean {
  const bounds = [start && `ge${start}`, end && `le${end}`].filter((bound) => typeof bound === 'string');
  return ({ resource }) => {
    const date = searchParametersFor(resource.resourceType).get('date');
    if (date?.kind !== 'date' || !matchesAnyValue(resource, date, () => true)) return true;
    return bounds.every((bound) => matchesAnyValue(resource, date, createMatcher(date, undefined, bound)));
  };
}

/** The last results of each code: http://hl7.org/fhir/R4/observation-operation-lastn.html */
export async function lastNOperation(
  readHandlers: ReadHandlers,
  request: FhirRequest,
): Promise<FhirResponse> {
  const parameters = new URLSearchParams(request.query);
  const max = parameters.get('max') ?? '1';
  if (!/^[1-9]\d{0,3}$/.test(max)) throw fhirError(400, 'value', 'max takes a number', 'max');
  parameters.delete('max');
  if (!parameters.has('_sort')) parameters.set('_sort', '-date');
  const { found, query, charts } = await readHandlers.searchAll(request, 'Observation', parameters);
  const counts = new Map<string, number>();
  const code = searchParametersFor('Observation').get('code');
  const matches = found.filter(({ resource, patient }) => {
    const [token] = code === undefined ? [] : parameterValues(resource, code).flatMap(tokenValues);
    const name = `${patient} ${token?.system ?? ''}|${token?.code ?? token?.texts[0] ?? ''}`;
    counts.set(name, (counts.get(name) ?? 0) + 1);
    return (counts.get(name) ?? 0) <= Number(max);
  });
  await readHandlers.auditReads(matches, request);
  const last = { matches, included: [], total: matches.length, untilMs: latestUpdateMs(matches) };
  return {
    status: 200,
    resource: searchBundle(request, { ...query, count: matches.length, offset: 0 }, last, charts),
  };
}
