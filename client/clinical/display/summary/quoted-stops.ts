/** Marks the medicines in a letter's list that the record has stopped. A mark never removes or rewrites a row. */
import { isSaidIn } from '../../datatypes/repetition.ts';
import { dayOn, type Clock } from '../../datatypes/clock.ts';
import { mayBeOtherPatient } from '../../identity/undone-merge.ts';
import type { MedicationSectionId } from '../../meaning/sections.ts';
import { joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { dayOf } from '../authorship.ts';
import { comparable, distinctPhrases, type Item } from './entry.ts';
import type { Quote } from './key-information.ts';
import { medicationEntry } from './medication-state.ts';
import { dateIn } from './quoted-entry.ts';
import { quotedList } from './quoted-lists.ts';

/** What the medication list says against one quoted row. @internal */
export interface QuotedStop {
  readonly text: Phrase;
  /** Whether the stop has exactly the row's name, and is no older than the letter. Otherwise it only may apply. */
  readonly isCertain: boolean;
}

interface Named {
  readonly name: Phrase;
  readonly key: string;
}

type Stop = Named & { readonly date: string | undefined };
type Medicine = Item & { readonly section: MedicationSectionId };

const named = (name: Phrase): Named => ({ name, key: comparable(name) });

/** The letters that begin a name. Comparing them first spares most rows the slower `isSaidIn`. */
const stemOf = ({ key }: Named): string => /\p{L}{1,3}/u.exec(key)?.[0] ?? '';

const contains = (whole: Named, part: Named): boolean =>
  part.key !== '' && whole.key.includes(stemOf(part)) && isSaidIn(whole.name, part.name);

/** Gives each quote its `stops`, and returns a line for each stop, for a reader of plain text. */
export function withStops(
  quotes: readonly Quote[],
  medication: readonly Medicine[],
  clock: Clock,
): { quotes: readonly Quote[]; stopLines: Phrase[] } {
  const own = medication.filter(({ resource }) => !mayBeOtherPatient(resource));
  const stops = own
    .filter(({ section }) => section === 'drugs-ended')
    .flatMap(({ entries }) =>
      entries
        .map((entry) => medicationEntry(entry, clock))
        .filter(({ state, resource }) => state === 'stopped' && !mayBeOtherPatient(resource))
        .slice(0, 1),
    )
    .map(({ display, endedOn }): Stop => ({ ...named(display.statement), date: endedOn }));
  if (stops.length === 0) return { quotes, stopLines: [] };
  const open = own.flatMap(({ section, display }) => (section === 'drugs' ? named(display.statement) : []));
  const cited: Phrase[] = [];
  const marked = quotes.map((quote) => {
    const list = quotedList(quote);
    const letterDay = letterDayOf(quote, list?.source ?? '', clock);
    const rows = list?.rows.map(({ name, text, isHeading }) => (isHeading ? '' : name || text)) ?? [
      quote.text,
    ];
    const found = rows.map(named).map((row): QuotedStop | undefined => {
      const exact = stops.find(({ key }) => key === row.key && key !== '');
      const isLater = exact?.date !== undefined && dayOn(exact.date, clock) >= letterDay;
      // The list has the medicine as current under a longer or shorter name, so the stop may only have ended one dose.
      const isCurrent = open.some((one) => contains(one, row) || contains(row, one));
      if (exact?.date !== undefined && isLater && !isCurrent) {
        const text = keyedPhrase('stopped-on', { date: dayOf(exact.date) });
        cited.push([exact.name, ' (', text, ')']);
        return { text, isCertain: true };
      }
      const alike = stops.filter((one) => contains(one, row) || contains(row, one)).map(({ name }) => name);
      cited.push(...alike);
      const text = joinPhrases(alike.map((name) => keyedPhrase('see-stop', { name })));
      return alike.length === 0 ? undefined : { text, isCertain: false };
    });
    return found.some(Boolean) ? { ...quote, stops: found } : quote;
  });
  const stopLines = distinctPhrases(cited).map((name) => keyedPhrase('quoted-stop', { name }));
  return { quotes: marked, stopLines };
}

/** A summary stores a quote with the letter's date in its source. A letter without a date may be of any day. */
function letterDayOf({ display }: Quote, source: Phrase, clock: Clock): string {
  const stored = [source]
    .flat()
    .filter((part) => typeof part === 'string')
    .join(' ')
    .match(/, \d\d-[a-z]{3}-\d{4}(?=,|$)/gi)
    ?.at(-1);
  const written = display.time?.start;
  return (stored && dateIn(stored.slice(2))) || (written ? dayOn(written, clock).padEnd(10, '9') : '9999');
}
