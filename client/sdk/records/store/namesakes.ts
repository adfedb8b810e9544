import { CATEGORIES } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { OpenedRecord } from './open-record.ts';
import type { Records } from './records.ts';
import { entryIdOf } from './refiled.ts';
import { idKeywordOf } from './version-keywords.ts';
import { parseRecordResource } from './versions.ts';

/**
 * Opens the other records that have the source ids of these imports. Undated versions are ordered by when they were
 * stored, so storing an old one again would make it current.
 */
export async function openNamesakes(
  reader: Pick<Records, 'search' | 'openAvailable'>,
  patient: Uint8Array,
  records: readonly OpenedRecord[],
  options: CallOptions,
): Promise<OpenedRecord[]> {
  const anyOf = records.flatMap((one) => (one.origin && idKeywordOf(parseRecordResource(one))) ?? []);
  if (anyOf.length === 0) return [];
  const query = { patient, categories: CATEGORIES, keywords: '*', anyOf, isByPeople: true };
  const { hits } = await reader.search(query, options);
  const known = new Set(records.map(({ hit }) => entryIdOf(hit)));
  const others = hits.filter((hit) => !known.has(entryIdOf(hit)));
  return (await reader.openAvailable(others, options)).records;
}
