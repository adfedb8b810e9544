/** Applies a patient's marks to a search of a share, for its delegate and for the issuer's preview. */
import { toHex } from '#crypto';
import { categoriesOfType } from '#client/clinical';
import type { OpenedRecord } from '../store/open-record.ts';
import { withGap } from '../search/search-gaps.ts';
import type { Hit, SearchInit, SearchResult } from '../search/search.ts';
import { hidesEntry, isWithheld, type Marks } from './marks.ts';
import { asksAboutContent, withUntagged } from './untagged.ts';
import type { Connection } from '../../network/connection.ts';
import { withUnindexed } from '../search/unindexed.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';

export interface SharedQuery extends Pick<
  SearchInit,
  'keywords' | 'anyOf' | 'isByPeople' | 'isErased' | 'limit' | 'sinceMs' | 'isFirstLook'
> {
  readonly categories?: readonly string[];
  readonly months?: readonly string[];
}

/** A share's compartments, before any mark is applied. */
export interface SharedCompartments {
  /** Set if `search` matches only tags, so that the values without tags remain to be checked. */
  readonly connection?: Connection;
  readonly categories: readonly string[];
  marks(): Promise<Marks>;
  search(query: SharedQuery): Promise<SearchResult>;
  open(hits: readonly Hit[]): Promise<readonly OpenedRecord[]>;
  /** Whether a person is known to have written this record. If that holds for all marks, devices need no listing. */
  isByPerson?(hexId: string): boolean;
  /** See `CallOptions.isExhaustive`. */
  readonly isExhaustive?: boolean | undefined;
}

/** Leaves out withheld records, and reports the gap `withheld` if the list that was searched lacks an entry. */
export async function searchShared(share: SharedCompartments, query: SharedQuery): Promise<SearchResult> {
  let found = await share.search(query);
  // Read the marks after the search, so that they cover every record that it found.
  const marks = await share.marks();
  const isShared = ({ recordId }: Hit): boolean => !isWithheld(marks, recordId);
  const { limit } = query;
  if (limit !== undefined && !found.hits.every(isShared))
    found = await share.search({ ...query, limit: limit + marks.all.size + marks.ofShare.size });
  const onlyShared = (some: SearchResult): SearchResult => ({ ...some, hits: some.hits.filter(isShared) });
  const reader = {
    search: async (asked: SharedQuery) => onlyShared(await share.search(asked)),
    open: (hits: readonly Hit[]) => share.open(hits),
  };
  if (share.connection)
    found = await withUnindexed(share.connection, onlyShared(found), query, reader, share);
  if ([...marks.all.values()].includes('lifted') && asksAboutContent(query))
    found = await withUntagged(onlyShared(found), query, reader);
  const shared = found.hits.filter(isShared);
  const hits = await withStraysUpheld(share, marks, shared.slice(0, limit), query);
  const result = { ...found, hits, complete: found.complete && hits.length === shared.length };
  return result.complete && (await hidesEntries(share, marks, query)) ? withGap(result, 'withheld') : result;
}

/**
 * Keeps an entry current if a treating colleague's versions of it are all filed in other categories, as key holders do; see
 * `../sharing/stray-versions.ts`. A version that the share does not list may be in order, and is reported as `replaced`.
 */
async function withStraysUpheld(
  share: SharedCompartments,
  { delegated }: Marks,
  hits: readonly Hit[],
  { isErased, sinceMs = 0, isFirstLook = false }: SharedQuery,
): Promise<readonly Hit[]> {
  const isDoubtful = ({ amendedBy, upheld }: Hit): boolean =>
    amendedBy !== null && !upheld && delegated.includes(toHex(amendedBy));
  if (isErased || !hits.some(isDoubtful)) return hits;
  const list = async (scope: Pick<SharedQuery, 'categories'>): Promise<Map<string, Hit>> => {
    const found = await share.search({ ...scope, keywords: '*', sinceMs, isFirstLook, isByPeople: true });
    return new Map(found.hits.map((hit) => [toHex(hit.recordId), hit]));
  };
  const all = await list({});
  const upheldOf = async ({ amendedBy, compartment: { category } }: Hit): Promise<Hit['upheld']> => {
    let last: Hit | undefined;
    for (let id = amendedBy; id !== null; id = last.amendedBy) {
      last = all.get(toHex(id));
      if (last === undefined || last.compartment.category === category) return undefined;
      // A hit names only one of its record's categories.
      if ((await list({ categories: [category] })).has(toHex(id))) return undefined;
    }
    return last && { recordId: last.recordId, header: last.header, isErased: false };
  };
  return await mapConcurrently(hits, async (hit) => {
    const upheld = isDoubtful(hit) ? await upheldOf(hit) : undefined;
    return upheld ? { ...hit, upheld } : hit;
  });
}

/** The answer never depends on the query's words, or it would confirm a guess about a withheld entry. */
async function hidesEntries(
  share: SharedCompartments,
  { all }: Marks,
  { keywords, anyOf: _anyOf, limit: _limit, ...scope }: SharedQuery,
): Promise<boolean> {
  if (scope.isErased) return false;
  const named = /^type:(\w+)$/.exec([keywords].flat()[0] ?? '')?.[1];
  // Tags ignore case, and an unconverted allergy has no tag of its type.
  const type = named?.replace(/^allergyintolerance$/i, 'AllergyIntolerance');
  const categories = share.categories
    .filter((name) => scope.categories?.includes(name) ?? true)
    .filter((name) => type === undefined || categoriesOfType(type).some((usual) => usual === name));
  if (categories.includes('allergy') && [...all.values()].includes('unconverted')) return true;
  const hidden = new Set([...all].flatMap(([id, mark]) => (hidesEntry(mark) ? [id] : [])));
  if (hidden.size === 0) return false;
  const isByPeople = scope.isByPeople === true || [...hidden].every((id) => share.isByPerson?.(id));
  const lists = async (listing: SharedQuery): Promise<boolean> =>
    (await share.search({ ...scope, ...listing, isByPeople })).hits.some(({ recordId }) =>
      hidden.has(toHex(recordId)),
    );
  if (categories.length > 0 && (await lists({ categories, keywords: '*' }))) return true;
  // A writer can file a resource under any category or study label.
  return type !== undefined && (await lists({ keywords: `type:${type}` }));
}
