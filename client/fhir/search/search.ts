import { isObject, textOf, type JsonObject, type Resource } from '#client/clinical';
import { dateSpans, stringValues, tokenValues } from './element-values.ts';
import type { ChartViews } from '../account/chart-cache.ts';
import { createMatcher, matchesAnyValue, parameterValues } from './matchers.ts';
import {
  parseSearchFilter,
  type FhirSearchFilter,
  type FhirSearchInclude,
  type FhirSearchQuery,
} from './query-parser.ts';
import { searchParametersFor, type SearchParameter } from './parameters.ts';
import { fhirError } from '../fhir-error.ts';
import type { ResourceView } from '../account/resource-view.ts';

/** What one answer includes beside its matches. */
const INCLUDED_MAX = 5_000;
const ROUNDS_MAX = 5;

export interface SearchMatches {
  readonly matches: readonly ResourceView[];
  readonly included: readonly ResourceView[];
  readonly total: number;
  /** What was created later is on none of the pages that follow. */
  readonly untilMs: number;
}

type ResourcePredicate = (view: ResourceView) => boolean;

/**
 * Searches what these records hold, as http://hl7.org/fhir/R4/search.html says.
 * @param others the same question about further types @throws FhirError
 */
export function searchCharts(
  charts: ChartViews,
  query: FhirSearchQuery,
  others: readonly FhirSearchQuery[] = [],
): SearchMatches {
  const all = [query, ...others];
  const found = all.flatMap((one) => matchesOf(charts, one));
  const sorted = found.toSorted(orderOf(new Map(all.map(({ type, sort }) => [type, sort]))));
  const isCounted = query.summary === 'count';
  const matches = isCounted ? [] : sorted.slice(query.offset, query.offset + query.count);
  const included = includedBy(charts, matches, query);
  return { matches, included, total: found.length, untilMs: query.untilMs ?? latestUpdateMs(found) };
}

function matchesOf(charts: ChartViews, { type, filters, untilMs }: FhirSearchQuery): ResourceView[] {
  const tests = filters.map((filter) => filterPredicate(charts, filter));
  const all = [...charts.values()].flatMap(({ byType }) => byType.get(type) ?? []);
  return (charts.size > 1 ? uniqueResources(all) : all).filter(
    (view) => view.createdMs <= (untilMs ?? Number.POSITIVE_INFINITY) && tests.every((test) => test(view)),
  );
}

/** What is about nobody can lie in several records under one id: the newest counts. */
function uniqueResources(all: readonly ResourceView[]): ResourceView[] {
  const byKey = new Map<string, ResourceView>();
  for (const view of all) {
    const other = byKey.get(view.key);
    if (other === undefined || other.updatedMs < view.updatedMs) byKey.set(view.key, view);
  }
  return [...byKey.values()];
}

export const latestUpdateMs = (all: readonly ResourceView[]): number =>
  all.reduce((max, { createdMs }) => Math.max(max, createdMs), 0);

/** The resources of the same record that a resource refers to by a parameter. */
const referencedViews = (
  charts: ChartViews,
  from: ResourceView,
  parameter: SearchParameter,
): ResourceView[] =>
  parameterValues(from.resource, parameter)
    .flatMap((value) => (isObject(value) ? textOf(value['reference']) : undefined) ?? [])
    .flatMap((key) => charts.get(from.patient)?.byKey.get(key) ?? [])
    .filter(({ isDeleted }) => !isDeleted);

function filterPredicate(charts: ChartViews, filter: FhirSearchFilter): ResourcePredicate {
  const { parameter, modifier, target, chained, values } = filter;
  if (modifier === 'missing') {
    const isWanted = values[0] === 'true';
    return ({ resource }) => matchesAnyValue(resource, parameter, () => true) !== isWanted;
  }
  if (chained !== undefined)
    return filter.from === undefined
      ? chainPredicate(charts, parameter, target, chained)
      : reverseChainPredicate(charts, parameter, filter.from, chained);
  const tests = values.map((value) =>
    createMatcher(
      parameter,
      modifier,
      target === undefined || value.includes('/') ? value : `${target}/${value}`,
    ),
  );
  const isMet: ResourcePredicate = ({ resource }) =>
    tests.some((test) => matchesAnyValue(resource, parameter, test));
  return modifier === 'not' ? (view) => !isMet(view) : isMet;
}

function chainPredicate(
  charts: ChartViews,
  parameter: SearchParameter,
  target: string | undefined,
  { name, value }: { name: string; value: string },
): ResourcePredicate {
  const byType = new Map<string, ResourcePredicate | undefined>();
  const testFor = (type: string): ResourcePredicate | undefined => {
    if (!byType.has(type)) {
      const filter = parseSearchFilter(type, name, value, 1);
      byType.set(type, filter && filterPredicate(charts, filter));
    }
    return byType.get(type);
  };
  if (target !== undefined && testFor(target) === undefined)
    throw fhirError(400, 'invalid', `${target} is not searched by ${name.slice(0, 64)}`);
  return (view) =>
    referencedViews(charts, view, parameter).some((other) => {
      const { resourceType } = other.resource;
      return (target === undefined || target === resourceType) && testFor(resourceType)?.(other) === true;
    });
}

