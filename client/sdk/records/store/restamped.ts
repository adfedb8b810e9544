/** Many servers stamp each export anew. Storing such a version would put a reviewed result into the inbox again. */
import { DAY_MS } from '#base';
import {
  at,
  CATEGORIES,
  LETTER_TYPES,
  monthAt,
  originOf,
  withholdingOf,
  type Resource,
} from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Records } from './records.ts';
import { tryParseResource } from './resource-record.ts';
import type { UploadRecord } from './seal-and-upload.ts';
import { idKeywordOf } from './version-keywords.ts';
import { findSuccessors, isReplaced, parseRecordResource } from './versions.ts';

/** An older import is history, which no inbox lists. Not comparing it keeps the import of a long history fast. */
const COMPARED_MS = 84 * DAY_MS;
const COMPARED_TYPES = new Set(['Observation', 'DiagnosticReport', ...LETTER_TYPES]);

/** Of all of `meta`, only a security label changes how a record is treated. */
const contentOf = ({ meta, ...content }: Resource): string => JSON.stringify([content, at(meta, 'security')]);

/** Skips the imported results and documents that differ from their current version only in `meta`. */
export async function withoutRestamped(
  reader: Pick<Records, 'search' | 'openAvailable'>,
  { patient, records, nowMs }: { patient: Uint8Array; records: readonly UploadRecord[]; nowMs: number },
  options: CallOptions,
): Promise<UploadRecord[]> {
  const firstMonth = monthAt(nowMs - COMPARED_MS);
  const stamped = records.flatMap((record) => {
    const resource = record.origin && record.month >= firstMonth ? tryParseResource(record) : undefined;
    const isCompared = resource?.['meta'] !== undefined && COMPARED_TYPES.has(resource.resourceType);
    // A restricted version is always stored, because it also withholds the earlier ones.
    const id = isCompared && withholdingOf(resource) === undefined ? idKeywordOf(resource) : undefined;
    return resource && id ? { record, resource, id } : [];
  });
  // Several versions in one import need their stamps, which put them in order.
  const sole = [...Map.groupBy(stamped, ({ id }) => id).values()].filter(({ length }) => length === 1).flat();
  if (sole.length === 0) return [...records];
  const anyOf = sole.map(({ id }) => id);
  const query = { patient, categories: CATEGORIES, keywords: '*', anyOf, isByPeople: true };
  const { records: stored } = await reader.openAvailable((await reader.search(query, options)).hits, options);
  const successors = findSuccessors(stored);
  const current = Map.groupBy(
    stored.flatMap((one) =>
      isReplaced(one.hit) || successors.has(one) ? [] : (parseRecordResource(one) ?? []),
    ),
    contentOf,
  );
  const isStored = (resource: Resource): boolean =>
    current.get(contentOf(resource))?.some((one) => originOf(one).server === originOf(resource).server) ===
    true;
  const skipped = new Set(sole.flatMap(({ record, resource }) => (isStored(resource) ? record : [])));
  return records.filter((record) => !skipped.has(record));
}
