/**
 * Finds the stored readings that a table's new ones may be other readings of. It needs no journal, so it holds for an
 * edited or renamed file. A likeness only stops the import until somebody has decided.
 */
import { toHex } from '#crypto';
import { ownTraces, possibleTraces, rowReadingOf } from '#client/clinical';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { isReplaced, oldestFirst, parseRecordResource } from '../../records/store/versions.ts';
import type { FreshRow } from './decided-rows.ts';

/** How many of the oldest and of the newest stored readings of those months are compared. */
const SAMPLE_RECORDS = 64;
const MONTHS_MAX = 48;
/** A single weak likeness is as likely to be chance. */
const WEAK_PAIRS_MIN = 2;

/**
 * @param fresh the first readings that the file would add
 * @param repeated.soFar the hex ids of the records that the file has so far given just as they are stored
 * @param repeated.find finds such records in the whole file
 * @returns the hex ids of the resembling readings, if they are enough to stop the import
 */
export async function findResembling(
  chart: ChartRecords,
  fresh: readonly FreshRow[],
  repeated: { soFar: ReadonlySet<string>; find(ids: readonly string[]): Promise<ReadonlySet<string>> },
  given: CallOptions,
): Promise<string[]> {
  if (fresh.length === 0) return [];
  const options = unlogged(given);
  const traces = fresh.flatMap(({ reading, cells }) => possibleTraces(reading, cells.values));
  const months = [...new Set(traces.map(({ month }) => month))].slice(0, MONTHS_MAX);
  const categories = [...new Set(traces.map(({ category }) => category))];
  const query = { categories, months, keywords: ['type:Observation'], isByPeople: true };
  const hits = (await chart.find(query, options)).hits
    .filter((hit) => !isReplaced(hit) && !repeated.soFar.has(toHex(hit.recordId)))
    .toSorted(oldestFirst);
  const sample = hits.filter((_, i) => i < SAMPLE_RECORDS || i >= hits.length - SAMPLE_RECORDS);
  const byText = Map.groupBy(traces, ({ text }) => text);
  const statements = new Set(fresh.map(({ reading }) => reading.statement));
  const stored = (await chart.openAvailable(sample, options)).records.flatMap((record) => {
    const reading = rowReadingOf(parseRecordResource(record));
    if (reading === undefined) return [];
    // A result that is only sent again, perhaps with a new status, must not wait.
    const own = statements.has(reading.statement) ? [] : ownTraces(reading);
    return { id: toHex(record.hit.recordId), shared: own.flatMap(({ text }) => byText.get(text) ?? []) };
  });
  if (stored.every(({ shared }) => shared.length === 0)) return [];
  const same = await repeated.find(stored.map(({ id }) => id));
  const others = stored.filter(({ id }) => !same.has(id));
  const alike = others.filter(({ shared }) => shared.length > 0);
  const isEnough =
    alike.some(({ shared }) => shared.some(({ isWeak }) => !isWeak)) ||
    alike.length >= Math.max(WEAK_PAIRS_MIN, Math.min(fresh.length, others.length) / 2);
  return isEnough ? alike.map(({ id }) => id) : [];
}
