import type { DisplayMessages } from '../english.ts';
import { shortAllergyPhrase } from './allergy-list.ts';
import { omissionPhrase, omit } from './entry.ts';
import { buildKeyInformation, quotePhrase } from './key-information.ts';
import { headPhrase, valuePhrase } from '../line.ts';
import { currentNameOf, deathOf, demographicPhrases } from '../datatypes/person.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, renderPhraseInline, type Phrase } from '../phrase.ts';
import type { RecordContext } from '../record-context.ts';

/** What every page of a record shows above it. */
export interface PatientBannerData {
  /** `MAIER, Eva`; '' when the record does not say. */
  readonly name: string;
  readonly hasDied: boolean;
  /** Sex, birth with age, death, number: as far as they are known. */
  readonly identity: readonly Phrase[];
  /** `Do not: resuscitation` and the like, with what was refused. */
  readonly directives: readonly Phrase[];
  /** Counts the directives that are not shown; '' when there are none. */
  readonly omittedDirectives: Phrase;
  /** The most dangerous first: `Penicillin (high risk: Anaphylaxis, severe)`. Then the allergy sections of documents. */
  readonly allergies: readonly Phrase[];
  /** In place of allergies: none known, or no information. '' when there are some. */
  readonly noAllergies: Phrase;
  /** Counts the allergy entries that are not shown and the documents that were not read; '' when there are none. */
  readonly omittedAllergies: Phrase;
}

const QUOTES_MAX = 2;
const QUOTE_LENGTH_MAX = 400;

export function buildPatientBanner(context: RecordContext): PatientBannerData {
  const { patient, nowMs, language } = context;
  const groups = buildKeyInformation(context);
  const allergies = groups.find(({ section }) => section === 'allergies');
  const directives = groups.find(({ section }) => section === 'directives');
  const quotes = allergies?.quotes.filter(({ isCount }) => !isCount) ?? [];
  const directiveQuotes = directives?.quotes ?? [];
  const omitted = [
    ...(allergies?.omitted ?? []),
    ...quotes.slice(QUOTES_MAX).map((quote) => omit(quote, 'more-documents')),
    ...groups.flatMap((group) => group.omitted.filter(({ reason }) => reason === 'unread-document')),
  ];
  const earlierCounts = [allergies, groups.find(({ section }) => section === 'other')]
    .flatMap((group) => group?.quotes.filter(({ isCount }) => isCount) ?? [])
    .map((quote) => quotePhrase(quote));
  return {
    name: patient === null ? '' : currentNameOf(patient, nowMs),
    hasDied: patient !== null && deathOf(patient) !== null,
    identity: patient === null ? [] : demographicPhrases(patient, nowMs),
    directives: [
      ...(directives?.items ?? []).map(({ display }) =>
        joinPhrases([headPhrase(display), valuePhrase(display)], ': '),
      ),
      ...directiveQuotes
        .filter(({ isCount }) => !isCount)
        .map((quote) => [keyedPhrase('section.directives'), ': ', quotePhrase(quote, QUOTE_LENGTH_MAX)]),
    ],
    omittedDirectives: joinPhrases(
      [
        omissionPhrase(directives?.omitted ?? []),
        ...directiveQuotes.filter(({ isCount }) => isCount).map((quote) => quotePhrase(quote)),
      ],
      '; ',
    ),
    allergies: [
      ...(allergies?.items.map((item) => shortAllergyPhrase(item, language)) ?? []),
      ...quotes.slice(0, QUOTES_MAX).map((quote) => quotePhrase(quote, QUOTE_LENGTH_MAX)),
    ],
    noAllergies: allergies?.absence?.text ?? '',
    omittedAllergies: joinPhrases([omissionPhrase(omitted), ...earlierCounts], '; '),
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
  const { directives, omittedDirectives, allergies, noAllergies, omittedAllergies } = banner;
  const under = (section: 'directives' | 'allergies', text: Phrase): Phrase =>
    isEmptyPhrase(text) ? '' : [keyedPhrase(`section.${section}`), ': ', text];
  const lines = [
    ...directives,
    under('directives', omittedDirectives),
    under('allergies', joinPhrases([...allergies, noAllergies, omittedAllergies], '; ')),
  ];
  return [...bannerIdentityLines(banner, words), ...renderNonEmpty(lines, words)];
}
