import { EMPTY_CHART, isWhole, type ChartView } from '../account/chart-cache.ts';
import type { MissedChanges } from '../account/stays.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { fhirError, operationOutcome, type OutcomeIssue } from '../fhir-error.ts';
import { parseExactJson } from '../format/exact-json.ts';
import { subsetResource, type Page, type SearchMatches } from '../search/search.ts';
import type { FhirSearchQuery } from '../search/query-parser.ts';
import { newestResource, type ResourceView } from '../account/resource-view.ts';
import {
  authorshipOf,
  encodeSummary,
  KEY_INFORMATION_CATEGORIES,
  originOf,
  parseJsonKeepingDecimals,
  withAuthorship,
  withExactDecimals,
  withOrigin,
  withoutDescription,
  type Resource,
} from '#client/clinical';
import { isWrittenHere, marked, withoutServerTags } from '../write/meta-tags.ts';

/**
 * The tag system that says whether a response is proven complete, for callers who rely on the absence of a
 * result.
 */
const PROOF_SYSTEM = 'urn:phr-mesh:search';

type Place = Pick<FhirRequest, 'base' | 'path' | 'query'>;

const entryOf = (base: string, { key }: ResourceView, resource: Resource, mode: 'match' | 'include') => ({
  fullUrl: `${base}/${key}`,
  resource,
  search: { mode },
});

const ignoredNote = (name: string): OutcomeIssue => ({
  severity: 'warning',
  code: 'not-supported',
  diagnostics: `the search parameter ${name.slice(0, 64)} was ignored`,
  expression: name,
});

const outcomeEntries = (notes: OutcomeIssue[]): object[] =>
  notes.length === 0 ? [] : [{ resource: operationOutcome(notes), search: { mode: 'outcome' } }];

/** Builds a search response: http://hl7.org/fhir/R4/bundle.html#searchset */
export function searchBundle(
  place: Place,
  query: FhirSearchQuery,
  found: SearchMatches,
  charts: readonly ChartView[],
): Resource {
  const notes = query.ignored.map(ignoredNote);
  if (charts.some(({ unavailable }) => unavailable))
    notes.push({
      severity: 'warning',
      code: 'incomplete',
      diagnostics: 'some records are unavailable now, so results may be missing or outdated',
    });
  else if (!charts.every(({ isComplete }) => isComplete))
    notes.push({
      severity: 'warning',
      code: 'processing',
      diagnostics: 'the results may be incomplete, because some records were not searched',
    });
  if (charts.some(({ unreadable }) => unreadable))
    notes.push({
      severity: 'warning',
      code: 'incomplete',
      diagnostics: 'some entries cannot be read, so results may be missing',
    });
  const { base } = place;
  const entry = [
    ...found.matches.map((view) => entryOf(base, view, subsetResource(view.resource, query), 'match')),
    ...found.included.map((view) => entryOf(base, view, view.resource, 'include')),
    ...outcomeEntries(notes),
  ];
  return {
    resourceType: 'Bundle',
    id: crypto.randomUUID(),
    meta: { lastUpdated: new Date().toISOString(), ...proofTagOf(charts, query.hasUnknownPatient) },
    type: 'searchset',
    total: found.all.length,
    link: linksOf(place, query, found),
    ...(entry.length === 0 ? {} : { entry }),
  };
}

/** A complete search response for resources that are not part of any record. */
export function searchset(
  matches: readonly { fullUrl: string; resource: Resource }[],
  ignored: readonly string[] = [],
): FhirResponse {
  const entry = [
    ...matches.map((match) => ({ ...match, search: { mode: 'match' } })),
    ...outcomeEntries(ignored.map(ignoredNote)),
  ];
  return {
    status: 200,
    resource: {
      resourceType: 'Bundle',
      type: 'searchset',
      total: matches.length,
      ...(entry.length > 0 && { entry }),
    },
  };
}

/** The part of a Bundle's `meta` that says whether these records were read completely. */
export function proofTagOf(
  charts: readonly ChartView[],
  hasUnknownPatient = false,
): { tag?: readonly { system: string; code: string; display: string }[] } {
  const height = charts.reduce((lowest, chart) => Math.min(lowest, chart.height), Number.POSITIVE_INFINITY);
  // No record was searched, except possibly the shared store, which has no proof.
  if (!Number.isFinite(height)) return {};
  const proof = charts.every((chart) => isWhole(chart) && chart.isRestricted !== true)
    ? { code: 'complete', display: `Every record up to block ${height} was searched, and this is proven` }
    : { code: 'incomplete', display: 'There may be more results' };
  return hasUnknownPatient && proof.code === 'complete' ? {} : { tag: [{ system: PROOF_SYSTEM, ...proof }] };
}

/** Like `proofTagOf`, for a history, which also owes the changes of patients who are not among `charts`. */
export function historyTagOf(
  charts: readonly ChartView[],
  { departed, isListed, hasUnserved }: MissedChanges,
): { tag?: readonly object[] } {
  const proof = proofTagOf(hasUnserved ? [...charts, EMPTY_CHART] : charts);
  if (departed === 0 && isListed) return proof;
  // This is not `incomplete`, because asking again cannot help.
  const display =
    departed > 0
      ? `Changes may be missing, because access to a patient has ended (patients: ${departed})`
      : 'Changes may be missing, because the ledger cannot tell whether access to a patient has ended in this period';
  const doubts = proof.tag?.filter(({ code }) => code !== 'complete') ?? [];
  return { tag: [...doubts, { system: PROOF_SYSTEM, code: 'suppressed', display }] };
}

