/** Finds the measurements that their sender filed outside the usual categories. `placementOf` decides where they are shown. */
import { toHex } from '#crypto';
import type { Hit, RecordQuery } from '#client/sdk';
import { ANALYTES, anyValueKeywords, MEASURED } from '#client/clinical';
import { chartOf, type ChartAccess } from '../chart-access.ts';
import { findHits } from '../find-and-open.ts';

/** The categories that an Observation can name, apart from those of measurements. */
export const OTHER_CATEGORIES = ['survey', 'procedure', 'imaging', 'social-history'];

/** The same for every patient, so that a search tells a node nothing about her tests. */
const testKeywords = (): string[] =>
  ANALYTES.flatMap(({ codes, name }) => [
    ...codes.map((code) => `loinc:${code}`),
    ...(/^\w{2,}$/.test(name) ? [name] : []),
  ]);
const signKeywords = (): string[] => MEASURED.flatMap(anyValueKeywords);

export const readableCategories = ({ share }: ChartAccess, categories: readonly string[]): string[] =>
  categories.filter((one) => share?.coverage.compartments.some(({ category }) => category === one) ?? true);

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

const RESULT_TYPES = { anyOf: ['type:observation', 'type:diagnosticreport'] };

/** The common tests and the vital signs among surveys, procedures, images and habits. */
export async function findInOtherCategories(chart: ChartAccess, period: Period): Promise<readonly Hit[]> {
  const any = await find(chart, OTHER_CATEGORIES, { ...period, ...RESULT_TYPES });
  if (any.length === 0) return any;
  return await find(chart, OTHER_CATEGORIES, { ...period, anyOf: [...testKeywords(), ...signKeywords()] });
}

/** The records that may hold a result outside `laboratory`. Plain vital signs are too many to open, and so are a device's. */
export async function findOutsideLaboratory(chart: ChartAccess, period: Period): Promise<readonly Hit[]> {
  const categories = ['vital-signs', 'other'];
  const [all, others] = await Promise.all([
    find(chart, categories, { ...period, ...RESULT_TYPES }),
    findInOtherCategories(chart, period),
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
