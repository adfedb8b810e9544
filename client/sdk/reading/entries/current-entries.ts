/** The entries that a share with `includeCurrent` must have, and those that no share may lose by being trimmed. */
import { buildKeyInformation, isCurrentEntry, LIST_CATEGORIES, versionKeyOf } from '#client/clinical';
import { KEY_INFORMATION_QUERY } from '../checkpoint/key-records.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartContext } from './context.ts';
import {
  buildDisplayContext,
  correctionChains,
  currentRecords,
  isReplaced,
  parseRecordResource,
} from '../../records/store/versions.ts';

/** The categories to which `includeCurrent` applies. */
export const LASTING_CATEGORIES = [...LIST_CATEGORIES, 'immunization'];

export interface CurrentEntries {
  /** The records from which the current lists are built, by `entryIdOf`. */
  readonly records: ReadonlyMap<string, OpenedRecord>;
  /** Every record that was opened to find them. */
  readonly opened: readonly OpenedRecord[];
  readonly complete: boolean;
}

/** Opens all lists, not only the shared ones, so that the downloads do not tell the node which are shared. */
export async function readCurrentEntries(
  { records: chart, now }: Pick<ChartContext, 'records' | 'now'>,
  options: CallOptions,
): Promise<CurrentEntries> {
  const nowMs = now();
  const found = await chart.find(
    { ...KEY_INFORMATION_QUERY, categories: LASTING_CATEGORIES, withRefiled: true },
    options,
  );
  const opened = await chart.openAvailable(
    found.hits.filter((hit) => !isReplaced(hit)),
    options,
  );
  const records = currentRecords(opened.records);
  const display = buildDisplayContext(records, undefined, { nowMs, calendar: 'everywhere' });
  const shown = buildKeyInformation(display).flatMap(({ items }) => items.flatMap(({ entries }) => entries));
  const entries = [
    ...shown.map(({ resource }) => resource),
    // The list shows only the last dose of a vaccine, but a colleague needs the whole course.
    ...display.resources.filter(
      (resource) => isCurrentEntry(resource, nowMs) || resource.resourceType === 'Immunization',
    ),
  ];
  const drugs = entries.flatMap((entry) => display.candidatesFor(entry['medicationReference'], entry));
  const needed = new Set<unknown>([...entries, ...drugs]);
  const kept = records.filter((record) => needed.has(parseRecordResource(record)));
  return {
    records: new Map(kept.map((record) => [entryIdOf(record.hit), record])),
    opened: opened.records,
    complete: found.complete && opened.unavailable.length === 0,
  };
}

/**
 * Returns those of `surplus` that are no version of an entry that stays in the share. A colleague who keeps a
 * prescription must keep its stop too.
 * @param opened the records whose imported versions are known
 */
export function withoutVersionsOf(
  staying: readonly Hit[],
  surplus: readonly Hit[],
  opened: readonly OpenedRecord[],
): Hit[] {
  const sourceIds = new Map(
    opened.map((record) => {
      const resource = parseRecordResource(record);
      return [entryIdOf(record.hit), resource && versionKeyOf(resource)];
    }),
  );
  const nameOf = (hit: Hit): string => sourceIds.get(entryIdOf(hit)) ?? entryIdOf(hit);
  const names = new Set(staying.map(nameOf));
  const kept = correctionChains([...staying, ...surplus]).filter((chain) =>
    chain.some((hit) => names.has(nameOf(hit))),
  );
  const ids = new Set(kept.flat().map(entryIdOf));
  return surplus.filter((hit) => !ids.has(entryIdOf(hit)));
}
