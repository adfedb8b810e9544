/**
 * Converts timestamps in records to the browser's time zone. The worker also uses this module, so it must not
 * import UI code.
 */
import type { Phrase } from '#client/clinical';

const INSTANT = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(?::\d\d(?:\.\d+)?)?\s*(Z|[+-]\d\d:?\d\d)$/;

const two = (value: number): string => String(value).padStart(2, '0');

/**
 * Converts `2026-12-24T09:00:00Z` to `2026-12-24T10:00` in Berlin. Dates, times without a zone and invalid
 * dates are returned unchanged.
 */
export function localDateTime(written: string): string {
  const [, day, clock, zone] = INSTANT.exec(written.trim()) ?? [];
  if (day === undefined || zone === undefined || new Date(day).getUTCDate() !== Number(day.slice(8)))
    return written;
  const at = new Date(`${day}T${clock}${zone.replace(/(\d\d)(\d\d)/, '$1:$2')}`);
  if (Number.isNaN(at.getTime())) return written;
  const year = String(at.getFullYear()).padStart(4, '0');
  return `${year}-${two(at.getMonth() + 1)}-${two(at.getDate())}T${two(at.getHours())}:${two(at.getMinutes())}`;
}

/** The day, month or year of a record's date, for grouping. */
export const localDay = (written: string): string => localDateTime(written).slice(0, 10);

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
