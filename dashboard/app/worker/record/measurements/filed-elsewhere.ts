/** Finds the results that their sender filed outside `laboratory`. `placementOf` decides where they are shown. */
import { toHex } from '#crypto';
import {
  findInOtherCategories,
  OTHER_CATEGORIES,
  RESULT_TYPES,
  signKeywords,
  testKeywords,
  type Hit,
  type RecordQuery,
} from '#client/sdk';
import { ANALYTES } from '#client/clinical';
import { chartOf, readableCategories, type ChartAccess } from '../chart-access.ts';
import { findHits } from '../find-and-open.ts';

type Period = Pick<RecordQuery, 'months' | 'sinceMs'>;

async function find(
  chart: ChartAccess,
  wanted: readonly string[],
  query: RecordQuery,
): Promise<readonly Hit[]> {
  const categories = readableCategories(chart, wanted);
  if (categories.length === 0) return [];
  return (await findHits(chart, { ...query, categories, isByPeople: true })).hits;
}

/** The records that may hold a result outside `laboratory`. Plain vital signs are too many to open, and so are a device's. */
export async function findOutsideLaboratory(chart: ChartAccess, period: Period): Promise<readonly Hit[]> {
  const categories = ['vital-signs', 'other'];
  const elsewhere = { ...period, categories: readableCategories(chart, OTHER_CATEGORIES) };
  const [all, { hits: others }] = await Promise.all([
    find(chart, categories, { ...period, anyOf: RESULT_TYPES }),
    findInOtherCategories(chartOf(chart).records, elsewhere, chart.options),
  ]);
  if (all.length === 0) return others;
  const idsOf = async (anyOf: string[]): Promise<Set<string>> =>
    new Set((await find(chart, categories, { ...period, anyOf })).map(({ recordId }) => toHex(recordId)));
  const glucose = new Set(
    ANALYTES.flatMap(({ name, codes }) =>
      name === 'Glucose' ? [name, ...codes.map((code) => `loinc:${code}`)] : [],
    ),
  );
  const [signs, tests, roles] = await Promise.all([
    idsOf(signKeywords()),
    idsOf(testKeywords().filter((keyword) => !glucose.has(keyword))),
    chartOf(chart).records.writerRoles(all, chart.options),
  ]);
  const mayBeResult = ({ recordId, writer, compartment }: Hit): boolean =>
    tests.has(toHex(recordId)) ||
    compartment.category === 'other' ||
    (!signs.has(toHex(recordId)) && roles.get(toHex(writer)) !== 'device');
  return [...all.filter(mayBeResult), ...others];
}
