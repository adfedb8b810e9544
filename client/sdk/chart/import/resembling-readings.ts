/**
 * Finds the stored readings that a table's new ones may be other readings of: in another zone, order of day and month,
 * unit, decimal mark or specimen. It needs no journal, so it holds for an edited or renamed file. A likeness only stops the
 * import until somebody has decided.
 */
import { toHex } from '#crypto';
import { at, objectsOf, rowKeywordOf, textOf, type Resource } from '#client/clinical';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { UploadRecord } from '../../records/store/seal-and-upload.ts';
import { isReplaced, oldestFirst, parseRecordResource } from '../../records/store/versions.ts';

/** How many of the oldest and of the newest stored readings of those months are compared. */
const SAMPLE_RECORDS = 64;
const MONTHS_MAX = 48;
/** A single likeness is as likely to be chance. */
const PAIRS_MIN = 2;

interface Reading {
  readonly test: string;
  readonly time: string;
  readonly value: string;
  readonly unit: string;
}

/**
 * @param fresh the first records that the file would add
 * @param findRepeated finds the hex ids among these that the file also gives just as they are stored
 * @returns the hex ids of the resembling readings, if they are most of those that could be
 */
export async function findResembling(
  chart: ChartRecords,
  fresh: readonly UploadRecord[],
  findRepeated: (ids: readonly string[]) => Promise<ReadonlySet<string>>,
  given: CallOptions,
): Promise<string[]> {
  const options = unlogged(given);
  const readings = fresh.flatMap((record) => readingOf(tryParseResource(record)) ?? []);
  if (readings.length < PAIRS_MIN) return [];
  const months = [...new Set(readings.flatMap(({ time }) => monthsOf(time)))].slice(0, MONTHS_MAX);
  const categories = [...new Set(['laboratory', 'vital-signs', ...fresh.map(({ category }) => category)])];
  const query = { categories, months, keywords: ['type:Observation'], isByPeople: true };
  const hits = (await chart.find(query, options)).hits
    .filter((hit) => !isReplaced(hit))
    .toSorted(oldestFirst);
  if (hits.length < PAIRS_MIN) return [];
  const sample = hits.filter((_, i) => i < SAMPLE_RECORDS || i >= hits.length - SAMPLE_RECORDS);
  const stored = (await chart.openAvailable(sample, options)).records.flatMap((record) => {
    const reading = readingOf(parseRecordResource(record));
    return reading
      ? { id: toHex(record.hit.recordId), isAlike: readings.some((one) => resembles(one, reading)) }
      : [];
  });
  if (stored.filter(({ isAlike }) => isAlike).length < PAIRS_MIN) return [];
  const repeated = await findRepeated(stored.map(({ id }) => id));
  const others = stored.filter(({ id }) => !repeated.has(id));
  const alike = others.flatMap(({ id, isAlike }) => (isAlike ? id : []));
  return alike.length >= Math.max(PAIRS_MIN, Math.min(readings.length, others.length) / 2) ? alike : [];
}

function readingOf(resource: Resource | undefined): Reading | undefined {
  if (resource?.resourceType !== 'Observation' || rowKeywordOf(resource) === undefined) return undefined;
  const quantities = [resource, ...objectsOf(resource['component'])].flatMap((one) =>
    objectsOf(one['valueQuantity']),
  );
  const time = textOf(resource['effectiveDateTime']);
  if (time === undefined || quantities.length === 0) return undefined;
  return {
    test: JSON.stringify([resource['code'], resource['specimen']]),
    time,
    // A stored decimal with trailing zeros is read as a text.
    value: quantities.map(({ value }) => Number(value)).join('/'),
    unit: textOf(at(quantities[0], 'unit')) ?? '',
  };
}

const withDayAsMonth = (time: string): string => time.replace(/^(\d{4})-(\d\d)-(\d\d)/, '$1-$3-$2');

const monthsOf = (time: string): string[] =>
  [time, withDayAsMonth(time)]
    .map((one) => one.slice(0, 7))
    .filter((month) => /-(?:0[1-9]|1[0-2])$/.test(month));

const digitsOf = (value: string): string => value.replaceAll('.', '').replaceAll(/^0+|0+$/g, '');

function resembles(a: Reading, b: Reading): boolean {
  if (a.test !== b.test) return a.time === b.time && a.value === b.value && a.unit === b.unit;
  if (a.time !== b.time)
    return (
      a.value === b.value &&
      [a.time, withDayAsMonth(a.time)].some((time) => time.slice(0, 16) === b.time.slice(0, 16))
    );
  if (a.value === b.value) return a.unit !== b.unit;
  // Any other value may be a second sample or a correction, which must not wait.
  return digitsOf(a.value) === digitsOf(b.value);
}
