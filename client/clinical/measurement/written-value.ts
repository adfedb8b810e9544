/** Reads a number that was sent as text, such as `>10.0`, `7,5 mmol/L`, `1 250` or `7.6 !`. */
import { isAmbiguousNumber, parseNumberCell, splitComparator } from '../datatypes/parse-value.ts';

export interface WrittenValue {
  readonly value: number;
  readonly comparator: string | undefined;
  /** The unit, or undefined if the text has none. */
  readonly unit: string | undefined;
  /** The words beside the number and its unit, which may be flags. */
  readonly remarks: readonly string[];
}

const TEXT_LENGTH_MAX = 120;
const WORDS_MAX = 8;
/** The number must end at a space, a unit or a mark: `2+`, `3-5` and `1:160` are not numbers. */
const NUMBER_AND_REST =
  /^=?\s*(-?\d+(?:[.,'’]\d+|\s\d{3}(?![\d^*/]))*(?:[eE][+-]?\d{1,2}(?!\d|\s*\/))?)(?=$|[\s\p{L}%°×/!*↑↓(])(.*)$/su;

/** Parses a value from text. Returns undefined unless the text has exactly one unambiguous number. */
export function parseWrittenValue(text: string, isUnit: (unit: string) => boolean): WrittenValue | undefined {
  if (text.length > TEXT_LENGTH_MAX) return undefined;
  const [comparator, bound] = splitComparator(text.trim());
  const [, digits = '', rest = ''] = NUMBER_AND_REST.exec(bound.replace(/^\s*\.(?=\d)/, '0.')) ?? [];
  const value = isAmbiguousNumber(digits, undefined) ? undefined : parseNumberCell(digits, false);
  // Punctuation may be part of a unit, as in `x10(3)/mcL`.
  const spaced: string[] = rest.match(/\S+/g) ?? [];
  const words = findUnit(spaced, isUnit) ? spaced : spaced.flatMap(withoutPunctuation);
  if (value === undefined || words.length > WORDS_MAX) return undefined;
  const [from = 0, to = 0] = findUnit(words, isUnit) ?? [];
  const remarks = words.toSpliced(from, to - from).flatMap(withoutPunctuation);
  if (remarks.some((word) => /\d/.test(word))) return undefined;
  return { value, comparator, unit: to === 0 ? undefined : words.slice(from, to).join(' '), remarks };
}

/** An initial keeps its full stop, because "A.M." and "L. arm" hold no flag. */
const withoutPunctuation = (word: string): string[] =>
  word.split(/[()[\],;!↑↓]|(?:\*|(?<!(?:^|[.([])[A-Z])\.)(?!\d)/).filter((piece) => piece !== '');

/** The longest run of words that is a unit. */
function findUnit(words: readonly string[], isUnit: (unit: string) => boolean): [number, number] | undefined {
  for (let length = words.length; length > 0; length -= 1)
    for (let from = 0; from + length <= words.length; from += 1)
      if (isUnit(words.slice(from, from + length).join(' '))) return [from, from + length];
  return undefined;
}
