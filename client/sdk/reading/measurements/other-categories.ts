/** Finds the measurements that their sender filed outside the usual categories. `placementOf` decides where they are shown. */
import { ANALYTES, anyValueKeywords, MEASURED } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { idOf } from '../checkpoint/key-sources.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import type { FoundRecords, RecordQuery } from '../entries/source.ts';

/** The categories that an Observation can name, apart from those of measurements. @internal */
export const OTHER_CATEGORIES: readonly string[] = ['survey', 'procedure', 'imaging', 'social-history'];

/** The same for every patient, so that a search tells a node nothing about her tests. @internal */
export const testKeywords = (): string[] =>
  ANALYTES.flatMap(({ codes, name }) => [
    ...codes.map((code) => `loinc:${code}`),
    ...(/^\w{2,}$/.test(name) ? [name] : []),
  ]);

/** @internal */
export const signKeywords = (): string[] => MEASURED.flatMap(anyValueKeywords);

/** @internal */
export const RESULT_TYPES: readonly string[] = ['type:observation', 'type:diagnosticreport'];

/**
 * The common tests and the vital signs among surveys, procedures, images and habits.
 * @param scope names its `categories` only for a delegate, who may have just some of them
 * @internal
 */
export async function findInOtherCategories(
  chart: ChartRecords,
  { categories = OTHER_CATEGORIES, ...period }: Pick<RecordQuery, 'categories' | 'months' | 'sinceMs'>,
  options: CallOptions,
): Promise<Pick<FoundRecords, 'hits' | 'complete'>> {
  if (categories.length === 0) return { hits: [], complete: true };
  const find = (anyOf: readonly string[]): Promise<FoundRecords> =>
    chart.find({ ...period, categories, anyOf, isByPeople: true }, options);
  const results = await find(RESULT_TYPES);
  if (results.hits.length === 0) return results;
  const ids = new Set(results.hits.map(idOf));
  const { hits, complete } = await find([...testKeywords(), ...signKeywords()]);
  return { hits: hits.filter((hit) => ids.has(idOf(hit))), complete: complete && results.complete };
}
