import { enteredInErrorCopy } from '#client/clinical';
import { parseHexId } from '../directory.ts';
import { chartOf } from '../record/chart-access.ts';
import { recordById } from '../record/find-and-open.ts';
import { requireFormAccess, type RecordLocator } from '../record/resolve-access.ts';
import type { FormInput, WriteResult } from '../record/write-records.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { openedResource, replaceRecord } from './entries.ts';

/** Marks a record as entered in error. It stays readable, but no longer counts. */
export async function markEnteredInError(
  context: WorkerContext,
  input: RecordLocator & FormInput,
): Promise<WriteResult> {
  const chart = await requireFormAccess(context, input);
  const before = await recordById(chart, input.record);
  const stored = openedResource(before);
  const lastUpdated = new Date().toISOString();
  // FHIR gives a contact no status, only this flag.
  const struck =
    stored.resourceType === 'RelatedPerson'
      ? { ...stored, active: false }
      : enteredInErrorCopy(stored, { resourceType: stored.resourceType, meta: { lastUpdated } });
  return replaceRecord(chart, before, struck, { key: input.submission, input: 'entered-in-error' });
}

/** Says which copies of a device's readings `markEnteredInError` would mark too. */
export async function getReadingCopies(context: WorkerContext, input: RecordLocator & FormInput) {
  const chart = await requireFormAccess(context, input);
  const { entries, otherReadings, complete } = await chartOf(chart).readingCopies(
    parseHexId(input.record),
    chart.options,
  );
  return { copies: entries.length, otherReadings, isComplete: complete };
}
