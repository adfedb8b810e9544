/** Keeps entries out of shares, and tells the share form what a share would leave out. */
import { toHex } from '#crypto';
import { hidesEntry, parseRecordResource } from '#client/sdk';
import { CATEGORIES, isSafetyRelevant } from '#client/clinical';
import { parseHexId } from '../directory.ts';
import { chartOf } from '../record/chart-access.ts';
import { loadDisplayContext } from '../record/display-context.ts';
import { findHits, openHits } from '../record/find-and-open.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { recordFacts, type ResourceDisplayView } from '../record/resource-view.ts';
import type { WorkerContext } from '../rpc/context.ts';
import type { ShareInput } from './share-calls.ts';

export interface WithholdingPlan {
  /** The other entries that go with this one, such as the prescription that a stop ends. */
  others: ResourceDisplayView[];
  /** See `WithholdResult.otherReadings`. */
  otherReadings: number;
  /** Whether an allergy, a medicine, a directive or an alert is among them. */
  isSafetyRelevant: boolean;
  /** False if some copies may not have been found. */
  isComplete: boolean;
}

type EntryInput = WriteTarget & { record: string; isWithheld: boolean };

/** Says what `setWithheld` would do. */
export async function planWithholding(
  context: WorkerContext,
  { patient, record, isWithheld }: EntryInput,
): Promise<WithholdingPlan> {
  const chart = await requireWriteAccess(context, patient);
  const action = isWithheld ? 'withhold' : 'stopWithholding';
  const {
    entries,
    otherReadings = 0,
    complete,
  } = await chartOf(chart)[action](parseHexId(record), {
    ...chart.options,
    dryRun: true,
  });
  const records = await openHits(
    chart,
    entries.map(({ hit }) => hit),
  );
  const display = await loadDisplayContext(chart, records);
  const others = records
    .map((one) => recordFacts(chart.client, one, display))
    .filter(({ id }) => id !== record);
  return {
    others: others.flatMap(({ read }) => (read === null || read.type === 'Binary' ? [] : [read])),
    otherReadings,
    isSafetyRelevant: records.some((one) => isSafetyRelevant(parseRecordResource(one), display)),
    isComplete: complete,
  };
}

export async function setWithheld(
  context: WorkerContext,
  input: EntryInput,
): Promise<{ isComplete: boolean }> {
  const chart = await requireWriteAccess(context, input.patient);
  const action = input.isWithheld ? 'withhold' : 'stopWithholding';
  const { complete } = await chartOf(chart)[action](parseHexId(input.record), chart.options);
  return { isComplete: complete };
}

export async function previewShare(
  context: WorkerContext,
  {
    patient,
    ...scope
  }: WriteTarget & Pick<ShareInput, 'categories' | 'months' | 'includeEarlier' | 'includeCurrent'>,
) {
  const chart = await requireWriteAccess(context, patient);
  return await chartOf(chart).previewShare(scope, chart.options);
}

/** The categories that have a withheld entry. Null while the network's rules cannot withhold anything. */
export async function listWithheldCategories(
  context: WorkerContext,
  input: WriteTarget,
): Promise<string[] | null> {
  const chart = await requireWriteAccess(context, input.patient);
  const { client, patient, options } = chart;
  const { isInForce, all } = await client.records.marks({ patient, withEvidence: false }, options);
  if (!isInForce) return null;
  // A directive is also filed under `other`, and a hit names only one category.
  const query = { categories: CATEGORIES.filter((name) => name !== 'other') };
  const hits = [...all.values()].some(hidesEntry) ? (await findHits(chart, query)).hits : [];
  const categories = hits
    .filter(({ recordId }) => hidesEntry(all.get(toHex(recordId))))
    .map(({ compartment }) => compartment.category);
  if ([...all.values()].includes('unconverted')) categories.push('allergy');
  return [...new Set(categories)];
}
