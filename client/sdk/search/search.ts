import { normaliseKeyword, toHex, type CID, type CompartmentName, type DelegateCompartment } from '#crypto';
import { rangeFaultOf, searchKeywordsOf, searchTermsOf } from '#client/clinical';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { LogRecord } from './lane-log.ts';
import type { SearchGap } from './search-gaps.ts';
import type { SearchSeed } from './tag-match.ts';
import { searchLocally } from './local-search.ts';
import { searchRemotely } from './remote-search.ts';
import { errorFor } from '#node/api';
import { uniqueBy } from '../collections.ts';

/** One line in the patient's audit list stands for the searches of one person for so long. */
export const SEARCH_WINDOW_MS = 3_600_000;

/** A record that a search found, not yet opened. Every field except `compartment` is proven by the ledger. */
export interface Hit {
  readonly recordId: Uint8Array;
  readonly patient: Uint8Array;
  readonly header: CID;
  /** Signer of the anchor. */
  readonly writer: Uint8Array;
  readonly sequence: number;
  readonly previous: Uint8Array | null;
  /** The newer version, if there is one. */
  readonly amendedBy: Uint8Array | null;
  readonly height: number;
  readonly timeMs: number;
  readonly compartment: CompartmentName;
}

/** The result of a search. An empty result means "none" only if it is `complete`. */
export interface SearchResult {
  /** In the order of the compartments that were named, then of the lanes; of a whole life the newest first. */
  readonly hits: readonly Hit[];
  /** Every record committed up to this height is in `hits`. */
  readonly height: number;
  /** True when nothing can have been left out of what was asked for. False at `limit`, too. */
  readonly complete: boolean;
  /** Why it is not `complete`, when searching again would not help. */
  readonly gap?: SearchGap;
  /** (compartment, writer) rows that were looked through to their end. */
  readonly lanes: number;
  /** What the answer rests on: records whose anchors are proven here, or proven presences and absences of tags. */
  readonly proofs: number;
  /**
   * Where keywords were compared: on this device, so that no node heard of them; or by questions to the node, keyed hashes
   * whose answers show it which records match. That is so for devices that stream. A node that has no log
   * to give is asked only what lists the records; it hears no word unless the caller chose `matching: 'questions'`.
   */
  readonly matched: 'device' | 'questions';
}

/** A compartment as far as a search needs it. */
export type SearchCompartment = Pick<DelegateCompartment, 'name' | 'ix'>;

export interface SearchInit {
  readonly patient: Uint8Array;
  /**
   * The compartments to search, of whatever origin: owners and delegates run the same code. Or the seeds of whole
   * generations: then every month of a life is searched.
   */
  readonly compartments?: readonly SearchCompartment[];
  readonly seeds?: readonly SearchSeed[];
  /** All that the asker has, beside those to be searched: a record that none of them lists makes the search incomplete. */
  readonly held?: readonly SearchSeed[];
  /** Records from before this block may be out of reach without making the search incomplete. */
  readonly completeFromHeight?: number;
  /** For a delegate: whether a record of the log may lie in a compartment that the grant should have and lacks. */
  readonly isOutOfReach?: (record: Pick<LogRecord, 'height' | 'kitSerial'>) => boolean;
  /** Keywords that must all match; a text is cut as `searchTermsOf` does. `*` lists, `8867-4>=100` is a range. */
  readonly keywords: string | readonly string[];
  /** Beside them, keywords of which one is enough. */
  readonly anyOf?: readonly string[];
  /** Leaves out devices that stream, who write measurements alone. */
  readonly isByPeople?: boolean;
  /** Most hits; all that there are unless it is given. */
  readonly limit?: number;
  /** Only what was anchored from then on: of a long life little has to be fetched for that. */
  readonly sinceMs?: number;
  /** With `sinceMs`: only what is filed under `all`, or under the month of its anchor or one beside it. */
  readonly isFiledNow?: boolean;
  /**
   * Never waits for the whole log, of which the newest part comes first: finds what is in the part that is here, and is
   * `complete` when nothing can be missing. Of a whole life it takes `sinceMs`.
   */
  readonly isFirstLook?: boolean;
  /** See `SearchResult.matched`; that of the connection when absent. */
  readonly matching?: 'device' | 'questions';
}

