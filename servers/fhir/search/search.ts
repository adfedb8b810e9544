import {
  elementsOf,
  isObject,
  isShared,
  objectsOf,
  textOf,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import { chartAsOf, latestUpdateMs, type ChartViews } from '../account/chart-cache.ts';
import { withoutCopies, type ResourceView } from '../account/resource-view.ts';
import type { AccessScopes } from '../auth/access.ts';
import { fhirError } from '../fhir-error.ts';
import { splitVersion } from '../format/exact-json.ts';
import { SUBSETTED } from '../write/meta-tags.ts';
import { dateSpans, memberNames, numberSpan, stringValues, tokenValues } from './element-values.ts';
import { createMatcher, foldText, matchesAnyValue, parameterValues, referencedType } from './matchers.ts';
import { searchParametersFor, type SearchParameter } from './parameters.ts';
import type { FhirSearchFilter, FhirSearchInclude, FhirSearchQuery } from './query-parser.ts';

/** Maximum number of included resources in one response. */
const INCLUDED_MAX = 5_000;
const ROUNDS_MAX = 32;

/** One page of a list. */
export interface Page {
  /** The whole list as of `untilMs`. */
  readonly all: readonly ResourceView[];
  readonly matches: readonly ResourceView[];
  readonly untilMs: number;
}

export interface SearchMatches extends Page {
  readonly included: readonly ResourceView[];
}

interface SearchContext {
  readonly charts: ChartViews;
  /** The caller's access. A chain through a type that the caller may not search is rejected. */
  readonly access: AccessScopes;
}

/** A stored resource, a contained one, or one that is about to be written. */
type Candidate = Pick<ResourceView, 'key' | 'resource' | 'patient'>;
type ResourcePredicate = (candidate: Candidate) => boolean;

/**
 * Searches these records according to http://hl7.org/fhir/R4/search.html.
 *
 * @param others the same query for further types
 * @throws FhirError
 */
export function searchCharts(
  { charts, access }: SearchContext,
  query: FhirSearchQuery,
  others: readonly FhirSearchQuery[] = [],
): SearchMatches {
  const queries = [query, ...others];
  const order = orderOf(new Map(queries.map(({ type, sort }) => [type, sort])));
  const page = stablePage(charts, query, (past) =>
    queries.flatMap((one) => findMatches({ charts: past, access }, one)).toSorted(order),
  );
  return { ...page, included: includedBy(charts, page.matches, query) };
}

/**
 * Takes a page from the list as it was for the first page, and returns the current version of each resource
 * on it.
 */
export function stablePage(
  charts: ChartViews,
  query: FhirSearchQuery,
  list: (charts: ChartViews) => ResourceView[],
): Page {
  const untilMs = query.untilMs ?? latestUpdateMs(charts);
  const all = list(new Map([...charts].map(([patient, chart]) => [patient, chartAsOf(chart, untilMs)])));
  const matches = pageOf(all, query)
    .flatMap(({ patient, key }) => charts.get(patient)?.byKey.get(key) ?? [])
    .filter(({ isDeleted }) => !isDeleted);
  return { all, matches, untilMs };
}

/** @throws FhirError 410 if the list of the first page cannot be rebuilt, as after an erasure */
export function pageOf(
  all: readonly ResourceView[],
  { offset, count, summary, length = all.length }: FhirSearchQuery,
): ResourceView[] {
  if (length !== all.length)
    throw fhirError(410, 'conflict', 'the list has changed since its first page: start again');
  return summary === 'count' ? [] : all.slice(offset, offset + count);
}

export function findMatches(context: SearchContext, query: FhirSearchQuery): ResourceView[] {
  const isById = query.filters.some(({ parameter, modifier }) => parameter.name === '_id' && !modifier);
  const candidates = [...context.charts.values()].flatMap(({ byType, repeated }) => [
    ...(byType.get(query.type) ?? []),
    ...(isById ? repeated : []),
  ]);
  return withoutCopies(candidates.filter(queryPredicate(context, query)));
}

export function queryPredicate(
  context: SearchContext,
  { type, filters, patients }: FhirSearchQuery,
): ResourcePredicate {
  const tests = filters.map((filter) => filterPredicate(context, filter));
  return (candidate) =>
    candidate.resource.resourceType === type &&
    (patients?.includes(candidate.patient) ?? true) &&
    tests.every((test) => test(candidate));
}

const referencesAt = ({ resource }: Candidate, parameter: SearchParameter): string[] =>
  parameterValues(resource, parameter).flatMap(
    (value) => (isObject(value) ? textOf(value['reference']) : undefined) ?? [],
  );

/** The targets of a resource's reference parameter: resources in the same record, and other patients. */
const referencedViews = (charts: ChartViews, from: Candidate, parameter: SearchParameter): ResourceView[] =>
  referencesAt(from, parameter)
    .map((reference) => splitVersion(reference)[0])
    .flatMap(
      (key) =>
        charts.get(from.patient)?.byKey.get(key) ??
        charts.get(key.replace('Patient/', ''))?.byKey.get(key) ??
        [],
    )
    .filter(({ isDeleted }) => !isDeleted);

const containedAt = (from: Candidate, parameter: SearchParameter): Candidate[] =>
  objectsOf(from.resource['contained'])
    .map((resource) => ({
      key: `#${textOf(resource['id'])}`,
      // A contained resource can refer to its siblings.
      resource: { ...(resource as Resource), contained: from.resource['contained'] },
      patient: from.patient,
    }))
    .filter(({ key }) => referencesAt(from, parameter).includes(key));

export function filterPredicate(context: SearchContext, filter: FhirSearchFilter): ResourcePredicate {
  const { parameter, modifier, target, chained, values } = filter;
  if (modifier === 'missing') {
    const isWanted = values[0] === 'true';
    return ({ resource }) => matchesAnyValue(resource, parameter, () => true) !== isWanted;
  }
  if (chained !== undefined) {
    const types = [...chained.keys()];
    if (!types.some((type) => context.access.allows(type, 's'))) context.access.require(types[0] ?? '*', 's');
    return (filter.from === undefined ? chainPredicate : reverseChainPredicate)(context, parameter, chained);
  }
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

type Chain = NonNullable<FhirSearchFilter['chained']>;

function chainPredicate(context: SearchContext, parameter: SearchParameter, chain: Chain): ResourcePredicate {
  const tests = new Map<FhirSearchFilter, ResourcePredicate>();
  const passes: ResourcePredicate = (candidate) => {
    const filter = chain.get(candidate.resource.resourceType);
    if (filter === undefined) return false;
    const test = tests.get(filter) ?? filterPredicate(context, filter);
    tests.set(filter, test);
    return test(candidate);
  };
  return (from) => {
    for (const type of parameterValues(from.resource, parameter).map(referencedType))
      if (type !== undefined && chain.has(type)) context.access.require(type, 's');
    return [...referencedViews(context.charts, from, parameter), ...containedAt(from, parameter)].some(
      passes,
    );
  };
}

/** Tests whether any resource that refers to a given one matches. */
function reverseChainPredicate(
  context: SearchContext,
  parameter: SearchParameter,
  chain: Chain,
): ResourcePredicate {
  const { charts } = context;
  const nameOf = ({ patient, key }: Candidate): string => `${patient} ${key}`;
  const sources = [...chain].flatMap(([type, filter]) =>
    [...charts.values()]
      .flatMap(({ byType }) => byType.get(type) ?? [])
      .filter(filterPredicate(context, filter)),
  );
  const found = new Set(sources.flatMap((view) => referencedViews(charts, view, parameter)).map(nameOf));
  return (candidate) => found.has(nameOf(candidate));
}

/** Sorts newest first unless another order is requested. The order is deterministic for a given record. */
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
      // Resources without a value come last in either direction.
      if (keyA === '' || keyB === '') return keyA === '' ? 1 : -1;
      return keyA < keyB === isDescending ? 1 : -1;
    }
    return b.createdMs - a.createdMs || (a.key < b.key ? -1 : 1);
  };
}

