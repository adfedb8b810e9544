/** Finds the updates that say nothing new, so that a result which a clinician has reviewed is not listed again. */
import { toHex } from '#crypto';
import type { Hit, PhrClient } from '#client/sdk';
import { HL7_REVISION_URL, isFromMessage, objectsOf, type JsonObject, type Resource } from '#client/clinical';
import { contentOf } from './resource-draft.ts';
import { INBOX_TYPES, storedKey, type PlannedWrite } from './write-plan.ts';

/**
 * The writes that repeat a reviewed version, apart from `meta` and the time at which an HL7 report was last sent. Each has
 * the keywords of such versions, which say what alerts a clinician has seen.
 */
export async function findReviewedRepeats(
  { alerts, records }: Pick<PhrClient, 'alerts' | 'records'>,
  writes: readonly PlannedWrite[],
): Promise<Map<PlannedWrite, string[]>> {
  const written = new Set(writes.map(({ resource }) => storedKey(resource)));
  // A report is listed again as the heading of a changed result.
  const hasNewResult = ({ result }: Resource): boolean =>
    objectsOf(result).some(({ reference }) => written.has(String(reference)));
  // A file or a specimen is never listed by itself.
  const hasNewPart = writes.some(({ resource }) => ['Binary', 'Specimen'].includes(resource.resourceType));
  const repeated = writes
    .filter(({ resource }) => INBOX_TYPES.has(resource.resourceType))
    .filter(({ resource }) => !(isFromMessage(resource) ? hasNewResult(resource) : hasNewPart))
    .flatMap((write) => repeatedVersions(write).map((hit) => ({ write, hit })));
  if (repeated.length === 0) return new Map();
  const acknowledgements = await alerts.acknowledgements(repeated.map(({ hit }) => hit.recordId));
  const reviewed = repeated.filter((_, i) => acknowledgements[i]);
  const opened = await records.openAvailable(reviewed.map(({ hit }) => hit));
  const keywords = new Map(opened.records.map((one) => [toHex(one.hit.recordId), one.keywords]));
  const keywordsOf = ({ hit }: { hit: Hit }): string[] =>
    (keywords.get(toHex(hit.recordId)) ?? []).map(({ keyword }) => keyword);
  const byWrite = Map.groupBy(reviewed, ({ write }) => write);
  return new Map([...byWrite].map(([write, versions]) => [write, versions.flatMap(keywordsOf)]));
}

/** The newest versions that say what this write says. */
function repeatedVersions({ resource, current }: PlannedWrite): Hit[] {
  if (current === undefined || current.isDeleted) return [];
  const { versions } = current.kept;
  const sent = statementOf(current.link(resource));
  const lastOther = versions.findLastIndex((one) => statementOf(current.link(one.resource)) !== sent);
  return versions.slice(lastOther + 1).flatMap(({ hit }) => hit ?? []);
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
