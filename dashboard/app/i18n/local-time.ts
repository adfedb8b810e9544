/**
 * Converts timestamps in records to the browser's time zone. The worker also uses this module, so it must not
 * import UI code.
 */
import { localDateTime, localStartMs, whenOf, type When } from '#base';
import type { Phrase } from '#client/clinical';

export { localDateTime };

/** The day, month or year of a record's date, for grouping. */
export const localDay = (written: string): string => localDateTime(written).slice(0, 10);

/** Where a record's date sorts among the reader's days; 0 if it has none. */
export const sortingMs = (written = ''): number => localStartMs(whenOf(written, Date.parse(written))) || 0;

export const newestFirst = (a: { when: When }, b: { when: When }): number =>
  localStartMs(b.when) - localStartMs(a.when);

/** Converts every timestamp in a phrase to the browser's time zone. */
export function localPhrase(phrase: Phrase): Phrase {
  if (typeof phrase === 'string') return phrase;
  if ('date' in phrase) {
    const { date, instant, after } = phrase;
    const local = instant === undefined ? localDateTime(date) : localDateTime(instant).slice(0, date.length);
    return after === undefined ? { date: local } : { date: local, after: localDateTime(after) };
  }
  if (!('word' in phrase)) return phrase.map(localPhrase);
  const facts = Object.entries(phrase.facts ?? {}).map(([name, fact]): [string, Phrase | number] => [
    name,
    typeof fact === 'number' ? fact : localPhrase(fact),
  ]);
  return { word: phrase.word, facts: Object.fromEntries(facts) };
}
