/** Reads and corrects the personal details and the history. New entries go through `addChartEntry`. */
import { toHex } from '#crypto';
import { buildDisplayContext, ClientError, findCurrent, isReplaced, parseRecordResource } from '#client/sdk';
import {
  correctHistoryEntry,
  createRecordContext,
  newestResults,
  SMOKING_CODE,
  toHistoryEntry,
  typedDetailsOf,
  type DetailsChange,
  type HistoryEntry,
} from '#client/clinical';
import { chartOf } from '../record/chart-access.ts';
import { recordById } from '../record/find-and-open.ts';
import { keyInformationRecords } from '../record/key-information.ts';
import { patientIdentity } from '../record/patient-identity.ts';
import {
  requireFormAccess,
  requireReadAccess,
  requireWriteAccess,
  type ChartRef,
  type RecordLocator,
} from '../record/resolve-access.ts';
import { resourceDisplayView } from '../record/resource-view.ts';
import { toWriteResult, type FormInput, type WriteResult } from '../record/write-records.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { authorship, openedResource, replaceRecord } from './entries.ts';

export async function readDetails(
  context: WorkerContext,
  { patient }: ChartRef,
): Promise<Required<DetailsChange>> {
  const chart = await requireWriteAccess(context, patient);
  const { records } = await keyInformationRecords(chart, { defersDocuments: true });
  const shown = buildDisplayContext(records, await patientIdentity(chart, records));
  return typedDetailsOf(shown.details ?? {}, shown);
}

export async function setDetails(
  context: WorkerContext,
  { patient, change, submission }: ChartRef & FormInput & { change: DetailsChange },
): Promise<WriteResult> {
  const chart = await requireWriteAccess(context, patient);
  return toWriteResult(await chartOf(chart).setDetails(change, { ...chart.options, key: submission }));
}

export async function readHistoryEntry(context: WorkerContext, input: RecordLocator): Promise<HistoryEntry> {
  const entry = toHistoryEntry(
    openedResource(await recordById(await requireFormAccess(context, input), input.record)),
  );
  if (entry === undefined) throw new ClientError('not-found', { what: 'entry' });
  return entry;
}

export async function saveHistoryEntry(
  context: WorkerContext,
  { entry, ...input }: RecordLocator & FormInput & { entry: HistoryEntry },
): Promise<WriteResult> {
  const chart = await requireFormAccess(context, input);
  const before = await recordById(chart, input.record);
  const stored = openedResource(before);
  if (toHistoryEntry(stored)?.kind !== entry.kind) throw new ClientError('not-found', { what: 'entry' });
  const resource = correctHistoryEntry(stored, entry, authorship(context, chart));
  return await replaceRecord(chart, before, resource, { key: input.submission, input: entry });
}

/** The newest smoking status. It needs a search of its own, because checkpoints do not list it. */
export async function getSmoking(context: WorkerContext, input: ChartRef) {
  const chart = await requireReadAccess(context, input);
  const { records: source } = chartOf(chart);
  // Without `isByPeople`, the search would fetch years of a sensor's log.
  const query = { keywords: ['type:Observation'], anyOf: [`loinc:${SMOKING_CODE}`], isByPeople: true };
  const found = await source.find(query, chart.options);
  const opened = await source.openAvailable(
    found.hits.filter((hit) => !isReplaced(hit)),
    chart.options,
  );
  const [{ current, unavailable }, ...gaps] = await Promise.all([
    findCurrent(source, opened.records, chart.options),
    source.share?.gapsFor({ type: 'Observation' }, chart.options) ?? [],
    source.replacedOutOfReach(found.hits, chart.options),
  ]);
  const isComplete =
    found.complete &&
    [opened.unavailable, opened.unreadable, unavailable, ...gaps].every(({ length }) => length === 0);
  const ids = new Map<unknown, string>(
    current.map((one) => [parseRecordResource(one), toHex(one.hit.recordId)]),
  );
  const shown = createRecordContext([...ids.keys()], { nowMs: Date.now(), calendar: 'reader' });
  const newest = newestResults(shown, () => true).map(({ resource }) => ({
    record: ids.get(resource) ?? '',
    read: resourceDisplayView(resource, shown),
  }));
  return { newest, isComplete };
}
