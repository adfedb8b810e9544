/** Keeps entries out of shares, and tells the share form what a share would leave out. */
import { equalBytes, toHex } from '#crypto';
import { hidesEntry, parseRecordResource, type ChartEntry } from '#client/sdk';
import {
  CATEGORIES,
  isDocument,
  isSafetyRelevant,
  lineTypesOf,
  statedOnlyIn,
  type Phrase,
} from '#client/clinical';
import { parseHexId } from '../directory.ts';
import { chartOf } from '../record/chart-access.ts';
import { loadDisplayContext } from '../record/display-context.ts';
import { findHits, openHits } from '../record/find-and-open.ts';
import { readListContext } from '../record/key-information.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { recordFacts, type ResourceDisplayView } from '../record/resource-view.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { entryRows, type EntryRow } from './late-entries.ts';
import type { ShareInput } from './share-calls.ts';

export interface WithholdingPlan {
  /** The other entries that go with this one, such as its repeats or the prescription that a stop ends. */
  others: ResourceDisplayView[];
  /** See `WithholdResult.otherReadings`. */
  otherReadings: number;
  /** The entries that name it and stay shared. */
  mentions: EntryRow[];
  /** Whether the text of some records was not searched for its name. */
  hasUnsearched: boolean;
  /** The summaries and letters that go with them. */
  documents: ResourceDisplayView[];
  /** Those that stay withheld although the entry returns. */
  kept: ResourceDisplayView[];
  /** The allergies, medicines, directives and alerts that recipients lose with these documents' text. */
  textOnly: Phrase[];
  /** Whether the entry is on a line of the key information, which later repeats join. */
  hasLine: boolean;
  /** Whether an allergy, a medicine, a directive or an alert is among them. */
  isSafetyRelevant: boolean;
  /** False if some copies may not have been found. */
  isComplete: boolean;
}

/** With `isAlone`, the other entries of its line stay as they are. */
type EntryInput = WriteTarget & { record: string; isWithheld: boolean; isAlone?: boolean };

/** Says what `setWithheld` would do. */
export async function planWithholding(
  context: WorkerContext,
  { patient, record, isWithheld, isAlone }: EntryInput,
): Promise<WithholdingPlan> {
  const chart = await requireWriteAccess(context, patient);
  const action = isWithheld ? 'withhold' : 'stopWithholding';
  const options = { ...chart.options, withLine: !isAlone, withMentions: true, dryRun: true };
  const plan = await chartOf(chart)[action](parseHexId(record), options);
  const { entries, documents = [], kept = [] } = plan;
  const records = await openHits(
    chart,
    [...entries, ...kept].map(({ hit }) => hit),
  );
  // Which rows of a summary have entries of their own shows only beside the key information.
  if (isWithheld && entries.some(({ resource }) => isDocument(resource))) await readListContext(chart);
  const display = await loadDisplayContext(chart, records);
  const among = (some: readonly ChartEntry[]): typeof records =>
    records.filter(({ hit }) => some.some(({ id }) => equalBytes(id, hit.recordId)));
  const viewsOf = (some: readonly ChartEntry[]): ResourceDisplayView[] =>
    among(some)
      .map((one) => recordFacts(chart.client, one, display))
      .flatMap(({ id, read }) => (id === record || read === null || read.type === 'Binary' ? [] : [read]));
  const own = entries.filter((entry) => !documents.some(({ id }) => equalBytes(id, entry.id)));
  const textOnly = (isWithheld ? records : [])
    .flatMap((one) => parseRecordResource(one) ?? [])
    .flatMap((resource) => (isDocument(resource) ? statedOnlyIn(resource, display) : []));
  return {
    others: viewsOf(own),
    mentions: await entryRows(chart, plan.mentions?.entries ?? []),
    hasUnsearched: plan.mentions?.complete === false,
    documents: viewsOf(documents),
    kept: viewsOf(kept),
    textOnly,
    otherReadings: plan.otherReadings ?? 0,
    hasLine: own.some(({ resource }) => lineTypesOf(resource).length > 0),
    isSafetyRelevant:
      textOnly.length > 0 || among(own).some((one) => isSafetyRelevant(parseRecordResource(one), display)),
    isComplete: plan.complete,
  };
}

export async function setWithheld(
  context: WorkerContext,
  input: EntryInput,
): Promise<{ isComplete: boolean }> {
  const chart = await requireWriteAccess(context, input.patient);
  const action = input.isWithheld ? 'withhold' : 'stopWithholding';
  const { complete } = await chartOf(chart)[action](parseHexId(input.record), {
    ...chart.options,
    withLine: !input.isAlone,
  });
  return { isComplete: complete };
}

export async function previewShare(
  context: WorkerContext,
  {
    patient,
    ...scope
  }: WriteTarget &
    Pick<ShareInput, 'categories' | 'months' | 'includeEarlier' | 'includeCurrent'> & { purpose?: string },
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