/** If there are several values, the one that sorts first in the requested direction is used. */
function sortKey(resource: JsonObject, parameter: SearchParameter, isDescending: boolean): number | string {
  const keys = parameterValues(resource, parameter).flatMap((value): (number | string)[] => {
    switch (parameter.kind) {
      case 'date':
        return dateSpans(value).flatMap(({ fromMs, toMs }) => [fromMs, toMs - 1].filter(Number.isFinite));
      case 'number':
      case 'quantity': {
        const span = numberSpan(value);
        return span === undefined ? [] : [span.low, span.high].filter(Number.isFinite);
      }
      case 'token':
        return tokenValues(value).flatMap(({ code }) => code?.toLowerCase() ?? []);
      case 'reference':
        return stringValues(isObject(value) ? value['reference'] : value);
      case 'composite':
      case 'string':
      case 'uri': {
        const parts =
          isObject(value) && 'family' in value ? [value['family'], value['given']].flat() : [value];
        return [foldText(parts.flatMap(stringValues).join(' '))];
      }
    }
  });
  return keys.toSorted((a, b) => (a < b ? -1 : 1)).at(isDescending ? -1 : 0) ?? '';
}

export function includedBy(
  charts: ChartViews,
  matches: readonly ResourceView[],
  query: FhirSearchQuery,
): ResourceView[] {
  const seen = new Set(matches);
  const included: ResourceView[] = [];
  let fresh = matches;
  for (let round = 0; fresh.length > 0; round += 1) {
    if (round > ROUNDS_MAX)
      throw fhirError(400, 'too-costly', `:iterate follows at most ${ROUNDS_MAX} links`);
    const isAsked = ({ isRepeated }: FhirSearchInclude): boolean => round === 0 || isRepeated;
    const next = [
      ...fresh.flatMap((view) => referred(charts, view, query.includes.filter(isAsked))),
      ...referring(charts, fresh, query.reverse.filter(isAsked)),
    ];
    fresh = [...new Set(next)].filter((view) => !seen.has(view));
    for (const view of fresh) seen.add(view);
    included.push(...fresh);
    if (included.length > INCLUDED_MAX)
      throw fhirError(
        400,
        'too-costly',
        'too many resources are included: use a smaller _count, or search for them separately',
      );
  }
  const matched = new Set(matches.map(({ key }) => key));
  return withoutCopies(included).filter(({ key }) => !matched.has(key));
}

