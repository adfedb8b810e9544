/**
 * The order in which a long chart is opened without a checkpoint: allergies, then medicines, then the rest.
 *
 * Audit lines name the opened records, so every institution sees this order. Each step is therefore filled up with
 * records of the next, and sorted by id. LEAKAGE.md says what remains visible.
 */
import { ACCESS_ITEMS_MAX } from '#consensus/ledger';
import { LIST_CATEGORIES, PERIOD_ALL } from '#client/clinical';
import type { ChartRecords } from '../entries/chart-records.ts';
import type { RecordQuery } from '../entries/source.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { Hit } from '../../records/search/search.ts';
import { TREATMENT } from '../../records/sharing/running-grants.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { idOf } from './key-sources.ts';
import { openingGaps } from '../entries/gaps.ts';

const NEWEST_DOCUMENTS_MIN = 32;

const typesOf = (types: string): string[] => types.split(' ').map((type) => `type:${type}`);
const ALLERGY_TYPES = typesOf('Patient AllergyIntolerance');
const MEDICINE_TYPES = typesOf(
  'Medication MedicationStatement MedicationRequest MedicationOrder MedicationDispense',
);

const newestFirst = (a: Hit, b: Hit): number => b.compartment.period.localeCompare(a.compartment.period);

async function matcher(
  chart: ChartRecords,
  query: RecordQuery,
  options: CallOptions,
): Promise<(hit: Hit) => boolean> {
  const ids = new Set((await chart.find({ ...query, isByPeople: true }, options)).hits.map(idOf));
  return (hit) => ids.has(idOf(hit));
}

/**
 * Opens the allergies and then the medicines among `hits`. `show` gets a list only once all its entries are open,
 * because any of them may stop or replace another.
 */
export async function openListsFirst(
  chart: ChartRecords,
  hits: readonly Hit[],
  show: (records: readonly OpenedRecord[]) => Promise<void>,
  options: CallOptions,
): Promise<void> {
  const [isAllergy, isMedicine] = await Promise.all([
    matcher(chart, { anyOf: ALLERGY_TYPES }, options),
    matcher(chart, { anyOf: MEDICINE_TYPES }, options),
  ]);
  const isListed = (hit: Hit): boolean => LIST_CATEGORIES.includes(hit.compartment.category);
  const stepOf = (hit: Hit): number => (isAllergy(hit) ? 0 : isMedicine(hit) || isListed(hit) ? 1 : 2);
  const queue = hits.toSorted((a, b) => stepOf(a) - stepOf(b) || newestFirst(a, b));
  for (const step of [0, 1]) {
    const requests = Math.ceil(queue.filter((hit) => stepOf(hit) <= step).length / ACCESS_ITEMS_MAX);
    // Each step takes a request even if its lists are empty, or the steps would show that.
    const batch = queue.slice(0, Math.max(step + 1, requests) * ACCESS_ITEMS_MAX);
    const { records, ...lacking } = await chart.openAvailable(
      batch.toSorted((a, b) => idOf(a).localeCompare(idOf(b))),
      options,
    );
    if (openingGaps(lacking).length > 0) return;
    const opened = new Set(batch);
    const hasMedicines = hits.every((hit) => !isMedicine(hit) || opened.has(hit));
    await show(records.filter(({ hit }) => isAllergy(hit) || (hasMedicines && isMedicine(hit))));
  }
}

/**
 * Finds the old documents that a colleague need not open for the key information, because he has extracts of their
 * allergy, medication, problem, alert and directive sections.
 */
export async function findOldDocuments(
  chart: ChartRecords,
  hits: readonly Hit[],
  options: CallOptions,
): Promise<Hit[]> {
  const shares = (await chart.share?.shares(options)) ?? [];
  const hasExtracts = shares.some(
    ({ terms }) =>
      terms?.purpose === TREATMENT &&
      LIST_CATEGORIES.every((list) =>
        terms.compartments.some(({ compartment }) => compartment.name.category === list),
      ),
  );
  if (!hasExtracts || !(await chart.hasMarks(options))) return [];
  const [isDocument, isListed] = await Promise.all([
    matcher(chart, { categories: ['document'], anyOf: typesOf('DocumentReference') }, options),
    // A document that is a directive is filed with the conditions too.
    matcher(chart, { categories: LIST_CATEGORIES }, options),
  ]);
  const documents = hits.filter((hit) => isDocument(hit) && !isListed(hit)).toSorted(newestFirst);
  const dated = documents.filter(({ compartment }) => compartment.period !== PERIOD_ALL);
  // Months stay whole, so that a document is opened with its other versions.
  const firstMonth = dated[NEWEST_DOCUMENTS_MIN - 1]?.compartment.period ?? '';
  const old = dated.filter(({ compartment }) => compartment.period < firstMonth);
  return chart.unopened(old).length > ACCESS_ITEMS_MAX ? old : [];
}
