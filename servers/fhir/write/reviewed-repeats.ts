/** Finds the updates that say nothing new, so that a result which a clinician has reviewed is not listed again. */
import type { PhrClient } from '#client/sdk';
import { HL7_REVISION_URL, isFromMessage, objectsOf, type JsonObject, type Resource } from '#client/clinical';
import { contentOf } from './resource-draft.ts';
import { INBOX_TYPES, storedKey, type PlannedWrite } from './write-plan.ts';

/** The writes that repeat a reviewed version, apart from `meta` and the time at which an HL7 report was last sent. */
export async function findReviewedRepeats(
  { alerts }: Pick<PhrClient, 'alerts'>,
  writes: readonly PlannedWrite[],
): Promise<Set<PlannedWrite>> {
  const written = new Set(writes.map(({ resource }) => storedKey(resource)));
  // A report is listed again as the heading of a changed result.
  const hasNewResult = ({ result }: Resource): boolean =>
    objectsOf(result).some(({ reference }) => written.has(String(reference)));
  // A file or a specimen is never listed by itself.
  const hasNewPart = writes.some(({ resource }) => ['Binary', 'Specimen'].includes(resource.resourceType));
  const repeated = writes
    .filter(({ resource }) => INBOX_TYPES.has(resource.resourceType))
    .filter(({ resource }) => !(isFromMessage(resource) ? hasNewResult(resource) : hasNewPart))
    .flatMap((write) => repeatedVersions(write).map((recordId) => ({ write, recordId })));
  if (repeated.length === 0) return new Set();
  const acknowledgements = await alerts.acknowledgements(repeated.map(({ recordId }) => recordId));
  return new Set(repeated.filter((_, i) => acknowledgements[i]).map(({ write }) => write));
}

/** The record ids of the newest versions that say what this write says. */
function repeatedVersions({ resource, current }: PlannedWrite): Uint8Array[] {
  if (current === undefined || current.isDeleted) return [];
  const { versions } = current.kept;
  const sent = statementOf(current.link(resource));
  const lastOther = versions.findLastIndex((one) => statementOf(current.link(one.resource)) !== sent);
  return versions.slice(lastOther + 1).flatMap(({ hit }) => hit?.recordId ?? []);
}

function statementOf(resource: Resource): string {
  const { meta: _, ...content } = resource;
  if (!isFromMessage(resource) || resource.resourceType !== 'DiagnosticReport') return contentOf(content);
  const result = objectsOf(content['result']).map(withoutRevision);
  return contentOf({ ...content, ...withoutRevision(content), issued: '', result });
}

const withoutRevision = (element: JsonObject): JsonObject => ({
  ...element,
  extension: objectsOf(element['extension']).filter(({ url }) => url !== HL7_REVISION_URL),
});
