/** Decides which records of an upload are withheld. Every writer passes through here. */
import { toHex } from '#crypto';
import { mayJoinLine, withholdingOf } from '#client/clinical';
import type { ReadingClient } from '../../reading/reading-client.ts';
import type { QueuedRecord, UploadInit } from '../../records/store/seal-and-upload.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { hidesEntry } from '../../records/marks/marks.ts';
import { withoutContentKeywords } from '../../records/marks/untagged.ts';
import { replacedIdIn } from '../../records/search/upheld.ts';
import { placementOfQueued } from '../../records/store/placement.ts';
import { expandScope } from '../../records/sharing/scope.ts';
import { isNotesCompartment, NOTES_SCOPE } from '../../records/sharing/treating-scope.ts';
import { SUMMARY_KEYWORD } from '../../network/journal/journal-entry.ts';
import { parseQueued, ownMarkOf } from '../../records/marks/own-mark.ts';

/** Sets each record's `mark`, which the uploader commits before the anchor. Before the vote, no record gets one. */
export async function markUpload(
  client: ReadingClient,
  init: UploadInit,
  options: CallOptions,
): Promise<UploadInit> {
  const marks = await client.records.marks({ patient: init.patient, withEvidence: false }, options);
  if (!marks.isInForce)
    return { ...init, records: init.records.map((record) => ({ ...record, mark: undefined })) };
  const hasHidden = [...marks.all.values()].some(hidesEntry);
  const resources = init.records.map(parseQueued);
  const records = (await keptFromColleagues(client, init, options)).map((record, i): QueuedRecord => {
    // A summary does not list its sources, so it is assumed to quote every entry.
    if (isSummary(record)) return { ...record, mark: hasHidden ? 'restricted' : undefined };
    return { ...record, mark: ownMarkOf(record, resources[i]) };
  });
  const dependsOnChart = records.some((record, i) => {
    const { mark, amends, origin, loose, isUnlisted } = record;
    if (isSummary(record) || isUnlisted) return false;
    const replaced = amends
      ? [toHex(amends.recordId)]
      : record.keywords.flatMap((one) => replacedIdIn(one) ?? []);
    if (mark === 'restricted' || replaced.some((id) => hidesEntry(marks.all.get(id)))) return true;
    const isNamed = (resources[i]?.['id'] ?? origin?.fullUrl ?? loose) !== undefined;
    return hasHidden && (isNamed || mayJoinLine(resources[i]));
  });
  if (!dependsOnChart) return { ...init, records, isChecked: true };
  const { deriveUploadMarks } = await import('./derive-marks.ts').catch(throwUnreachable);
  const derived = await deriveUploadMarks(client, { ...init, records }, marks, options);
  return {
    ...init,
    isChecked: derived.isChecked,
    records: records.map((record, i) => {
      const [resource, mark] = [resources[i], init.records[i]?.mark ?? derived.marks[i]];
      const isUntagged = resource && mark === 'restricted' && withholdingOf(resource) === mark;
      return {
        ...record,
        mark,
        ...(isUntagged && { keywords: withoutContentKeywords(resource, record.keywords) }),
      };
    }),
  };
}

/** A treating share has the compartments of emergency notes and letters, but only for its delegate's own notes. */
async function keptFromColleagues(
  client: ReadingClient,
  { patient, records }: UploadInit,
  options: CallOptions,
): Promise<readonly QueuedRecord[]> {
  const isNote = (record: QueuedRecord): boolean =>
    expandScope([placementOfQueued(record)]).some(isNotesCompartment);
  if (!records.some(isNote)) return records;
  const { grantsOfColleagues } = await import('../treating/plan.ts').catch(throwUnreachable);
  const grants = await grantsOfColleagues(client, patient, options);
  const isWaiting = (record: QueuedRecord): boolean =>
    parseQueued(record)?.resourceType === 'DocumentReference' &&
    !placementOfQueued(record).categories.includes('document');
  return records.map((one) => {
    const scopes = isNote(one) ? [...grants, ...(isWaiting(one) ? [NOTES_SCOPE] : [])] : [];
    return scopes.length > 0 ? { ...one, withheldFrom: [...(one.withheldFrom ?? []), ...scopes] } : one;
  });
}

const isSummary = ({ keywords }: QueuedRecord): boolean => keywords.includes(SUMMARY_KEYWORD);
