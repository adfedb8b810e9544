/** The entries that a share with `includeCurrent` must have, and those that no share may lose by being trimmed. */
import {
  buildKeyInformation,
  findEnded,
  isCurrentEntry,
  isListEntry,
  LIST_CATEGORIES,
  versionKeyOf,
  type RecordContext,
  type Resource,
} from '#client/clinical';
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
import { openingGaps } from './gaps.ts';

/** The categories whose entries still apply after their month, and to which `includeCurrent` therefore applies. */
export const LASTING_CATEGORIES = [...LIST_CATEGORIES, 'immunization'];

export interface CurrentEntries {
  /** The records from which the current lists are built, by `entryIdOf`. */
  readonly records: ReadonlyMap<string, OpenedRecord>;
  /** Every record that was opened to find them. */
  readonly opened: readonly OpenedRecord[];
  readonly complete: boolean;
}

/**
 * Opens all lists, not only the shared ones, so that the downloads do not tell the node which are shared.
 * @param isStudy leaves out what has ended. A doctor needs the reason for an old stop, but a study does not.
 */
export async function readCurrentEntries(
  { records: chart, now }: Pick<ChartContext, 'records' | 'now'>,
  options: CallOptions,
  isStudy = false,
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
  const shown = buildKeyInformation(display)
    .filter(({ section }) => !isStudy || section !== 'drugs-ended')
    .flatMap(({ items }) => items.flatMap(({ entries }) => entries.map(({ resource }) => resource)));
  const listed = [
    ...shown,
    // The list shows only the last dose of a vaccine, but a colleague needs the whole course.
    ...display.resources.filter(
      (resource) => isCurrentEntry(resource, nowMs) || resource.resourceType === 'Immunization',
    ),
  ];
  const entries = isStudy ? withoutEnded(listed, new Set(shown), display) : listed;
  const drugs = entries.flatMap((entry) => display.candidatesFor(entry['medicationReference'], entry));
  const needed = new Set<unknown>([...entries, ...drugs]);
  const kept = records.filter((record) => needed.has(parseRecordResource(record)));
  return {
    records: new Map(kept.map((record) => [entryIdOf(record.hit), record])),
    opened: opened.records,
    complete: found.complete && openingGaps(opened).length === 0,
  };
}

/** A prescription and its stop leave together, and stay together if the lists still show the medicine. */
function withoutEnded(
  entries: readonly Resource[],
  shown: ReadonlySet<Resource>,
  context: RecordContext,
): Resource[] {
  const isClosed = (one: Resource): boolean => isListEntry(one) && !isCurrentEntry(one, context.nowMs);
  const leaving = new Set(
    context.resources.filter(isClosed).flatMap((closed) => {
      const ended = findEnded(closed, context);
      return ended.some((one) => shown.has(one) && !isClosed(one)) ? [] : [closed, ...ended];
    }),
  );
  return entries.filter((one) => !leaving.has(one));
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
