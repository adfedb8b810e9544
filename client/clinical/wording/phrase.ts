import { localDateTime } from '#base';
import type { DisplayMessage, DisplayMessageKey, DisplayMessages } from './english.ts';

/**
 * Display text before translation. The record's own text is kept as it is, our messages are referenced by
 * key, and dates are kept as written. Array elements are concatenated. It is plain data, so a worker can send
 * it to a page.
 */
export type Phrase =
  | string
  | readonly Phrase[]
  | { readonly word: DisplayMessageKey; readonly facts?: Facts }
  | {
      readonly date: string;
      /** The instant that `date` was cut from, for a reader in another time zone. */ readonly instant?: string;
      /** The preceding date. If it is on the same day, the day is not repeated. */ readonly after?: string;
    };
type Facts = Readonly<Record<string, Phrase | number>>;

export const keyedPhrase = (word: DisplayMessageKey, facts?: Facts): Phrase =>
  facts === undefined ? { word } : { word, facts };

export const isEmptyPhrase = (phrase: Phrase | null | undefined): boolean =>
  phrase == null || phrase === '' || (Array.isArray(phrase) && phrase.every(isEmptyPhrase));

/** Joins phrases with a separator, skipping empty ones. Returns '' if all are empty. */
export function joinPhrases(phrases: readonly (Phrase | null | undefined)[], between = ', '): Phrase {
  const [first, ...others] = phrases.filter((phrase): phrase is Phrase => !isEmptyPhrase(phrase));
  return first === undefined
    ? ''
    : others.length === 0
      ? first
      : [first, ...others.flatMap((one) => [between, one])];
}

/** Undoes `joinPhrases([first, ...rest])`, and returns the rest. A phrase that begins otherwise is unchanged. */
export function withoutFirstPhrase(joined: Phrase, first: Phrase): Phrase {
  const isFirst = (phrase: Phrase | undefined): boolean => JSON.stringify(phrase) === JSON.stringify(first);
  if (isFirst(joined)) return '';
  return typeof joined === 'object' && 'length' in joined && isFirst(joined[0]) ? joined.slice(2) : joined;
}

/** The parts of a phrase that come from the record, one on each line. */
export function ownTextOf(phrase: Phrase): string {
  if (typeof phrase === 'string') return phrase;
  const parts = 'length' in phrase ? phrase : 'word' in phrase ? Object.values(phrase.facts ?? {}) : [];
  return parts.map((part) => (typeof part === 'number' ? '' : ownTextOf(part))).join('\n');
}

/** Changes the parts of a phrase that come from the record. */
export function mapOwnText(phrase: Phrase, change: (text: string) => string): Phrase {
  if (typeof phrase === 'string') return change(phrase);
  if ('length' in phrase) return phrase.map((part) => mapOwnText(part, change));
  if ('date' in phrase || phrase.facts === undefined) return phrase;
  const facts = Object.entries(phrase.facts).map(
    ([name, fact]) => [name, typeof fact === 'number' ? fact : mapOwnText(fact, change)] as const,
  );
  return { word: phrase.word, facts: Object.fromEntries(facts) };
}

/** Removes duplicate phrases. */
export function uniquePhrases(phrases: readonly Phrase[]): Phrase[] {
  return [...new Map(phrases.map((phrase) => [JSON.stringify(phrase), phrase])).values()];
}

/** Renders a phrase in the language of the given messages. */
export function renderPhrase(phrase: Phrase, words: DisplayMessages): string {
  // Isolate the record's own text so that it keeps its direction in a right-to-left sentence (Unicode FSI,
  // PDI).
  if (typeof phrase === 'string')
    return words.language === 'ar' && /\p{L}|\d/u.test(phrase) ? `\u2068${phrase}\u2069` : phrase;
  if ('date' in phrase) {
    const { date, instant, after } = phrase;
    const isMoved = instant !== undefined && words.calendar === 'reader';
    const shown = isMoved ? localDateTime(instant).slice(0, date.length) : date;
    return dateText(shown, messageText(words.months, 1, words), after);
  }
  if (!('word' in phrase)) return phrase.map((part) => renderPhrase(part, words)).join('');
  const { facts = {} } = phrase;
  const count = facts['count'];
  return messageText(words[phrase.word], typeof count === 'number' ? count : 0, words).replaceAll(
    /\{(\w+)\}/g,
    (whole, name: string) => {
      const fact = facts[name];
      return fact === undefined ? whole : typeof fact === 'number' ? String(fact) : renderPhrase(fact, words);
    },
  );
}

/** A phrase without line breaks, for lists. */
export const renderPhraseInline = (phrase: Phrase, words: DisplayMessages): string =>
  renderPhrase(phrase, words).replaceAll(/\s*\n\s*/g, ' ');

const WRITTEN =
  /^(\d{4})(?:-(\d{2})(?:-(\d{2})(?:[T ](\d{2}:\d{2})(?::\d{2}(?:\.\d+)?)?\s*(Z|[+-]\d{2}:?\d{2})?)?)?)?$/;

/**
 * Formats a FHIR date at its original precision and in its original time zone, so that it never moves to
 * another day: `1995`, `Mar-1995`, `24-Dec-2026`, `24-Dec-2026 09:00 UTC`. Any other text is returned
 * unchanged.
 *
 * @param months twelve names separated by spaces
 * @param after a preceding date; if it is on the same day, only the time is shown
 */
function dateText(written: string, months: string, after = ''): string {
  const [, year, month, day, clock, zone] = WRITTEN.exec(written.trim()) ?? [];
  const name = month === undefined ? undefined : months.split(' ')[Number(month) - 1];
  if (year === undefined || (month !== undefined && name === undefined)) return written;
  const date = [day, name, year].filter((part) => part !== undefined).join('-');
  if (clock === undefined) return date;
  const isUtc = zone === 'Z' || zone === '+00:00' || zone === '-00:00';
  const isSameDay = after.slice(0, 10) === written.trim().slice(0, 10) && after.length > 10;
  return [isSameDay ? undefined : date, clock, isUtc ? 'UTC' : zone]
    .filter((part) => part !== undefined)
    .join(' ');
}

function messageText(message: DisplayMessage, count: number, { language }: DisplayMessages): string {
  if (typeof message === 'string') return message;
  return message[new Intl.PluralRules(String(language)).select(count)] ?? message.other;
}
