/**
 * An outline lists the codes and dates in a record, without values or text. A search across patients opens
 * only the records whose outline allows a match, because fetching a patient's keys adds a line to that
 * patient's audit log. Outlines are stored as encrypted rows, since index terms would reveal on disk which
 * patients share a diagnosis.
 */
import { isObject, objectsOf, textOf, type JsonObject } from '#client/clinical';
import type { ChartView } from '../account/chart-cache.ts';
import type { ResourceView, StoredResourceVersion } from '../account/resource-view.ts';
import { dateSpans, parseDateSpan, tokenValues, type TimeSpan } from '../search/element-values.ts';
import { createMatcher, parameterValues, prefixed } from '../search/matchers.ts';
import { searchParametersFor, type SearchParameter } from '../search/parameters.ts';
import type { FhirSearchFilter } from '../search/query-parser.ts';

/** The resources of one type that have the same codes. Both maps are by search parameter. */
export interface OutlineGroup {
  readonly type: string;
  readonly codes: Record<string, unknown[]>;
  /** From the earliest date to the latest. */
  readonly dates: Record<string, TimeSpan>;
}

export type Outline = readonly OutlineGroup[];
type GroupTest = (group: OutlineGroup) => boolean;

/** The upper bound of an open-ended period, beyond the year 9999. JSON cannot represent infinity. */
const TIME_MS_MAX = 9e14;

const isCode = ({ kind, name }: SearchParameter): boolean =>
  kind === 'token' && /(?:^|-)(?:category|class|code|intent|priority|status|type)$/.test(name);

/**
 * Includes earlier versions, which later result pages may use, and contained resources, which a chained
 * search can reach.
 */
export function outlineOf(
  { byKey, erased = [] }: Pick<ChartView, 'byKey' | 'erased'>,
  earlier: Outline = [],
): Outline {
  const groups = new Map(earlier.map((group) => [nameOfGroup(group), group]));
  for (const { resource, timeMs } of [...byKey.values(), ...erased].flatMap(searchedVersions))
    for (const one of [resource, ...objectsOf(resource['contained'])]) {
      const { type, codes, dates } = groupOf(one);
      const key = nameOfGroup({ type, codes });
      const group = groups.get(key) ?? { type, codes, dates: {} };
      groups.set(key, group);
      for (const [name, span] of Object.entries(dates)) widen(group, name, span);
      widen(group, '_lastUpdated', { fromMs: timeMs, toMs: timeMs + 1 });
    }
  return [...groups.values()];
}

/** A patient's correction is served as unconfirmed, whatever it says. Other resources are served with their stored codes. */
export const searchedVersions = ({ kept, corrects, link }: ResourceView): readonly StoredResourceVersion[] =>
  corrects === undefined
    ? kept.versions
    : kept.versions.map((version) => ({ ...version, resource: link(version.resource) }));

export const nameOfGroup = ({ type, codes }: Pick<OutlineGroup, 'type' | 'codes'>): string =>
  JSON.stringify([type, codes]);

/** Cached, because each part of an import rebuilds the outline of the whole record. */
const described = new WeakMap<JsonObject, OutlineGroup>();

export function groupOf(resource: JsonObject): OutlineGroup {
  const known = described.get(resource);
  if (known !== undefined) return known;
  const group: OutlineGroup = { type: textOf(resource['resourceType']) ?? '', codes: {}, dates: {} };
  for (const parameter of searchParametersFor(group.type).values())
    if (parameter.kind === 'date')
      for (const span of parameterValues(resource, parameter).flatMap(dateSpans))
        widen(group, parameter.name, span);
    else if (isCode(parameter))
      group.codes[parameter.name] = parameterValues(resource, parameter).flatMap(withoutText);
  described.set(resource, group);
  return group;
}

const withoutText = (value: unknown): unknown[] =>
  isObject(value)
    ? tokenValues(value).flatMap(({ system, code }) => (code === undefined ? [] : { system, code }))
    : [value];

/**
 * Extends a group's date range to include both ends of the span, because a stored period can end before it
 * starts.
 */
function widen({ dates }: OutlineGroup, name: string, { fromMs, toMs }: TimeSpan): void {
  dates[name] = {
    fromMs: Math.max(-TIME_MS_MAX, Math.min(fromMs, toMs - 1, dates[name]?.fromMs ?? fromMs)),
    toMs: Math.min(TIME_MS_MAX, Math.max(toMs, fromMs + 1, dates[name]?.toMs ?? toMs)),
  };
}

/**
 * Builds a predicate that accepts at least every record with a match; undefined if outlines cannot evaluate
 * these filters.
 */
export function outlineTest(
  type: string,
  filters: readonly FhirSearchFilter[],
): ((outline: Outline) => boolean) | undefined {
  const tests = filters.flatMap((filter) => groupTest(filter) ?? []);
  if (tests.length === 0) return undefined;
  return (outline) => outline.some((group) => group.type === type && tests.every((test) => test(group)));
}

/**
 * Builds a predicate that accepts a record if a resource of these types (or of any type) was written or
 * erased at or after `sinceMs`.
 */
export const historyTest =
  (types: readonly string[] | undefined, sinceMs: number) =>
  (outline: Outline): boolean =>
    outline.some(
      ({ type, dates }) => (types?.includes(type) ?? true) && (dates['_lastUpdated']?.toMs ?? 0) > sinceMs,
    );

function groupTest({ parameter, modifier, chained, values }: FhirSearchFilter): GroupTest | undefined {
  if (chained !== undefined) return undefined;
  if (parameter.kind === 'date' && modifier === undefined)
    return ({ dates: { [parameter.name]: span } }) =>
      span !== undefined && values.some((value) => mayHoldDate(span, value));
  if (!isCode(parameter) || (modifier ?? 'not') !== 'not') return undefined;
  const matchers = values.map((value) => createMatcher(parameter, undefined, value));
  return ({ codes }) =>
    matchers.some((matches) => codes[parameter.name]?.some(matches)) !== (modifier === 'not');
}

function mayHoldDate({ fromMs, toMs }: TimeSpan, value: string): boolean {
  const [prefix, date] = prefixed(value);
  const wanted = parseDateSpan(date);
  if (wanted === undefined) return true;
  const [reaches, hasBegun] = [toMs > wanted.fromMs, fromMs < wanted.toMs];
  const [isLater, isEarlier] = [toMs > wanted.toMs, fromMs < wanted.fromMs];
  return {
    eq: reaches && hasBegun,
    ge: reaches,
    le: hasBegun,
    gt: isLater,
    sa: isLater,
    lt: isEarlier,
    eb: isEarlier,
    ne: true,
    ap: true,
  }[prefix];
}
