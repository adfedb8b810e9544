import type { DisplayMessages } from '../../wording/english.ts';
import { shortAllergyPhrase } from './allergy-list.ts';
import { authorsOf, type LineAuthor } from '../authorship.ts';
import { comparable, omissionPhrase, ownEntries } from './entry.ts';
import {
  buildKeyInformation,
  correctionLinePhrase,
  type KeyInformationGroup,
  type Quote,
} from './key-information.ts';
import { bannerQuote, isEmptyTemplate, onlyDeniesAllergies, quotedAllergies } from './quoted-lists.ts';
import { directiveTimePhrase } from './finding-list.ts';
import { headPhrase, valuePhrase } from '../line.ts';
import { currentNameOf, deathOf, demographicPhrases } from '../../datatypes/person.ts';
import {
  isEmptyPhrase,
  joinPhrases,
  keyedPhrase,
  renderPhraseInline,
  withoutFirstPhrase,
  type Phrase,
} from '../../wording/phrase.ts';
import type { RecordContext } from '../../meaning/record-context.ts';

/** The banner shown above every page of a record. */
export interface PatientBannerData {
  /** The patient's name, e.g. `MAIER, Eva`; '' if the record has none. */
  readonly name: string;
  readonly hasDied: boolean;
  /** Sex, date of birth with age, death and record number, where known. */
  readonly identity: readonly Phrase[];
  /** Directives with the refused treatment, e.g. `Do not: resuscitation`. */
  readonly directives: readonly Phrase[];
  /**
   * A share's warning, the text of any directive section that is coded as empty, and a count of the directives
   * that are not shown; '' if there are none.
   */
  readonly omittedDirectives: Phrase;
  /**
   * Allergies, most dangerous first, e.g. `Penicillin (high risk: Anaphylaxis, severe)`, followed by the
   * allergies in documents.
   */
  readonly allergies: readonly Phrase[];
  /** The authors of each entry in `allergies`, in the same order. */
  readonly allergyAuthors?: readonly (readonly LineAuthor[])[];
  /** Texts from sections and entries that are coded as "none" or "no information". They are not allergies. */
  readonly allergyNotes: readonly Phrase[];
  /** Shown instead of allergies: "none known" or "no information". '' if there are allergies. */
  readonly noAllergies: Phrase;
  /** Counts the allergy entries that are not shown and the unread documents that may name one; '' when there are none. */
  readonly omittedAllergies: Phrase;
}

/** The quotes of one kind, without the rows that the banner shows as entries. */
const shownQuotes = (group: KeyInformationGroup | undefined, kind: Quote['kind']): Quote[] =>
  (group?.quotes ?? []).filter(
    (quote) => quote.kind === kind && quote.rest !== '' && !(group && isEmptyTemplate(quote, group.section)),
  );

const quotesIn = (group: KeyInformationGroup | undefined, kind: Quote['kind']): Phrase[] =>
  shownQuotes(group, kind).map(bannerQuote);

export function buildPatientBanner(context: RecordContext): PatientBannerData {
  const { details: patient = context.patient } = context;
  const groups = buildKeyInformation(context);
  const allergies = groups.find(({ section }) => section === 'allergies');
  const directives = groups.find(({ section }) => section === 'directives');
  const { items = [], quotes: quoted = [], warning = '' } = directives ?? {};
  const hasDirective = items.length > 0 || quoted.some((quote) => !isEmptyTemplate(quote, 'directives'));
  const stated = items.flatMap((item) => [item, ...(item.corrections ?? [])]);
  const directiveQuotes = quotesIn(directives, 'text');
  // Of several directives, the reader must see which is the latest. A share may lack a later one.
  const isDated = context.share !== undefined || stated.length + directiveQuotes.length > 1;
  const omitted = allergies?.omitted.filter(({ reason }) => reason !== 'absence') ?? [];
  const listed = (allergies?.items ?? []).flatMap((item) => [
    { text: shortAllergyPhrase(item, context), entries: ownEntries(item) },
    ...(item.corrections ?? []).map((one) => ({ text: correctionLinePhrase(one), entries: [one] })),
  ]);
  const { denials = [], quotes = [] } = Object.groupBy(shownQuotes(allergies, 'text'), (quote) =>
    onlyDeniesAllergies(quote) ? 'denials' : 'quotes',
  );
  const shown = listed.map(({ text, entries }) => ({ text, entries: [...entries] }));
  // Only equal rows merge. A newer letter never overrules an older one.
  const byText = new Map(shown.map((one) => [comparable(one.text), one.entries]));
  for (const quote of quotes)
    for (const text of quotedAllergies(quote)) {
      const entries = byText.get(comparable(text)) ?? [];
      if (entries.push(quote) > 1) continue;
      byText.set(comparable(text), entries);
      shown.push({ text, entries });
    }
  const allergyAuthors = shown.map(({ entries }) => authorsOf(entries));
  return {
    name: patient === null ? '' : currentNameOf(patient, context),
    hasDied: patient !== null && deathOf(patient) !== null,
    identity:
      patient === null
        ? []
        : [...demographicPhrases(patient, context), ...(context.deathDispute ? [context.deathDispute] : [])],
    directives: [
      ...stated.map((entry) => {
        const text = joinPhrases([headPhrase(entry.display), valuePhrase(entry.display)], ': ');
        return isDated ? joinPhrases([text, directiveTimePhrase(entry, items)]) : text;
      }),
      ...directiveQuotes.map((quote) => [keyedPhrase('section.directives'), ': ', quote]),
    ],
    omittedDirectives: joinPhrases(
      [
        hasDirective ? warning : withoutFirstPhrase(warning, keyedPhrase('confirm-directive')),
        ...quotesIn(directives, 'note'),
        omissionPhrase(directives?.omitted ?? []),
        ...quotesIn(directives, 'count'),
      ],
      '; ',
    ),
    allergies: shown.map(({ text }) => text),
    ...(allergyAuthors.flat().length > 0 && { allergyAuthors }),
    allergyNotes: [...quotesIn(allergies, 'note'), ...denials.map(bannerQuote)],
    noAllergies: allergies?.absence?.text ?? '',
    omittedAllergies: joinPhrases([omissionPhrase(omitted), ...quotesIn(allergies, 'count')], '; '),
  };
}

const renderNonEmpty = (phrases: readonly Phrase[], words: DisplayMessages): string[] =>
  phrases.filter((phrase) => !isEmptyPhrase(phrase)).map((phrase) => renderPhraseInline(phrase, words));

/** Name and identity, as far as they are known. */
export const bannerIdentityLines = (
  { name, identity }: PatientBannerData,
  words: DisplayMessages,
): string[] => renderNonEmpty([name, joinPhrases(identity)], words);

/** The banner as lines: name, identity, directives, allergies. */
export function bannerLines(banner: PatientBannerData, words: DisplayMessages): string[] {
  const { directives, omittedDirectives, allergies, allergyNotes, noAllergies, omittedAllergies } = banner;
  const under = (section: 'directives' | 'allergies', text: Phrase): Phrase =>
    isEmptyPhrase(text) ? '' : [keyedPhrase(`section.${section}`), ': ', text];
  const lines = [
    ...directives,
    under('directives', omittedDirectives),
    under('allergies', joinPhrases([...allergies, ...allergyNotes, noAllergies, omittedAllergies], '; ')),
  ];
  return [...bannerIdentityLines(banner, words), ...renderNonEmpty(lines, words)];
}