/** Whether something of the type `from` that refers to a resource passes. */
function reverseChainPredicate(
  charts: ChartViews,
  parameter: SearchParameter,
  from: string,
  { name, value }: { name: string; value: string },
): ResourcePredicate {
  const filter = parseSearchFilter(from, name, value, 1);
  if (filter === undefined)
    throw fhirError(400, 'invalid', `${from} is not searched by ${name.slice(0, 64)}`);
  const test = filterPredicate(charts, filter);
  const referred = [...charts.values()]
    .flatMap(({ byType }) => byType.get(from) ?? [])
    .filter(test)
    .flatMap((view) => referencedViews(charts, view, parameter));
  const found = new Set(referred);
  return (view) => found.has(view);
}

/** The newest first, unless something else is asked for; always the same order for the same record. */
function orderOf(
  sorts: ReadonlyMap<string, FhirSearchQuery['sort']>,
): (a: ResourceView, b: ResourceView) => number {
  const sortOf = ({ resource }: ResourceView): FhirSearchQuery['sort'] =>
    sorts.get(resource.resourceType) ?? [];
  const keys = new Map<ResourceView, (number | string)[]>();
  const keysOf = (view: ResourceView): (number | string)[] => {
    const known = keys.get(view);
    if (known !== undefined) return known;
    const made = sortOf(view).map(({ parameter, isDescending }) =>
      sortKey(view.resource, parameter, isDescending),
    );
    keys.set(view, made);
    return made;
  };
  return (a, b) => {
    const [keysA, keysB] = [keysOf(a), keysOf(b)];
    for (const [i, { isDescending }] of sortOf(a).entries()) {
      const [keyA = '', keyB = ''] = [keysA[i], keysB[i]];
      if (keyA === keyB) continue;
      // What has no value stands last either way.
      if (keyA === '' || keyB === '') return keyA === '' ? 1 : -1;
      return keyA < keyB === isDescending ? 1 : -1;
    }
    return b.createdMs - a.createdMs || (a.key < b.key ? -1 : 1);
  };
}

function sortKey(resource: JsonObject, parameter: SearchParameter, isDescending: boolean): number | string {
  const { kind } = parameter;
  const values = parameterValues(resource, parameter);
  if (kind === 'date') {
    const times = values.flatMap(dateSpans).map(({ fromMs, toMs }) => (isDescending ? toMs : fromMs));
    return times.length === 0 ? '' : isDescending ? Math.max(...times) : Math.min(...times);
  }
  const texts = values.flatMap((value) =>
    kind === 'token' ? tokenValues(value).flatMap(({ code }) => code ?? []) : stringValues(value),
  );
  return texts.toSorted()[0]?.toLowerCase() ?? '';
}

function includedBy(
  charts: ChartViews,
  matches: readonly ResourceView[],
  query: FhirSearchQuery,
): ResourceView[] {
  const seen = new Set(matches);
  const included: ResourceView[] = [];
  let fresh = matches;
  for (let round = 0; round < ROUNDS_MAX && fresh.length > 0; round += 1) {
    const isAsked = ({ isRepeated }: FhirSearchInclude): boolean => round === 0 || isRepeated;
    const next = [
      ...fresh.flatMap((view) => referred(charts, view, query.includes.filter(isAsked))),
      ...referring(charts, fresh, query.reverse.filter(isAsked)),
    ];
    fresh = [...new Set(next)].filter((view) => !seen.has(view));
    for (const view of fresh) seen.add(view);
    included.push(...fresh);
    if (included.length > INCLUDED_MAX)
      throw fhirError(400, 'too-costly', 'too much is included: take a smaller _count');
  }
  return included;
}

const parametersFor = ({ source, parameter }: FhirSearchInclude): SearchParameter[] =>
  [...searchParametersFor(source).values()].filter(
    ({ name, kind }) => kind === 'reference' && (parameter === '*' || parameter === name),
  );

function referred(
  charts: ChartViews,
  view: ResourceView,
  includes: readonly FhirSearchInclude[],
): ResourceView[] {
  return includes
    .filter(({ source }) => source === view.resource.resourceType)
    .flatMap((include) =>
      parametersFor(include)
        .flatMap((parameter) => referencedViews(charts, view, parameter))
        .filter(({ resource }) => include.target === undefined || resource.resourceType === include.target),
    );
}

function referring(
  charts: ChartViews,
  to: readonly ResourceView[],
  includes: readonly FhirSearchInclude[],
): ResourceView[] {
  const wanted = new Set(to);
  return includes.flatMap((include) => {
    const parameters = parametersFor(include);
    return [...new Set(to.map(({ patient }) => patient))]
      .flatMap((patient) => charts.get(patient)?.byType.get(include.source) ?? [])
      .filter((view) =>
        parameters.some((parameter) =>
          referencedViews(charts, view, parameter).some((other) => wanted.has(other)),
        ),
      );
  });
}

/** A part of a resource; marked, so that nobody takes it for the whole and writes it back. */
export function subsetResource(
  resource: Resource,
  { summary, elements }: Pick<FhirSearchQuery, 'summary' | 'elements'>,
): Resource {
  if (summary === 'false' && elements.length === 0) return resource;
  const meta = resource['meta'] as JsonObject;
  const tag = { system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationValue', code: 'SUBSETTED' };
  const marked = { ...meta, tag: [...[meta['tag'] ?? []].flat(), tag] };
  const { text: _, ...withoutText } = resource;
  if (elements.length === 0 && summary !== 'text') return { ...withoutText, meta: marked } as Resource;
  const kept = new Set([
    'resourceType',
    'id',
    ...(summary === 'text' ? ['text', 'status', 'code'] : elements),
  ]);
  const entries = Object.entries(resource).filter(([name]) => kept.has(name));
  return { ...Object.fromEntries(entries), resourceType: resource.resourceType, meta: marked };
}
