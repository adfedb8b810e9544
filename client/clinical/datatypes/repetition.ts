/**
 * Decides whether a text already contains a phrase, so that a line does not repeat it. The test is literal:
 * the same words and numbers in the same order. When in doubt the phrase is repeated, since repetition is
 * harmless.
 */
import { ENGLISH_DISPLAY_MESSAGES } from '../wording/english.ts';
import { isEmptyPhrase, renderPhrase, type Phrase } from '../wording/phrase.ts';

/** Equivalent spellings, normalised on both sides of the comparison. */
const SPELLINGS: readonly (readonly [RegExp, string])[] = [
  [/\bonce\b/g, '1 time'],
  [/\btwice\b/g, '2 time'],
  [/\bone\b/g, '1'],
  [/\btwo\b/g, '2'],
  [/\bthree\b/g, '3'],
  [/\bfour\b/g, '4'],
  [/(?<=\d) (time )?(to|or) (?=\d)/g, '-'],
  [/\btime (daily|per day|each day)\b/g, 'time a day'],
  [/\btime (weekly|per week|each week)\b/g, 'time a week'],
  [/(?<=\d (tablet|capsule|mg) )daily\b/g, '1 time a day'],
  [/(?<=\d (tablet|capsule|mg) )weekly\b/g, '1 time a week'],
  [/\b(by mouth|orally|oral (route|use))\b/g, 'oral'],
];

/** Numbers, words and signs with a space around each. A range or a fraction such as `1-2` is one number. */
function tokens(phrase: Phrase): string {
  const found =
    renderPhrase(phrase, ENGLISH_DISPLAY_MESSAGES)
      .toLowerCase()
      .replaceAll(/(?<=\d) ?(?:[–-]|to|or) ?(?=\d)/g, '-')
      .match(/[.,]?\d+(?:[.,:/-]\d+)*|[\p{L}\p{M}]+|[/%<>≤≥+\p{No}]/gu) ?? [];
  const singular = found.map((token) => token.replace(/(?<=\p{L}{3})s$/u, '')).join(' ');
  return ` ${SPELLINGS.reduce((text, [spelling, form]) => text.replaceAll(spelling, form), singular)} `;
}

export const hasNumber = (text: Phrase): boolean => /\p{N}/u.test(tokens(text));

/** Whether `text` contains `phrase`. "0.5 mg", "5 mg/kg" and "not 5 mg" do not contain "5 mg". */
export function isSaidIn(text: Phrase, phrase: Phrase): boolean {
  if (isEmptyPhrase(text) || isEmptyPhrase(phrase)) return isEmptyPhrase(phrase);
  const [whole, part] = [tokens(text), tokens(phrase)];
  const start = whole.indexOf(part);
  return (
    start >= 0 &&
    part.trim() !== '' &&
    !/ (no|not|non|never|\/)$/.test(whole.slice(Math.max(0, start - 6), start)) &&
    !/^(\/|per) /.test(whole.slice(start + part.length, start + part.length + 4))
  );
}

/** The phrases that `text` does not already contain, without duplicates. */
export function notSaidIn(text: Phrase, phrases: readonly Phrase[]): Phrase[] {
  const fresh = phrases.filter((phrase) => !isSaidIn(text, phrase));
  return [...Map.groupBy(fresh, (phrase) => tokens(phrase).trim() || phrase).values()].flatMap((same) =>
    same.slice(0, 1),
  );
}
