/**
 * A delegate's own program can test a guessed word against the search tags of a withheld record. A restricted entry
 * therefore gets no tags for its content, and readers who may open it match it after opening.
 */
import { normaliseKeyword, toHex } from '#crypto';
import {
  documentWords,
  KEY_INFORMATION_KEYWORDS,
  KEYWORDS_MAX,
  keywordsOf,
  localKeywords,
  type Resource,
} from '#client/clinical';
import type { OpenedRecord } from '../store/open-record.ts';
import { tryParseResource } from '../store/resource-record.ts';
import { parseTerms, type Hit, type SearchInit, type SearchResult } from '../search/search.ts';

const UNTAGGED_KEYWORD = 'text:none';
const STRUCTURAL =
  /^(?:\*|hl7$|flag:abnormal$|(?:type|category|month|author|alert|text|id|link|filed|replaces|summary|message|marks|file[\w-]*):)/;
/** The emergency summary finds a directive or a blood group by these. */
const KEY_KEYWORDS: ReadonlySet<string> = new Set(KEY_INFORMATION_KEYWORDS.map(normaliseKeyword));

const isAboutContent = (keyword: string): boolean => !STRUCTURAL.test(keyword) && !KEY_KEYWORDS.has(keyword);

const contentKeywords = (resource: Resource): string[] =>
  [
    ...keywordsOf(resource, { category: '', month: '' }),
    ...documentWords(resource),
    ...localKeywords(resource),
  ].filter(isAboutContent);

/** Removes the keywords that a reader can derive again from the resource. */
export function withoutContentKeywords(resource: Resource, keywords: readonly string[]): readonly string[] {
  const derived = new Set(contentKeywords(resource));
  const kept = keywords.filter((keyword) => !derived.has(keyword));
  return [...new Set([UNTAGGED_KEYWORD, ...kept])].slice(0, KEYWORDS_MAX - 1);
}

type Query = Pick<SearchInit, 'keywords' | 'anyOf' | 'limit' | 'isErased'>;

/** Whether a search can miss a record that has no tags for its content. */
export const asksAboutContent = (query: Query): boolean =>
  query.isErased !== true && parseTerms(query).flat().some(isAboutContent);

/** Adds the matches among the records without content tags. Which of them are opened does not depend on the words. */
export async function withUntagged<Q extends Query>(
  found: SearchResult,
  query: Q,
  reader: {
    search(query: Omit<Q, 'limit'>): Promise<SearchResult>;
    open(hits: readonly Hit[]): Promise<readonly OpenedRecord[]>;
  },
): Promise<SearchResult> {
  const { limit, ...scope } = query;
  const untagged = await reader.search({ ...scope, keywords: [UNTAGGED_KEYWORD], anyOf: [] });
  if (untagged.hits.length === 0) return found;
  const [terms, opened] = [parseTerms(query), await reader.open(untagged.hits)];
  const known = new Set(found.hits.map(({ recordId }) => toHex(recordId)));
  const matches = opened.filter((record) => {
    const resource = tryParseResource(record);
    const own = new Set([
      ...record.keywords.map(({ keyword }) => keyword),
      ...(resource ? contentKeywords(resource) : []),
    ]);
    return (
      !known.has(toHex(record.hit.recordId)) &&
      terms.every((term) => term.some((keyword) => own.has(keyword)))
    );
  });
  const hits = [...found.hits, ...matches.map(({ hit }) => hit)];
  if (matches.length > 0) hits.sort((a, b) => b.height - a.height || b.sequence - a.sequence);
  const isWhole = opened.length === untagged.hits.length && hits.length <= (limit ?? hits.length);
  return { ...found, hits: hits.slice(0, limit), complete: found.complete && isWhole };
}
