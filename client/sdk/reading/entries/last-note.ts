import { DAY_MS } from '#base';
import {
  at,
  authoredDateOf,
  authorshipOf,
  displayResource,
  isByClinician,
  isEnteredInError,
  isFromMessage,
  isHl7Original,
  mayBeOtherPatient,
  objectsOf,
  parseReference,
  textOf,
  xmlOriginalsOf,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { buildDisplayContext, isReplaced, parseRecordResource } from '../../records/store/versions.ts';

/** A note that is dated this long after the end of its visit was taken over from an older system. */
const TAKEN_OVER_MS = 30 * DAY_MS;
const OTHER_AUTHORS = ['Patient', 'RelatedPerson', 'Device'];

/** A note is plain text or HTML, without the original that a letter has. */
function isNote(resource: Resource): boolean {
  const type = textOf(at(resource, 'content', 'attachment', 'contentType')) ?? '';
  const context = Object.keys(resource['context'] ?? {}).join();
  // An uploaded file has our id, like a typed note. A section of an exported summary only relates to its List.
  const isOurOwn = textOf(resource['id'])?.startsWith('d-')
    ? context !== '' || type !== 'text/plain'
    : context === 'related' && resource['author'] === undefined;
  return (
    resource.resourceType === 'DocumentReference' &&
    /^text\/(?:plain|html)/i.test(type) &&
    xmlOriginalsOf(resource).length === 0 &&
    !isOurOwn
  );
}

/** When a note was written. A date in the future would keep every later note out of view. */
function writtenMs(note: Resource, storedMs: number): number {
  const datedMs = Date.parse(authoredDateOf(note) ?? '') || 0;
  // A message without a time of writing gives its note the time of sending, and a period without an end.
  const visit = at(note, 'context', 'period', isFromMessage(note) ? 'start' : 'end');
  const visitMs = Date.parse(textOf(visit) ?? '');
  const timeMs = visitMs < datedMs - TAKEN_OVER_MS ? visitMs : datedMs;
  return timeMs > storedMs + DAY_MS ? storedMs : timeMs;
}

/** Whether a note names only the patient, her relatives or devices as its authors, whoever stored it. */
function hasOtherAuthors(note: Resource, context: RecordContext): boolean {
  const types = objectsOf(note['author']).map(
    (one) =>
      context.resolve(one, note)?.['resourceType'] ??
      parseReference(textOf(one['reference']) ?? '').type ??
      one['type'],
  );
  return types.length > 0 && types.every((type) => OTHER_AUTHORS.includes(textOf(type) ?? ''));
}

/** The newest note about the patient that a clinician or an institution's program has written or imported. */
export function lastNote(
  records: readonly OpenedRecord[],
  context = buildDisplayContext(records, undefined),
): OpenedRecord | undefined {
  const notes = records.flatMap((record) => {
    const resource = parseRecordResource(record);
    return resource && isNote(resource) && !isReplaced(record.hit)
      ? { record, resource, timeMs: writtenMs(resource, record.hit.timeMs) }
      : [];
  });
  return notes
    .toSorted((a, b) => b.timeMs - a.timeMs)
    .find(
      ({ resource }) =>
        isByClinician(resource) &&
        ['doctor', 'staff', undefined].includes(authorshipOf(resource)?.claimed) &&
        !hasOtherAuthors(resource, context) &&
        isCurrent(resource, context),
    )?.record;
}

/** The letters, files and other notes about the patient that are dated after `note`, newest first. */
export function lettersAfter(
  note: OpenedRecord,
  records: readonly OpenedRecord[],
  context: RecordContext,
): Resource[] {
  const dated = records.flatMap((record) => {
    const resource = parseRecordResource(record);
    const isLetter = resource?.resourceType === 'DocumentReference' && !isHl7Original(resource);
    return isLetter && !isReplaced(record.hit)
      ? { record, resource, timeMs: writtenMs(resource, record.hit.timeMs) }
      : [];
  });
  const noteMs = dated.find(({ record }) => record === note)?.timeMs ?? Infinity;
  return dated
    .filter(({ resource, timeMs }) => timeMs > noteMs && isCurrent(resource, context))
    .toSorted((a, b) => b.timeMs - a.timeMs)
    .map(({ resource }) => resource);
}

const isCurrent = (document: Resource, context: RecordContext): boolean =>
  document['status'] === 'current' &&
  !isEnteredInError(document) &&
  !mayBeOtherPatient(document) &&
  !context.isSuperseded(document) &&
  displayResource(document, context).about === null;
