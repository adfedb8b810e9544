/** The sentences in which a search found its words, so that "no stroke" is not read as a diagnosis. */
import { mapOwnText, ownTextOf, type Phrase } from '../wording/phrase.ts';
import { foldText, hasWord, mergeSpans, spansOf, type SearchTerms, type TextSpan } from './text-matching.ts';

/** Stands before and after each match in a sentence. It is a noncharacter, and is removed from the record's own text. */
export const MATCH_MARK = '\uFDD0';

const SENTENCES_MAX = 3;
/** The characters kept around a match in a long sentence. A negation usually comes before its word. */
const CONTEXT = { before: 240, after: 160 };

/**
 * A sentence that is too long misleads less than one that is cut. A single line break, a question mark, a colon and the full
 * stop of a short word therefore end none: "no evid. of", "V.a. Apoplex", "Stroke? No".
 */
const SENTENCE_END = new RegExp(
  [
    /(?<=\p{L}{5}[.!]|\d{4}\.)\s+(?=[^\p{Ll}\d\s])/u,
    /(?<=[。！])/u,
    /(?<=[^:\s])[^\S\n]*\n\s*\n/u,
    /(?<=\|)[^\S\n]*\n|\n(?=\|)/u,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gu',
);
/** A short first line without a full stop, or a line that ends in a colon. */
const HEADING = /^[^.\n]{1,60}\n|: *\n/;
const NEXT_ITEM = /^[.!][^\S\n]*(?:\n[^\S\n]*)?[^\s|]$/;
/** The separators with which the display joins independent statements. */
const SEPARATORS: ReadonlySet<Phrase> = new Set(['; ', '\n']);

/** Up to three sentences of these passages with their matches marked. Together they have as many of the terms as possible. */
export function markedSentences(passages: readonly Phrase[], terms: SearchTerms): Phrase[] {
  const termsIn = (phrase: Phrase): SearchTerms => {
    const folded = foldText(ownTextOf(phrase));
    return terms.filter((term) => term.some((keyword) => hasWord(folded, keyword)));
  };
  let left = passages
    .filter((passage) => termsIn(passage).length > 0)
    .flatMap((passage, place) =>
      splitSentences(passage).map((sentence) => ({
        sentence,
        place,
        isSource: typeof passage === 'string',
        found: termsIn(sentence),
      })),
    )
    .filter(({ found }) => found.length > 0);
  const [chosen, shown] = [[] as Phrase[], new Set<readonly string[]>()];
  const gain = ({ found }: (typeof left)[number]): number => found.filter((term) => !shown.has(term)).length;
  while (left.length > 0 && chosen.length < SENTENCES_MAX) {
    const best = left.reduce((a, b) => (gain(b) > gain(a) ? b : a));
    chosen.push(best.sentence);
    for (const term of best.found) shown.add(term);
    left = left.filter(
      (one) =>
        one !== best &&
        (gain(one) > 0 || !isRepeat(one.sentence, best.sentence, one.isSource || one.place === best.place)),
    );
  }
  return chosen.map((sentence) => mapOwnText(sentence, (text) => excerptOf(text, terms)));
}

/**
 * A list shows the beginning of a file after its description, and the key information quotes its rows.
 * @param isOriginal whether `later` cannot be such a copy, like the plain text of a file or a section
 */
function isRepeat(later: Phrase, chosen: Phrase, isOriginal: boolean): boolean {
  const [one, other] = [clausesOf(later), clausesOf(chosen)];
  if (isOriginal) return one.join('') === other.join('');
  return (
    other.join('').startsWith(one.join('')) ||
    delimited(other).includes(delimited(one)) ||
    endsWithClauses(other, one) ||
    endsWithClauses(one, other)
  );
}

const clausesOf = (sentence: Phrase): string[] =>
  ownTextOf(sentence)
    .split(/[\n.:;|/]/)
    .map((clause) => clause.replaceAll(/[^\p{L}\p{N}]+/gu, ''));

const delimited = (clauses: readonly string[]): string => `|${clauses.filter(Boolean).join('|')}|`;

/** Only whole clauses count, because "No DVT" does not repeat "DVT". */
function endsWithClauses(clauses: readonly string[], ending: readonly string[]): boolean {
  const wanted = ending.join('');
  return clauses.reduceRight((tail, one) => (tail.length < wanted.length ? one + tail : tail), '') === wanted;
}

const atomsOf = (phrase: Phrase): Phrase[] =>
  typeof phrase === 'object' && 'length' in phrase ? phrase.flatMap(atomsOf) : [phrase];

/** Splits a text. The lines and sentences under a heading stay with it. */
export function sentencesOf(text: string): string[] {
  const sentences: string[] = [];
  let start = 0;
  for (const { 0: gap, index } of text.matchAll(SENTENCE_END)) {
    const [sentence, next] = [text.slice(start, index), index + gap.length];
    const isItem = NEXT_ITEM.test(text.slice(index - 1, next + 1));
    if (index === text.length || (isItem && sentence.length < CONTEXT.before && HEADING.test(sentence)))
      continue;
    sentences.push(sentence);
    start = next;
  }
  return [...sentences, text.slice(start)];
}

/** Our own words stay in their sentence, because a label such as "Do not" can reverse it. */
function splitSentences(passage: Phrase): Phrase[] {
  const sentences: Phrase[][] = [[]];
  for (const atom of atomsOf(passage)) {
    if (SEPARATORS.has(atom)) sentences.push([]);
    else if (typeof atom === 'string') {
      const [first = '', ...others] = sentencesOf(atom);
      sentences.at(-1)?.push(first);
      for (const other of others) sentences.push([other.trimStart()]);
    } else sentences.at(-1)?.push(atom);
  }
  return sentences;
}

/** The parts of a text around these matches, in order. Matches that are listed earlier take precedence. */
function windowsAround(matches: readonly TextSpan[]): TextSpan[] {
  const windows: TextSpan[] = [];
  for (const [start, end] of matches)
    if (windows.length < SENTENCES_MAX && !windows.some(([from, to]) => from <= start && end <= to))
      windows.push([Math.max(0, start - CONTEXT.before), end + CONTEXT.after]);
  return windows.length === 0 ? [[0, CONTEXT.after]] : mergeSpans(windows);
}

function excerptOf(written: string, terms: SearchTerms): string {
  const text = written
    .replaceAll(MATCH_MARK, '')
    .replaceAll(/\s+/g, (gap) => (gap.includes('\n') ? '\n' : ' '));
  const spans = spansOf(text, terms.flat());
  const matched = spans.map(([start, end]) => foldText(text.slice(start, end)));
  const firsts = new Set(
    terms.map((term) => matched.findIndex((one) => term.some((word) => hasWord(one, word)))),
  );
  const windows = windowsAround([...spans.filter((_, i) => firsts.has(i)), ...spans]);
  const parts = windows.map(([from, to]) => {
    const cuts = [from, ...spans.filter(([start, end]) => from <= start && end <= to).flat(), to];
    const marked = cuts.slice(1).map((cut, i) => text.slice(cuts[i], cut));
    return `${from > 0 ? '…' : ''}${marked.join(MATCH_MARK)}${to < text.length ? '…' : ''}`;
  });
  return parts
    .join(' ')
    .replaceAll(/^\n+|\n+$/g, '')
    .replaceAll(/\n(?=\uFDD0?\p{Ll})/gu, ' ')
    .replaceAll('\n', ' / ')
    .toWellFormed();
}