function linksOf(
  { base, path, query: asked }: Place,
  { offset, count, summary, ignored, applied }: FhirSearchQuery,
  { all: { length: total }, untilMs }: Page,
) {
  // Clients read the self link to learn which parameters were used: http://hl7.org/fhir/R4/search.html#conformance
  const used = [...asked].filter(
    ([name, value]) => !ignored.includes(name) || (value !== '' && applied.includes(name)),
  );
  const link = (relation: string, changes: Record<string, number> = {}) => {
    const parameters = new URLSearchParams(used);
    for (const [name, value] of Object.entries(changes)) parameters.set(name, String(value));
    const text = parameters.toString();
    return { relation, url: `${base}/${path.replace(/\/?_search$/, '')}${text === '' ? '' : `?${text}`}` };
  };
  const isCounted = summary === 'count' || count === 0;
  const page = (at: number) => ({ _count: count, _offset: at, _until: untilMs, _length: total });
  return [
    link('self'),
    ...(isCounted || offset + count >= total ? [] : [link('next', page(offset + count))]),
    ...(isCounted || offset === 0 ? [] : [link('previous', page(Math.max(0, offset - count)))]),
  ];
}

/** http://hl7.org/fhir/R4/http.html#history */
export function historyBundle(place: Place, query: FhirSearchQuery, page: Page): Resource {
  const entry = page.matches.map((view) => historyEntry(place.base, view));
  const link = linksOf(place, query, page);
  return {
    resourceType: 'Bundle',
    type: 'history',
    total: page.all.length,
    link,
    ...(entry.length > 0 && { entry }),
  };
}

/** A version, with the request that created it. */
export function historyEntry(
  base: string,
  { key, resource, kept, isDeleted }: ResourceView,
  hasContent = true,
): object {
  const fullUrl = `${base}/${key}`;
  if (isDeleted) return { fullUrl, request: { method: 'DELETE', url: key }, response: { status: '204' } };
  const [method, url, status] =
    kept.versions.length === 1 ? ['POST', resource.resourceType, '201'] : ['PUT', key, '200'];
  return { fullUrl, ...(hasContent && { resource }), request: { method, url }, response: { status } };
}

/** An International Patient Summary of a record: http://hl7.org/fhir/uv/ips/OperationDefinition/summary */
export function patientSummaryBundle(
  base: string,
  patient: string,
  chart: ChartView,
  nowMs: number,
  exporter?: Resource,
): Resource {
  // Reject an incomplete chart instead of tagging the summary: readers assume that a summary covers the whole
  // record, and few of them check tags.
  if (!chart.isComplete)
    throw fhirError(
      409,
      'incomplete',
      'some records of this patient cannot be read, so a summary could omit something important; $everything returns the rest',
    );
  // A deleted Medication still names the drug of the prescriptions that refer to it.
  const deletedDrugs = [...chart.byKey.values()].filter(
    ({ isDeleted, resource }) => isDeleted && resource.resourceType === 'Medication',
  );
  const entries = [...chart.all, ...deletedDrugs].map((view) => ({
    fullUrl: `${base}/${view.key}`,
    resource: summarySource(view),
  }));
  const fullUrl = `${base}/Patient/${patient}`;
  const person = entries.find((entry) => entry.fullUrl === fullUrl);
  if (person === undefined) throw new Error('a record without a patient');
  const descriptions = new Map(
    chart.all.map(({ kept, describe }) => {
      const stored = newestResource(kept);
      return [authorshipOf(stored)?.record, describe?.(stored)];
    }),
  );
  const init = {
    documentId: `urn:uuid:${crypto.randomUUID()}`,
    compositionId: `urn:uuid:${crypto.randomUUID()}`,
    patient: person,
    author: fullUrl,
    exporter,
    isExported: true,
    deathDispute: chart.byKey.get(`Patient/${patient}`)?.deathDispute ?? '',
    timeMs: nowMs,
    hasUnreadable: chart.unreadable?.some(({ compartment }) =>
      KEY_INFORMATION_CATEGORIES.includes(compartment.category),
    ),
    entries: entries.filter((entry) => entry !== person),
  };
  const document = encodeSummary(
    init,
    (one) => descriptions.get(authorshipOf(one)?.record) ?? {},
    withExactDecimals,
  );
  const summary = parseExactJson(new TextDecoder().decode(document)) as Resource & {
    entry: { resource: Resource }[];
  };
  return {
    ...summary,
    entry: summary.entry.map((one) => ({ ...one, resource: withoutServerTags(one.resource) })),
  };
}

/** A served resource with its numbers as the chart reads them, and with the author and source that its line in the chart names. */
function summarySource({ resource, kept, corrects }: ResourceView): Resource {
  const stored = newestResource(kept);
  const author = authorshipOf(stored);
  const { fullUrl: _url, corrects: _version, ...origin } = originOf(stored);
  // The tag keeps a result without a code from displacing a coded one, as it does in the chart.
  const plain = parseJsonKeepingDecimals(
    JSON.stringify(withoutDescription(isWrittenHere(stored) ? marked(resource, 'resolved') : resource)),
  ) as Resource;
  return withAuthorship(withOrigin(plain, origin), author && { ...author, ...(corrects && { corrects }) });
}
