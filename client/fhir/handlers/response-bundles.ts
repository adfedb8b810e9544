import type { ChartView } from '../account/chart-cache.ts';
import type { FhirRequest } from '../request-response.ts';
import { fhirError, operationOutcome, type OutcomeIssue } from '../fhir-error.ts';
import { isMarkedDeleted } from '../write/meta-tags.ts';
import { subsetResource, type SearchMatches } from '../search/search.ts';
import type { FhirSearchQuery } from '../search/query-parser.ts';
import type { ResourceView } from '../account/resource-view.ts';
import { encodeSummary, type Resource } from '#client/clinical';

/** How far an answer is proven, for whoever relies on what is not in it. */
const PROOF_SYSTEM = 'urn:phr-mesh:search';

type Place = Pick<FhirRequest, 'base' | 'path' | 'query'>;

const entryOf = (base: string, { key }: ResourceView, resource: Resource, mode: 'match' | 'include') => ({
  fullUrl: `${base}/${key}`,
  resource,
  search: { mode },
});

/** The answer to a search: http://hl7.org/fhir/R4/bundle.html#searchset */
export function searchBundle(
  place: Place,
  query: FhirSearchQuery,
  found: SearchMatches,
  charts: readonly ChartView[],
): Resource {
  const notes: OutcomeIssue[] = query.ignored.map((name) => ({
    severity: 'warning',
    code: 'not-supported',
    diagnostics: `not searched by ${name.slice(0, 64)}`,
    expression: name,
  }));
  if (!charts.every(({ isComplete }) => isComplete))
    notes.push({ severity: 'warning', code: 'processing', diagnostics: 'there may be more than was found' });
  const { base } = place;
  const entry = [
    ...found.matches.map((view) => entryOf(base, view, subsetResource(view.resource, query), 'match')),
    ...found.included.map((view) => entryOf(base, view, view.resource, 'include')),
    ...(notes.length === 0 ? [] : [{ resource: operationOutcome(notes), search: { mode: 'outcome' } }]),
  ];
  return {
    resourceType: 'Bundle',
    id: crypto.randomUUID(),
    meta: { lastUpdated: new Date().toISOString(), ...proofTagOf(charts) },
    type: 'searchset',
    total: found.total,
    link: linksOf(place, query, found),
    ...(entry.length === 0 ? {} : { entry }),
  };
}

/** The part of a Bundle's `meta` that says whether these records were read completely. */
export function proofTagOf(charts: readonly ChartView[]): { tag?: readonly object[] } {
  if (charts.length === 0) return {};
  const height = Math.min(...charts.map((chart) => chart.height));
  const proof = charts.every(({ isComplete }) => isComplete)
    ? { code: 'complete', display: `All that was anchored up to block ${height} was searched, by proof` }
    : { code: 'incomplete', display: 'There may be more' };
  return { tag: [{ system: PROOF_SYSTEM, ...proof }] };
}

function linksOf(
  { base, path, query: asked }: Place,
  { offset, count, summary }: FhirSearchQuery,
  { total, untilMs }: Pick<SearchMatches, 'total' | 'untilMs'>,
) {
  const link = (relation: string, changes: Record<string, number> = {}) => {
    const parameters = new URLSearchParams(asked);
    for (const [name, value] of Object.entries(changes)) parameters.set(name, String(value));
    const text = parameters.toString();
    return { relation, url: `${base}/${path.replace(/\/_search$/, '')}${text === '' ? '' : `?${text}`}` };
  };
  const isCounted = summary === 'count' || count === 0;
  const page = (at: number) => ({ _count: count, _offset: at, _until: untilMs });
  return [
    link('self'),
    ...(isCounted || offset + count >= total ? [] : [link('next', page(offset + count))]),
    ...(isCounted || offset === 0 ? [] : [link('previous', page(Math.max(0, offset - count)))]),
  ];
}

/** One version of a resource, as it was. */
export interface HistoryVersion {
  readonly key: string;
  /** From 1. */
  readonly version: number;
  readonly timeMs: number;
  readonly resource: Resource;
}

/** http://hl7.org/fhir/R4/http.html#history, the newest first. */
export function historyBundle(
  place: Place,
  all: readonly HistoryVersion[],
  query: FhirSearchQuery,
): Resource {
  const sorted = all.toSorted((a, b) => b.timeMs - a.timeMs || b.version - a.version);
  const entry = sorted.slice(query.offset, query.offset + query.count).map(({ key, version, resource }) => {
    const fullUrl = `${place.base}/${key}`;
    if (isMarkedDeleted(resource))
      return { fullUrl, request: { method: 'DELETE', url: key }, response: { status: '204' } };
    const [method, status] = version === 1 ? ['POST', '201'] : ['PUT', '200'];
    return { fullUrl, resource, request: { method, url: key }, response: { status } };
  });
  const untilMs = query.untilMs ?? sorted[0]?.timeMs ?? 0;
  const link = linksOf(place, query, { total: all.length, untilMs });
  return { resourceType: 'Bundle', type: 'history', total: all.length, link, entry };
}

/** An International Patient Summary of a record: http://hl7.org/fhir/uv/ips/OperationDefinition/summary */
export function patientSummaryBundle(
  base: string,
  patient: string,
  chart: ChartView,
  nowMs: number,
): Resource {
  // A summary is read as a statement about the whole patient, and few readers look at tags.
  if (!chart.isComplete)
    throw fhirError(
      409,
      'incomplete',
      'some records of this patient cannot be read, so a summary could omit something important; $everything returns the rest',
    );
  const entries = chart.all.map(({ key, resource }) => ({
    fullUrl: `${base}/${key}`,
    // Who reads values wants numbers, not how they were written.
    resource: JSON.parse(JSON.stringify(resource)) as Resource,
  }));
  const fullUrl = `${base}/Patient/${patient}`;
  const person = entries.find((entry) => entry.fullUrl === fullUrl);
  if (person === undefined) throw new Error('a record without a patient');
  const document = encodeSummary({
    documentId: `urn:uuid:${crypto.randomUUID()}`,
    compositionId: `urn:uuid:${crypto.randomUUID()}`,
    patient: person,
    author: fullUrl,
    timeMs: nowMs,
    entries: entries.filter((entry) => entry !== person),
  });
  return JSON.parse(new TextDecoder().decode(document)) as Resource;
}
