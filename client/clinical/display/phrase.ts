import type { DisplayMessageKey } from './english.ts';

/**
 * What a person reads, before it is in her language: the record's own words stay as they are, ours are named by key,
 * and a date is kept as it was written. Arrays stand side by side. Plain data, so that it goes from a worker to a page.
 */
export type Phrase =
  | string
  | readonly Phrase[]
  | { readonly word: DisplayMessageKey; readonly facts?: Facts }
  | {
      readonly date: string;
      /** The date before it, whose day need not be said again. */ readonly after?: string;
    };
type Facts = Readonly<Record<string, Phrase | number>>;

export const keyedPhrase = (word: DisplayMessageKey, facts?: Facts): Phrase =>
  facts === undefined ? { word } : { word, facts };

export const isEmptyPhrase = (phrase: Phrase | null | undefined): boolean =>
  phrase == null || phrase === '' || (Array.isArray(phrase) && phrase.every(isEmptyPhrase));

/** Phrases with something between them; what is empty is left out, and '' is what remains of nothing. */
export function joinPhrases(phrases: readonly (Phrase | null | undefined)[], between = ', '): Phrase {
  const [first, ...others] = phrases.filter((phrase): phrase is Phrase => !isEmptyPhrase(phrase));
  return first === undefined
    ? ''
    : others.length === 0
      ? first
      : [first, ...others.flatMap((one) => [between, one])];
}

/** What two codes or entries say alike is said once. */
export function uniquePhrases(phrases: readonly Phrase[]): Phrase[] {
  return [...new Map(phrases.map((phrase) => [JSON.stringify(phrase), phrase])).values()];
}
