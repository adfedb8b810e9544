/** The quotes of a section as rows, with the entries that "Add to the list" proposes. */
import { localDateTime } from '#base';
import { sha256, toHex, utf8 } from '#crypto';
import {
  cdasOf,
  fieldText,
  isEmptyTemplate,
  ownTextOf,
  quotedEntries,
  quotedList,
  referencesIn,
  rowsStandAlone,
  withholdingOf,
  xmlOriginalsOf,
  type KeyInformationEntry,
  type KeyInformationGroup,
  type KeyInformationSectionId,
  type NarrativeRow,
  type Phrase,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { allergyMark } from './allergy-marks.ts';

export interface QuotedRowView extends NarrativeRow {
  /** '' if the row's columns are unknown, so that only its cells can be shown. */
  name: string;
  details: string[];
  /** `id` stands for the row in the form's address, which must not hold its text. */
  proposal?: { id: string; entry: KeyInformationEntry };
  /** Set if the row is current, and so is an entry with exactly its name. */
  isListed?: true;
  /** Set if the record has stopped this medicine, or one of a similar name. */
  stop?: { text: Phrase; isCertain: boolean };
  /** The name of a medicine that the row gives as current, unless the record has stopped it. */
  taken?: string;
  /** Set if that medicine has the name of a recorded allergy. */
  allergy?: Phrase;
}

export interface QuoteView {
  source: Phrase;
  /** The letter's date, or ''. */
  date: string;
  rows: QuotedRowView[];
  /** The hex ids of the letter and its parts. No row may be added while one of them is withheld. */
  records: string[];
  /** Whether newer letters have all its rows. */
  isRepeat: boolean;
  /** Whether it says only "No information" or the like. */
  isEmpty: boolean;
}

const ENTRY_KINDS: Partial<Record<KeyInformationSectionId, KeyInformationEntry['kind']>> = {
  allergies: 'allergy',
  'drugs-quoted': 'drug',
  conditions: 'condition',
};

/** One view for each line of the kind `quote`, in their order; undefined for a quote that has no rows. */
export function quoteViews(
  { section, quotes, items }: KeyInformationGroup,
  context: RecordContext,
  ids: ReadonlyMap<Resource | undefined, string>,
  allergies?: KeyInformationGroup,
): (QuoteView | undefined)[] {
  const kind = ENTRY_KINDS[section];
  const today = localDateTime(new Date(context.nowMs).toISOString()).slice(0, 10);
  const listed = new Set(
    items.flatMap(({ display }) =>
      display.standing === 'current' ? ownTextOf(display.statement).trim().toLowerCase() || [] : [],
    ),
  );
  const seen = new Set<string>();
  return quotes
    .filter((quote) => quote.kind !== 'count')
    .map((quote) => {
      const list = quotedList(quote);
      if (list === undefined) return undefined;
      const { resource, display } = quote;
      const references = [...xmlOriginalsOf(resource), ...referencesIn(resource)];
      const parts = [resource, ...references.flatMap((one) => context.candidatesFor(one, resource))];
      const mayAdd =
        quote.kind === 'text' &&
        !list.mayBeOtherPatient &&
        cdasOf(resource, context).every(({ people }) => people.length <= 1) &&
        parts.every((one) => withholdingOf(one) === undefined);
      const stated = kind ? quotedEntries(list, kind, today) : [];
      const entries = mayAdd ? stated : [];
      const asTaken = (i: number): Pick<QuotedRowView, 'taken' | 'allergy'> => {
        const entry = stated[i];
        if (entry?.kind !== 'drug' || entry.isOver || quote.stops?.[i]?.isCertain) return {};
        const allergy = allergyMark(entry.name, allergies);
        return { taken: entry.name, ...(allergy && { allergy }) };
      };
      const texts = rowsStandAlone(list, kind === 'drug' ? 'drugs' : section)
        ? list.rows.map(({ text }) => text)
        : [];
      const isRepeat = texts.length > 0 && texts.every((text) => seen.has(text));
      for (const text of texts) seen.add(text);
      const quoteId = toHex(
        sha256(utf8(JSON.stringify([ids.get(resource), section, list.title, quote.text]))),
      ).slice(0, 16);
      return {
        source: list.source,
        date: display.time?.start?.slice(0, 10) ?? '',
        rows: list.rows.map(({ cells, isHeading, name, fields }, i) => ({
          cells,
          isHeading,
          name,
          details: fields
            .filter(({ value }) => !quote.stops?.[i]?.isCertain || !/^active$/i.test(value))
            .map(fieldText),
          ...(quote.stops?.[i] && { stop: quote.stops[i] }),
          ...asTaken(i),
          ...(entries[i] && { proposal: { id: `${quoteId}-${i}`, entry: entries[i] } }),
          ...(entries[i]?.isOver === false &&
            listed.has(entries[i].name.toLowerCase()) && { isListed: true as const }),
        })),
        records: parts.flatMap((one) => ids.get(one) ?? []),
        isRepeat,
        isEmpty: isEmptyTemplate(quote, section),
      };
    });
}
