import { toHex } from '#crypto';
import {
  CONVERSATION_KEYWORD,
  documentMatches,
  MORE_WORDS_KEYWORD,
  searchTermsOf,
  splitQueryWords,
} from '#client/clinical';
import type { OpenedRecord } from '../store/open-record.ts';
import { tryParseResource } from '../store/resource-record.ts';
import type { Hit, SearchResult } from './search.ts';

type Found = Pick<SearchResult, 'hits' | 'complete'>;

/** A reader's search and open functions, limited to the categories and months of the query. */
interface Reader {
  search(keywords: readonly string[], anyOf?: readonly string[]): Promise<Found>;
  open(hits: readonly Hit[]): Promise<readonly OpenedRecord[]>;
}

/**
 * Adds the documents that have the words of a query in their text but not among their search tags. The choice
 * of documents to open does not depend on the words, so the node learns nothing about them.
 */
export async function withTextMatches<Result extends Found>(
  found: Result,
  { keywords, anyOf = [] }: { readonly keywords: readonly string[]; readonly anyOf?: readonly string[] },
  reader: Reader,
): Promise<Result> {
  // Dates, ranges and codes narrow the candidates. Every word is looked for in their text, also a known term.
  const { words, others: rest } = splitQueryWords(keywords.join(' '));
  const { others = [], known = [] } = Object.groupBy(rest, (part) =>
    /[-:|*<=>]/.test(part) ? 'others' : 'known',
  );
  const terms = [...[...words, ...known].flatMap(searchTermsOf), ...(anyOf.length === 0 ? [] : [anyOf])];
  if (terms.length === 0) return found;
  const long = await findPartlyTagged(reader, others);
  if (long.hits.length === 0) return found;
  const ids = new Set(found.hits.map(({ recordId }) => toHex(recordId)));
  const matches = (await reader.open(long.hits)).filter((record) => {
    const { recordId, compartment } = record.hit;
    const context = { category: compartment.category, month: compartment.period };
    return !ids.has(toHex(recordId)) && documentMatches(tryParseResource(record), terms, context);
  });
  const hits = [...found.hits, ...matches.map(({ hit }) => hit)];
  return { ...found, hits, complete: found.complete && long.complete };
}

/** Finds the long texts, and the messages of earlier releases, whose programs gave them no tags for their words. */
async function findPartlyTagged(reader: Reader, others: readonly string[]): Promise<Found> {
  const found = await reader.search(['*', ...others], [MORE_WORDS_KEYWORD, 'type:communication']);
  if (!found.hits.some(({ compartment }) => compartment.category === 'other')) return found;
  const idsWith = async (keyword: string): Promise<Set<string>> =>
    new Set((await reader.search([keyword])).hits.map(({ recordId }) => toHex(recordId)));
  const [tagged, long] = await Promise.all([idsWith(CONVERSATION_KEYWORD), idsWith(MORE_WORDS_KEYWORD)]);
  return {
    ...found,
    hits: found.hits.filter(({ recordId }) => long.has(toHex(recordId)) || !tagged.has(toHex(recordId))),
  };
}
