import { equalBytes, toHex } from '#crypto';
import { CATEGORIES } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Hit } from '../search/search.ts';
import { skippingUnreadable, type OpenedRecord } from './open-record.ts';
import type { Records } from './records.ts';
import { entryIdOf } from './refiled.ts';
import { idKeywordOf } from './version-keywords.ts';
import { findCorrections, findSuccessors, parseRecordResource } from './versions.ts';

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

/**
 * Returns the records that this writer can store again without changing which version is current. A new version of a
 * corrected entry would dismiss the patient's correction, and a clinician's copy of the correction would accept it.
 */
export async function findRepeatable(
  reader: Pick<Records, 'search' | 'openAll' | 'openAvailable'>,
  { patient, writer }: Pick<Hit, 'patient' | 'writer'>,
  records: readonly OpenedRecord[],
  options: CallOptions,
): Promise<OpenedRecord[]> {
  const known = [...records, ...(await openNamesakes(reader, patient, records, options))];
  const linked = new Set(
    records.flatMap(({ hit }) => hit.corrects ?? hit.upheld?.recordId ?? []).map((id) => toHex(id)),
  );
  for (const { hit } of known) linked.delete(entryIdOf(hit));
  const successors = findSuccessors(known);
  if (linked.size > 0) {
    const { hits } = await reader.search(
      { patient, categories: CATEGORIES, keywords: '*', isByPeople: true },
      options,
    );
    const others = hits.filter((hit) => linked.has(entryIdOf(hit)));
    known.push(...(await reader.openAll(others, skippingUnreadable(options))));
  }
  const corrections = findCorrections(known);
  const corrected = new Set(corrections.values());
  return records.filter((record) =>
    corrections.has(record)
      ? equalBytes(record.hit.writer, writer)
      : !successors.has(record) && !corrected.has(record),
  );
}
