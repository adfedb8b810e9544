/**
 * Shows a report from an HL7 message as one entry, with its results, older versions and originals grouped
 * under it.
 */
import { currentRecords, parseRecordResource, type Hit, type OpenedRecord } from '#client/sdk';
import {
  displayResource,
  holdersOf,
  isEnteredInError,
  isReportHolder,
  mostSpecificReason,
  objectsOf,
  rowKeywordOf,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import type { ChartAccess } from './chart-access.ts';
import { loadDisplayContext } from './display-context.ts';
import { allowingGaps, findHits, openHits } from './find-and-open.ts';
import type { RecordFacts } from './resource-view.ts';

/** How many records written around the same time are opened per step, and in total. */
const NEIGHBOURS = { step: 64, max: 1_024 };

/** Each record that has its own row, with the records that are grouped under it. */
export function foldReports(
  records: readonly OpenedRecord[],
  context: RecordContext,
): Map<OpenedRecord, OpenedRecord[]> {
  const byResource = new Map(records.map((record) => [parseRecordResource(record), record]));
  const entries = new Map<OpenedRecord, OpenedRecord[]>();
  const withdrawn = withdrawnUsers(context);
  for (const record of records) {
    const resource = parseRecordResource(record);
    const holder = (withdrawn.get(resource) ?? holdersOf(resource, context))
      .map((one) => byResource.get(one))
      .findLast((one) => one !== undefined);
    const behind = entries.get(holder ?? record) ?? [];
    entries.set(holder ?? record, behind);
    if (holder !== undefined) behind.push(record);
  }
  return entries;
}

/** For each Medication that no valid entry refers to, the withdrawn ones that do. It would look like a drug that she takes. */
function withdrawnUsers(context: RecordContext): Map<Resource | undefined, Resource[]> {
  const users = context.resources.filter((one) => 'medicationReference' in one);
  const byDrug = Map.groupBy(users, (one) => context.resolve(one['medicationReference'], one));
  const isVoid = (one: Resource): boolean => isEnteredInError(one) || context.isSuperseded(one);
  return new Map(
    [...byDrug].filter(([drug, some]) => drug?.resourceType === 'Medication' && some.every(isVoid)),
  );
}

/** Opens the unread columns of imported readings, so that the display context has them. No share includes them. */
export async function openUnreadColumns(chart: ChartAccess, records: readonly OpenedRecord[]): Promise<void> {
  const anyOf = records.flatMap((record) => rowKeywordOf(parseRecordResource(record)) ?? []);
  if (chart.share !== undefined || anyOf.length === 0) return;
  const { hits } = await findHits(chart, { categories: ['other'], anyOf, isByPeople: true });
  await openHits(chart, hits);
}

/** A report's row must say if any of its results was not checked for urgent values. */
export function withUnchecked<T extends Pick<RecordFacts, 'read'>>(
  row: T,
  behind: readonly OpenedRecord[],
  context: RecordContext,
): T {
  const unchecked = mostSpecificReason(
    currentRecords(behind).flatMap(
      (record) => displayResource(parseRecordResource(record), context).unchecked ?? [],
    ),
  );
  return row.read?.struck === null && unchecked ? { ...row, read: { ...row.read, unchecked } } : row;
}

/**
 * Opens the records grouped under a report. References are not indexed, so it searches the records written
 * closest in time.
 */
export async function openReportParts(access: ChartAccess, report: OpenedRecord): Promise<OpenedRecord[]> {
  const resource = parseRecordResource(report);
  if (!isReportHolder(resource)) return [];
  const chart = allowingGaps(access);
  const { compartment, height } = report.hit;
  const categories = [compartment.category, ...(resource?.['result'] === undefined ? [] : ['vital-signs'])];
  const distance = (hit: Hit): number => Math.abs(hit.height - height);
  const { hits } = await findHits(chart, { categories: [...new Set(categories)], isByPeople: true });
  const nearest = hits.toSorted((a, b) => distance(a) - distance(b)).slice(0, NEIGHBOURS.max);
  const opened: OpenedRecord[] = [];
  for (;;) {
    opened.push(...(await openHits(chart, nearest.splice(0, NEIGHBOURS.step))));
    const context = await loadDisplayContext(chart, [report, ...opened]);
    const isWhole = objectsOf(resource?.['result']).every(
      (one) => context.resolve(one, resource) !== undefined,
    );
    if (!isWhole && nearest.length > 0) continue;
    const isBehind = (record: OpenedRecord): boolean =>
      holdersOf(parseRecordResource(record), context).some((one) => one === resource);
    return opened
      .filter(isBehind)
      .toSorted((a, b) => b.hit.height - a.hit.height || a.hit.sequence - b.hit.sequence);
  }
}
