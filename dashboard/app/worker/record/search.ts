import { toHex } from '#crypto';
import type { Hit, OpenedRecord } from '#client/sdk';
import { isInRangesOf, plainWordsOf, searchedWordsIn, similarWords } from '#client/clinical';
import type { Self } from './chart-access.ts';
import { hitsOf, openAll, openedOf } from './find-and-open.ts';
import type { ChartInit, Found } from './find-and-open.ts';
import { holdingRecords } from './key-information.ts';
import { resourceIn } from './resource-view.ts';

/** Opened for their words, beside the key information: the others are found by these words as well. */
const READ_MAX = 500;

/** What was looked for in the place of words that stand nowhere. */
export interface Similar {
  /** Of the record; empty when none is like them. */
  words: string[];
  /** Not all of its words are known here. */
  isPartly: boolean;
}

/**
 * Finds what has all that was typed. A word that no record has is completed or put right by the words of the record, on this
 * device: which records are opened for that does not depend on what was typed.
 */
export async function searchFor(
  self: Self,
  init: ChartInit,
  keywords: readonly string[],
): Promise<Found & { similar: Similar | null }> {
  const exact = await hitsOf(self, { ...init, keywords });
  const { words, others } = plainWordsOf(keywords.join(' '));
  const unknown = exact.hits.length > 0 ? [] : await unknownAmong(self, init, words);
  if (unknown.length === 0) return { ...exact, similar: null };
  const { known, isPartly } = await wordsIn(self);
  const choices = unknown.map((word) => similarWords(word, known));
  if (choices.some((some) => some.length === 0)) return { ...exact, similar: { words: [], isPartly } };
  const rest = ['*', ...others, ...words.filter((word) => !unknown.includes(word))];
  const each = await Promise.all(choices.map((anyOf) => hitsOf(self, { ...init, keywords: rest, anyOf })));
  return { ...each.reduce(inBoth), similar: { words: choices.flat(), isPartly } };
}

/** Leaves out what a search for a range or a day found beside it. */
export const meantAmong = (records: readonly OpenedRecord[], keywords: readonly string[]): OpenedRecord[] =>
  records.filter((record) => isInRangesOf(keywords, resourceIn(record)));

async function unknownAmong(self: Self, init: ChartInit, words: readonly string[]): Promise<string[]> {
  const alone = await Promise.all(
    words.map((word) => hitsOf(self, { ...init, keywords: [word], isByPeople: true })),
  );
  return words.filter((_, i) => alone[i]?.hits.length === 0);
}

/** Under a share nothing is opened for it: each opening takes all institutions, and tells the patient of it. */
async function wordsIn(self: Self): Promise<{ known: Set<string>; isPartly: boolean }> {
  const { hits } = await hitsOf(self, { isByPeople: true });
  if (self.share === undefined) {
    await holdingRecords(self);
    const monthOf = ({ compartment }: Hit): string => compartment.period;
    await openAll(self, hits.toSorted((a, b) => monthOf(b).localeCompare(monthOf(a))).slice(0, READ_MAX));
  }
  const opened = openedOf(self);
  const patient = toHex(self.patient);
  const records = [...opened.values()].filter(({ hit }) => toHex(hit.patient) === patient);
  return {
    known: new Set(records.flatMap(wordsOfRecord)),
    isPartly: hits.some(({ recordId }) => !opened.has(toHex(recordId))),
  };
}

const read = new WeakMap<Uint8Array, string[]>();

function wordsOfRecord(record: OpenedRecord): string[] {
  const words = read.get(record.resource) ?? searchedWordsIn(resourceIn(record));
  read.set(record.resource, words);
  return words;
}

function inBoth(one: Found, other: Found): Found {
  const ids = new Set(other.hits.map(({ recordId }) => toHex(recordId)));
  const gap = one.gap ?? other.gap;
  return {
    ...(gap === undefined ? {} : { gap }),
    hits: one.hits.filter(({ recordId }) => ids.has(toHex(recordId))),
    height: Math.min(one.height, other.height),
    complete: one.complete && other.complete,
    matched: one.matched === 'questions' ? 'questions' : other.matched,
  };
}
