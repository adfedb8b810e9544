/** The compartments of a record, and how they share its slots and search tags. */
import { RECORD_SLOTS_MAX, sha256, toHex, utf8 } from '#crypto';
import {
  documentWords,
  JUDGED_KEYWORD,
  KEY_INFORMATION_KEYWORDS,
  keywordsOf,
  KEYWORDS_MAX,
  MORE_WORDS_KEYWORD,
  partIdsOf,
  type Resource,
} from '#client/clinical';
import type { OpenedRecord } from './open-record.ts';
import { tryParseResource } from './resource-record.ts';
import type { QueuedRecord } from './seal-and-upload.ts';

/** The compartments of a record: each of its categories and labels, in each of its months. */
export interface Placement {
  readonly categories: readonly string[];
  readonly labels: readonly string[];
  readonly months: readonly string[];
}

/** A version of a resource that is stored, or that is part of the same upload. */
export interface Version {
  readonly resource: Resource | undefined;
  readonly placement: Placement;
  /** Whether it is a stored record that corrects another. */
  readonly isEdited?: boolean;
  /** The keywords that link a correction to its entry, and that this writer's next version keeps. */
  readonly links?: readonly string[];
}

/** A record's slots share its 64 search tags, so an entry that changes every month keeps only its first and latest months. */
const MONTHS_MAX = 4;
/**
 * Prefix of the keyword that lists a record's months, if it has several. The header cannot provide this list:
 * its slots can only be tested against a given month.
 */
const MONTHS_KEYWORD = 'filed:';

/** The months under which a stored record says that it is filed. */
export function monthsOf({ hit, keywords }: OpenedRecord): string[] {
  const listed = keywords.find(({ keyword }) => keyword.startsWith(MONTHS_KEYWORD))?.keyword;
  return distinct([...(listed?.slice(MONTHS_KEYWORD.length).split('.') ?? []), hit.compartment.period]);
}

/**
 * Assigns these compartments to a record, as far as its slots allow. Readers who lose access see that it was
 * replaced.
 */
export function placed<T extends QueuedRecord>(record: T, placement: Placement): T {
  const labels = distinct(placement.labels);
  const [category = record.category, ...categories] = distinct(placement.categories).slice(
    0,
    RECORD_SLOTS_MAX - labels.length,
  );
  const names = 1 + categories.length + labels.length;
  const room = Math.max(1, Math.min(MONTHS_MAX, Math.floor(RECORD_SLOTS_MAX / names)));
  const all = distinct(placement.months);
  const kept = all.length > room ? all.toSpliced(Math.max(1, room - 1), all.length - room) : all;
  const slots = names * kept.length;
  const [month = record.month, ...months] = kept;
  const keywords = record.keywords.filter((keyword) => !keyword.startsWith(MONTHS_KEYWORD));
  if (months.length > 0) keywords.unshift(MONTHS_KEYWORD + kept.join('.'));
  return {
    ...record,
    category,
    month,
    labels,
    alsoIn: { categories, months },
    keywords: fitWordsLast(record, keywords, slots),
  };
}

/** Like `fitKeywords`, but drops the resource's own words before any other keyword. */
export const fitWordsLast = (record: QueuedRecord, keywords: string[], slots: number): string[] =>
  fitKeywords(keywords.length * slots > KEYWORDS_MAX ? withWordsLast(record, keywords) : keywords, slots);

/** A reader can still match a resource's words after opening it, but not a keyword that its writer added. */
function withWordsLast({ resource: bytes, category, month }: QueuedRecord, keywords: string[]): string[] {
  const resource = bytes instanceof Uint8Array ? tryParseResource({ resource: bytes }) : undefined;
  const derived = new Set(
    resource && [...keywordsOf(resource, { category, month }), ...documentWords(resource)],
  );
  // The mark that vouches for a report's contained tests must go before any of them does.
  const rankOf = (keyword: string): number =>
    keyword === JUDGED_KEYWORD
      ? 2
      : Number(derived.has(keyword) && /^(?:contained:|[\p{L}\p{N}]+$)/u.test(keyword));
  return keywords.toSorted((a, b) => rankOf(a) - rankOf(b));
}

export const joined = (a: Placement, b: Placement): Placement => ({
  categories: distinct([...a.categories, ...b.categories]),
  labels: distinct([...a.labels, ...b.labels]),
  months: distinct([...a.months, ...b.months]),
});

/**
 * Truncates the keywords to fit each slot. A record that loses some is marked, so that a word search opens
 * it. The keywords by which programs and the key information find a record are the last to go.
 */
export function fitKeywords(keywords: readonly string[], slots: number): string[] {
  const [room, all] = [Math.floor(KEYWORDS_MAX / slots), distinct(keywords)];
  if (all.length <= room) return all;
  const structural = all.filter((keyword) =>
    /^(\*$|alert:|filed:|id:|replaces:|repeats:|type:|flag:)/.test(keyword),
  );
  const key = all.filter(
    (keyword) => !keyword.startsWith('type:') && KEY_INFORMATION_KEYWORDS.includes(keyword),
  );
  return distinct([MORE_WORDS_KEYWORD, ...structural, ...key.slice(0, 2), ...all]).slice(0, room);
}

export const distinct = (names: readonly string[]): string[] => [...new Set(names)];

export const placementOfQueued = ({ category, month, labels = [], alsoIn }: QueuedRecord): Placement => ({
  categories: [category, ...(alsoIn?.categories ?? [])],
  labels,
  months: [month, ...(alsoIn?.months ?? [])],
});

/** A keyword that stands for a name of any length and case. */
export const digestKeyword = (prefix: string, name: string): string =>
  `${prefix}:${toHex(sha256(utf8(name))).slice(0, 16)}`;

/** The keywords that a part has in common with its entries, so that whichever is written later finds the other. */
export const linkKeywords = (resource: Resource): string[] =>
  partIdsOf(resource).map((id) => digestKeyword('link', id));

/** Marks the parts that were filed with their entries, and so can be found by `linkKeywords`. */
export const LINKED_PART_KEYWORD = 'type:part';
