/** Searches for the records from which a chart's key information is built. */
import { normaliseKeyword, toHex } from '#crypto';
import {
  ALLERGY_KEYWORDS,
  KEY_INFORMATION_CATEGORIES,
  KEY_INFORMATION_KEYWORDS,
  LIST_CATEGORIES,
  type Resource,
} from '#client/clinical';
import type { ChartRecords } from '../entries/chart-records.ts';
import type { FoundRecords, RecordQuery } from '../entries/source.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isNotesCompartment, NOTES_CATEGORY } from '../../records/sharing/treating-scope.ts';

/**
 * Keywords of medication administrations. A hospital stay produces thousands, and the key information shows
 * none of them.
 */
const SINGLE_DOSES = ['type:medicationadministration'];

/** `key`: all of the key information. `banner`: only the patient's identity and allergies. */
export type KeyPart = 'key' | 'banner';

export const idOf = ({ recordId }: Hit): string => toHex(recordId);

/**
 * Searches by the keywords of the key information. A key holder also gets every record in the list
 * categories, whatever its keywords. A delegate does not, because each record needs an access request.
 */
export async function findSources(
  chart: ChartRecords,
  part: KeyPart,
  scope: Pick<RecordQuery, 'sinceMs' | 'isByPeople' | 'completeFromHeight'>,
  options: CallOptions,
): Promise<{ found: FoundRecords; written: readonly Hit[] }> {
  const find = (query: RecordQuery): Promise<FoundRecords> =>
    chart.find({ isByPeople: true, ...query, ...scope }, options);
  const anyOf = part === 'banner' ? ALLERGY_KEYWORDS : KEY_INFORMATION_KEYWORDS;
  const tagged = await find({ categories: [...KEY_INFORMATION_CATEGORIES, NOTES_CATEGORY], anyOf });
  const isSource = ({ compartment }: Hit): boolean =>
    compartment.category !== NOTES_CATEGORY || isNotesCompartment(compartment);
  const byKeyword = { ...tagged, hits: tagged.hits.filter(isSource) };
  if (chart.share) return { found: byKeyword, written: [] };
  const categories = part === 'banner' ? ['allergy'] : LIST_CATEGORIES;
  // Limit the search to the list categories when it includes the measurements of long lanes.
  const all = await find(scope.isByPeople === false ? { categories } : {});
  const matched = new Set(byKeyword.hits.map(idOf));
  const others = all.hits.filter(
    (hit) => categories.includes(hit.compartment.category) && !matched.has(idOf(hit)),
  );
  const hasDoses = others.some(({ compartment }) => compartment.category === 'medication');
  const doses = new Set(hasDoses ? (await find({ categories, anyOf: SINGLE_DOSES })).hits.map(idOf) : []);
  const hits = [...byKeyword.hits, ...others.filter((hit) => !doses.has(idOf(hit)))];
  return { found: { ...(byKeyword.complete ? all : byKeyword), hits }, written: all.hits };
}

/** Whether `findSources` will find a record that is not stored yet. */
export function isKeySource({ hit: { compartment }, keywords }: OpenedRecord): boolean {
  const own = new Set(keywords.map(({ keyword }) => normaliseKeyword(keyword)));
  const hasAny = (wanted: readonly string[]): boolean => wanted.some((one) => own.has(normaliseKeyword(one)));
  if (LIST_CATEGORIES.includes(compartment.category) && !hasAny(SINGLE_DOSES)) return true;
  const isSearched =
    KEY_INFORMATION_CATEGORIES.includes(compartment.category) || isNotesCompartment(compartment);
  return isSearched && hasAny(KEY_INFORMATION_KEYWORDS);
}

export const resourcesOf = (records: readonly OpenedRecord[]): Resource[] =>
  records.flatMap((record) => parseRecordResource(record) ?? []);
