import {
  at,
  authoredDateOf,
  authorshipOf,
  isByClinician,
  isEnteredInError,
  mayBeOtherPatient,
  xmlOriginalsOf,
} from '#client/clinical';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { isReplaced, parseRecordResource } from '../../records/store/versions.ts';

/**
 * The newest note by a clinician. A note is plain text without a period (which files have), an origin
 * (which imports have) or an original (which hospital letters have).
 */
export function lastNote(records: readonly OpenedRecord[]): OpenedRecord | undefined {
  const notes = records.filter((record) => {
    const { hit, origin } = record;
    const resource = parseRecordResource(record);
    return (
      resource?.resourceType === 'DocumentReference' &&
      resource['status'] === 'current' &&
      !isReplaced(hit) &&
      !isEnteredInError(resource) &&
      !mayBeOtherPatient(resource) &&
      resource['context'] === undefined &&
      at(resource, 'content', 'attachment', 'contentType') === 'text/plain' &&
      origin?.fullUrl === undefined &&
      !authorshipOf(resource)?.isImported &&
      xmlOriginalsOf(resource).length === 0 &&
      isByClinician(resource)
    );
  });
  const timeOf = (record: OpenedRecord): number =>
    Date.parse(authoredDateOf(parseRecordResource(record) ?? {}) ?? '') || 0;
  return notes.toSorted((a, b) => timeOf(b) - timeOf(a))[0];
}
