/**
 * Expands abbreviations, brands and synonyms in a query. The query is expanded, not the index, so that records written by
 * any release are found.
 */
import { ANALYTES } from '../laboratory/analyte-table.ts';
import { analyteByName } from '../laboratory/analytes.ts';
import { EQUIVALENT_TERMS, WIDER_TERMS } from '../codes/clinical-terms.ts';
import { wordsOf } from '../wording/tokenizer.ts';

/** One or more words of a query that belong together. */
export interface QueryPhrase {
  readonly words: readonly string[];
  /** The phrase's synonyms; undefined if it is not a known term. */
  readonly names?: readonly string[];
}

const PHRASE_WORDS_MAX = 4;
/** Maximum terms per phrase. Each multi-word name multiplies the number of terms by its word count. */
const TERMS_MAX = 16;

const keyOf = (name: string): string => wordsOf(name).join(' ');
const split = (names: string): string[] => names.split('; ');

/**
 * Whether a name can be searched for. The index has no single letters, so "Vitamin D" would be reduced to
 * "vitamin".
 */
const isSearchable = (name: string): boolean =>
  wordsOf(name).length > (/\b\p{L}\b/u.test(name) && name.length > 1 ? 1 : 0);

/**
 * Whether a name is distinctive enough to add to a query. In a record, "mg", "MS" and "got" usually mean
 * something else, so they are expanded when typed but never added as synonyms.
 */
const isDistinctive = (name: string): boolean =>
  name.length > 2
    ? !['GOT', 'PAD', 'ICD', 'ASA', 'PPM', 'SOB'].includes(name)
    : ['AF', 'CT', 'TB', 'Hb'].includes(name);

let vocabulary: Map<string, string[]> | undefined;

function buildVocabulary(): Map<string, string[]> {
  const groups = [...ANALYTES.map(({ name, aliases }) => [name, ...aliases]), ...EQUIVALENT_TERMS.map(split)];
  const entries = [
    ...groups.map((names) => [names, names] as const),
    ...Object.entries(WIDER_TERMS).map(([typed, found]) => [split(typed), split(found)] as const),
  ];
  const built = new Map<string, string[]>();
  for (const [typed, found] of entries)
    for (const key of typed.filter(isSearchable).map(keyOf))
      built.set(key, [...new Set([...(built.get(key) ?? []), ...found.filter(isDistinctive)])]);
  return built;
}

/** Groups words into the longest known terms, such as "heart attack". Any other word forms its own phrase. */
export function queryPhrases(words: readonly string[]): QueryPhrase[] {
  vocabulary ??= buildVocabulary();
  const phrases: QueryPhrase[] = [];
  for (let start = 0; start < words.length;) {
    let length = Math.min(PHRASE_WORDS_MAX, words.length - start);
    while (length > 1 && !vocabulary.has(words.slice(start, start + length).join(' '))) length -= 1;
    const phrase = words.slice(start, start + length);
    const names = vocabulary.get(phrase.join(' '));
    phrases.push(names === undefined ? { words: phrase } : { words: phrase, names });
    start += length;
  }
  return phrases;
}

/**
 * The synonyms to add to a search, excluding any that a shorter one already matches or that would need too
 * many terms.
 */
export function addedNames({ words, names = [] }: QueryPhrase): string[] {
  const kept = [words];
  let terms = words.length;
  return names
    .filter(isSearchable)
    .toSorted((a, b) => wordsOf(a).length - wordsOf(b).length)
    .filter((name) => {
      const own = wordsOf(name);
      const isCovered = kept.some((other) => other.every((word) => own.includes(word)));
      if (isCovered || terms * own.length > TERMS_MAX) return false;
      terms *= own.length;
      kept.push(own);
      return true;
    });
}

/**
 * Expands a phrase into terms that must all match, each by any of its keywords. "AF or (atrial and
 * fibrillation)" becomes "(AF or atrial) and (AF or fibrillation)".
 */
export function expandPhrase(phrase: QueryPhrase): string[][] {
  const codes = (phrase.names ?? [])
    .flatMap((name) => analyteByName(name)?.codes ?? [])
    .map((code) => `loinc:${code}`);
  return [phrase.words, ...addedNames(phrase).map(wordsOf)]
    .reduce<string[][]>((terms, words) => terms.flatMap((term) => words.map((word) => [...term, word])), [[]])
    .map((term) => [...new Set([...term, ...codes])]);
}