/** What to look for, checked. */
export interface SearchTask extends Pick<
  SearchInit,
  | 'patient'
  | 'compartments'
  | 'seeds'
  | 'held'
  | 'completeFromHeight'
  | 'isOutOfReach'
  | 'isByPeople'
  | 'isFirstLook'
  | 'isFiledNow'
  | 'matching'
> {
  readonly sinceMs?: number;
  /** Each is met by any of its keywords. */
  readonly terms: readonly (readonly string[])[];
  readonly limit: number;
  /** No question may depend on a word: a node must gain nothing by withholding the log. */
  readonly hidesWords?: boolean;
}

/**
 * Searches where the keys are (SCHEME 6): the anchors of the patient's records are taken whole, proven by their blocks and
 * by the counts of all lanes, and tags are compared here.
 * A range is found by buckets: `isInRangesOf` of what was opened makes it exact.
 * @throws ClientError `input-invalid` when nothing in the keywords can be searched, or for a range that is none
 * (`reason`: `range-form`, `range-code`, `range-number`, `range-reversed`); `proof-invalid`
 */
export async function search(
  connection: Connection,
  init: SearchInit,
  options: CallOptions = {},
): Promise<SearchResult> {
  const task = { ...init, terms: parseTerms(init), limit: init.limit ?? Number.POSITIVE_INFINITY };
  const found = await searchFor(connection, task, options);
  const { erased } = connection;
  return { ...found, hits: found.hits.filter(({ recordId }) => !erased.has(toHex(recordId))) };
}

async function searchFor(
  connection: Connection,
  task: SearchTask,
  options: CallOptions,
): Promise<SearchResult> {
  const isOnDevice = (task.matching ?? connection.matching) === 'device';
  if (isOnDevice) {
    const found = await searchLocally(connection, task, options);
    if (found !== undefined) return found;
  }
  const asked = await searchRemotely(connection, { ...task, hidesWords: isOnDevice }, options);
  return { ...asked, hits: asked.hits.filter(({ timeMs }) => timeMs >= (task.sinceMs ?? 0)) };
}

/** A list of everything, or of one type: by far the most searches, which need no cutting into words and ranges. */
const LISTING = /^(?:\*|type:[a-z]+)$/i;
const KEYWORD = /^(?:[a-z]+:[\w.-]+|\p{L}[\p{L}\p{M}]+)$/u;

/** @throws ClientError `input-invalid` */
function parseTerms({ keywords, anyOf = [] }: SearchInit): SearchTask['terms'] {
  const texts = [keywords].flat();
  const isListing = texts.length > 0 && texts.every((text) => LISTING.test(text));
  if (!isListing || !anyOf.every((one) => KEYWORD.test(one))) return parseTypedTerms(texts, anyOf);
  const listed = [...new Set(texts.map(normaliseKeyword))].map((keyword) => [keyword]);
  return anyOf.length === 0 ? listed : [...listed, [...new Set(anyOf.map(normaliseKeyword))]];
}

/**
 * What somebody typed, as terms that must all be met, each by any of its keywords; of `anyOf` one is enough.
 * @throws ClientError `input-invalid`
 */
function parseTypedTerms(texts: readonly string[], anyOf: readonly string[]): string[][] {
  // A range that is none would be searched for as words, find nothing and look like a proof that nothing is there.
  const fault = texts.map(rangeFaultOf).find((one) => one !== undefined);
  if (fault !== undefined) throw errorFor(fault);
  const listed = texts.flatMap(searchTermsOf);
  const either = anyOf.length === 0 ? [] : [anyOf.flatMap(searchKeywordsOf)];
  const terms = uniqueBy([...listed, ...either], (term) => term.join(' '));
  if (terms.length === 0) throw errorFor('no-keyword');
  return terms;
}
