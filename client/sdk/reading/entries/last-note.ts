import {
  at,
  authoredDateOf,
  authorshipOf,
  displayResource,
  isByClinician,
  isEnteredInError,
  mayBeOtherPatient,
  textOf,
  xmlOriginalsOf,
  type Resource,
} from '#client/clinical';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { buildDisplayContext, isReplaced, parseRecordResource } from '../../records/store/versions.ts';

/** A note is plain text or HTML, without the original that a letter has. */
function isNote(resource: Resource): boolean {
  const context = Object.keys(resource['context'] ?? {}).join();
  // An uploaded file has our id and a period, and a section of an exported summary only relates to its List.
  const isOurOwn = textOf(resource['id'])?.startsWith('d-') ? context !== '' : context === 'related';
  return (
    resource.resourceType === 'DocumentReference' &&
    /^text\/(?:plain|html)/i.test(textOf(at(resource, 'content', 'attachment', 'contentType')) ?? '') &&
    xmlOriginalsOf(resource).length === 0 &&
    !isOurOwn
  );
}

/** The newest note about the patient that a clinician or an institution's program has written or imported. */
export function lastNote(
  records: readonly OpenedRecord[],
  context = buildDisplayContext(records, undefined),
): OpenedRecord | undefined {
  const notes = records.flatMap((record) => {
    const resource = parseRecordResource(record);
    return resource && isNote(resource) && !isReplaced(record.hit)
      ? { record, resource, timeMs: Date.parse(authoredDateOf(resource) ?? '') || 0 }
      : [];
  });
  return notes
    .toSorted((a, b) => b.timeMs - a.timeMs)
    .find(
      ({ resource }) =>
        resource['status'] === 'current' &&
        isByClinician(resource) &&
        ['doctor', 'staff', undefined].includes(authorshipOf(resource)?.claimed) &&
        !isEnteredInError(resource) &&
        !mayBeOtherPatient(resource) &&
        !context.isSuperseded(resource) &&
        displayResource(resource, context).about === null,
    )?.record;
}