/** Whether the caller may search every type that `_include` and `_revinclude` ask for on this page. */
export function coversIncludes(
  access: AccessScopes,
  { includes, reverse }: FhirSearchQuery,
  { matches, included }: Pick<SearchMatches, 'matches' | 'included'>,
): boolean {
  if (access.allows('*', 's')) return true;
  const targets = includes.flatMap((include) =>
    (include.isRepeated ? [...matches, ...included] : matches)
      .filter(({ resource }) => resource.resourceType === include.source)
      .flatMap((view) => parametersFor(include).flatMap((parameter) => referencesAt(view, parameter)))
      .flatMap((reference) => referencedType({ reference }) ?? [])
      .filter((type) => type === (include.target ?? type)),
  );
  return [...targets, ...reverse.map(({ source }) => source)].every((type) => access.allows(type, 's'));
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
  // Copies of a shared resource in different records count as the same match.
  const nameOf = ({ resource, patient, key }: ResourceView): string =>
    isShared(resource) ? key : `${patient} ${key}`;
  return includes.flatMap((include) => {
    const wanted = new Set(
      to
        .filter(({ key }) => include.target === undefined || key.startsWith(`${include.target}/`))
        .map(nameOf),
    );
    const parameters = parametersFor(include);
    return [...charts.values()]
      .flatMap(({ byType }) => byType.get(include.source) ?? [])
      .filter((view) =>
        parameters.some((parameter) =>
          referencedViews(charts, view, parameter).some((other) => wanted.has(nameOf(other))),
        ),
      );
  });
}

/**
 * Modifier elements, which a subset of a resource must keep because they change the meaning of the others.
 */
const MODIFIERS = [
  'implicitRules',
  'modifierExtension',
  'status',
  'clinicalStatus',
  'verificationStatus',
  'doNotPerform',
  'active',
  'deceasedBoolean',
  'deceasedDateTime',
  'link',
  'isSubpotent',
];

/** A subset of a resource, tagged so that nobody mistakes it for the whole and writes it back. */
export function subsetResource(
  resource: Resource,
  { summary, elements }: Pick<FhirSearchQuery, 'summary' | 'elements'>,
): Resource {
  if (summary === 'false' && elements.length === 0) return resource;
  const meta = resource['meta'] as JsonObject;
  const marked = { ...meta, tag: [...[meta['tag'] ?? []].flat(), SUBSETTED] };
  const { text: _, ...withoutText } = resource;
  if (elements.length === 0 && summary !== 'text') return { ...withoutText, meta: marked } as Resource;
  const type = resource.resourceType;
  const mandatory = [...(elementsOf(type) ?? [])].flatMap(([name, { isRequired }]) =>
    isRequired ? name : [],
  );
  const asked =
    summary === 'text'
      ? ['text']
      : elements.map((name) => name.replace(`${type}.`, '').replace(/[.[].*/, ''));
  const kept = new Set([
    'resourceType',
    'id',
    ...MODIFIERS,
    ...[...mandatory, ...asked].flatMap((name) => memberNames(type, name)),
  ]);
  const entries = Object.entries(resource).filter(([name]) => kept.has(name.replace(/^_/, '')));
  return { ...Object.fromEntries(entries), resourceType: resource.resourceType, meta: marked };
}
