/**
 * Computes the months of a new share, and which of the allergy, medication and problem lists those months
 * cover completely.
 */
import { toHex } from '#crypto';
import {
  buildKeyInformation,
  categoryOf,
  isCurrentListEntry,
  LIST_CATEGORIES,
  monthAt,
  PERIOD_ALL,
} from '#client/clinical';
import { KEY_INFORMATION_QUERY } from '../checkpoint/key-records.ts';
import { hasSeveralMonths } from '../records/filing.ts';
import type { OpenedRecord } from '../records/open-record.ts';
import { monthsUntil } from '../sharing/grant-issuer.ts';
import { scopeOf } from '../sharing/scope.ts';
import type { GrantInit } from '../sharing/sharing.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { ChartContext } from './context.ts';
import type { ShareInit } from './share.ts';
import { buildDisplayContext, currentRecords, isReplaced, parseRecordResource } from './versions.ts';

/** The categories to which `includeCurrent` applies. */
const LASTING_CATEGORIES = [...LIST_CATEGORIES, 'immunization'];

interface PlannedScope extends Pick<GrantInit, 'months' | 'further'> {
  readonly completeLists: readonly string[];
  readonly incompleteLists: readonly string[];
  /** The categories that have records outside the scope. */
  readonly reduced: readonly string[];
}

/** The fields of `ShareInit` that decide which existing records a share covers. */
export type ShareScope = Pick<ShareInit, 'categories' | 'months' | 'includeEarlier' | 'includeCurrent'>;

/** The result of `chart.previewShare`. */
export interface SharePreview {
  /** The chosen categories that have records, but none in the share's months. */
  readonly emptyCategories: readonly string[];
  /** The categories among `allergy`, `medication` and `condition` that may lack a current entry. */
  readonly incompleteLists: readonly string[];
}

/** See `Chart.previewShare`. */
export async function previewScope(
  context: ChartContext,
  scope: ShareScope,
  options: CallOptions,
): Promise<SharePreview> {
  const plan = await planScope(context, { ...scope, expiresAtMs: context.now() }, options);
  const { months, further = [], reduced, incompleteLists } = plan;
  const doubtful = reduced.filter((name) => !further.some(({ categories }) => categories.includes(name)));
  if (doubtful.length === 0) return { emptyCategories: [], incompleteLists };
  const { hits } = await context.records.source.search({ categories: doubtful, months }, options);
  const filled = new Set(hits.map(({ compartment }) => compartment.category));
  return { emptyCategories: doubtful.filter((name) => !filled.has(name)), incompleteLists };
}

export async function planScope(
  context: ChartContext,
  init: ShareScope & Pick<ShareInit, 'includeNew' | 'expiresAtMs'>,
  options: CallOptions,
): Promise<PlannedScope> {
  const { source } = context.records;
  const { categories, includeEarlier = false, includeCurrent = false } = init;
  const nowMs = context.now();
  const ahead = init.includeNew === true ? monthsUntil(nowMs, init.expiresAtMs) : [];
  const months = [...new Set([...(init.months ?? defaultMonths(nowMs)), ...ahead])];
  const isEverything = init.months === undefined;
  const [first = ''] = months.filter((month) => month !== PERIOD_ALL).toSorted();
  const isAdded = (month: string): boolean => isEverything || (includeEarlier && month < first);

  const query = { categories, isByPeople: !isEverything && !includeEarlier };
  const all = await source.search(query, options);
  const outside = all.hits.filter(({ compartment }) => !months.includes(compartment.period));
  const { added = [], left = [] } = Object.groupBy(outside, ({ compartment }) =>
    isAdded(compartment.period) ? 'added' : 'left',
  );

  const candidates = left.filter(({ compartment }) => LASTING_CATEGORIES.includes(compartment.category));
  const current = candidates.length === 0 ? undefined : await readCurrentEntries(context, options);
  const entries = candidates.flatMap((hit) => {
    const record = current?.records.get(toHex(hit.recordId));
    return record === undefined ? [] : [{ hit, record }];
  });
  // A hit names only one of its record's months. Searching the shared months is slow in a long chart, so do
  // it only if needed.
  const mayBeInside = entries.some(({ record }) => hasSeveralMonths(record));
  const inside = mayBeInside ? (await source.search({ ...query, months }, options)).hits : [];
  const covered = new Set(inside.map(({ recordId }) => toHex(recordId)));
  const missing = new Set<string>();
  for (const { hit, record } of entries) {
    if (covered.has(toHex(hit.recordId))) continue;
    if (includeCurrent) added.push(hit);
    else missing.add(hit.compartment.category).add(categoryOf(parseRecordResource(record)));
  }

  const isCertain = all.complete && current?.complete !== false && months.includes(monthAt(nowMs));
  const { completeLists = [], incompleteLists = [] } = Object.groupBy(
    LIST_CATEGORIES.filter((name) => categories.includes(name)),
    (name) => (isCertain && !missing.has(name) ? 'completeLists' : 'incompleteLists'),
  );
  const further = scopeOf(added.map(({ compartment }) => compartment));
  const reduced = [...new Set(left.map(({ compartment }) => compartment.category))];
  return { months, further, completeLists, incompleteLists, reduced };
}

/**
 * The months in which a new record may be filed, even if they are still empty. The previous month is included
 * because a result is filed under its sample's date and can arrive later.
 */
const defaultMonths = (nowMs: number): string[] => [
  monthAt(new Date(nowMs).setUTCDate(0)),
  ...monthsUntil(nowMs, nowMs),
  PERIOD_ALL,
];

/**
 * Reads the records from which the current lists are built, by hex id. It opens all lists, not only the
 * shared ones, so that the downloads do not tell the node which are shared.
 */
async function readCurrentEntries(
  { records: chart, now }: ChartContext,
  options: CallOptions,
): Promise<{ records: Map<string, OpenedRecord>; complete: boolean }> {
  const nowMs = now();
  const found = await chart.find({ ...KEY_INFORMATION_QUERY, categories: LASTING_CATEGORIES }, options);
  const opened = await chart.openAvailable(
    found.hits.filter((hit) => !isReplaced(hit)),
    options,
  );
  const records = currentRecords(opened.records);
  const display = buildDisplayContext(records, undefined, { nowMs });
  const shown = buildKeyInformation(display).flatMap(({ items }) => items.flatMap(({ entries }) => entries));
  const entries = [
    ...shown.map(({ resource }) => resource),
    ...display.resources.filter((resource) => isCurrentListEntry(resource, nowMs)),
  ];
  const drugs = entries.flatMap((entry) => display.candidatesFor(entry['medicationReference'], entry));
  const needed = new Set<unknown>([...entries, ...drugs]);
  const kept = records.filter((record) => needed.has(parseRecordResource(record)));
  return {
    records: new Map(kept.map((record) => [toHex(record.hit.recordId), record])),
    complete: found.complete && opened.unavailable.length === 0,
  };
}
