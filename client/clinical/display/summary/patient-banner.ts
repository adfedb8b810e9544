import type { Resource } from '../../resource.ts';
import { allergyReactions, allergySubstance } from '../resources/allergy.ts';
import { firstConceptCode } from '../datatypes/codeable-concept.ts';
import type { DisplayMessages } from '../english.ts';
import { absencePhrase, buildKeyInformation } from './key-information.ts';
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
  /** The most dangerous first: `Penicillin (high risk: Anaphylaxis, severe)`. */
  readonly allergies: readonly Phrase[];
  /** In place of allergies: none known, or no information. '' when there are some. */
  readonly noAllergies: Phrase;
  /** Allergies that cannot be read safely: the list is not whole. */
  readonly unreadAllergies: number;
}

export function buildPatientBanner(context: RecordContext): PatientBannerData {
  const { patient, nowMs, language } = context;
  const groups = buildKeyInformation(context);
  const allergies = groups.find(({ section }) => section === 'allergies');
  const directives = groups.find(({ section }) => section === 'directives');
  return {
    name: patient === null ? '' : currentNameOf(patient, nowMs),
    hasDied: patient !== null && deathOf(patient) !== null,
    identity: patient === null ? [] : demographicPhrases(patient, nowMs),
    directives:
      directives?.items.map(({ display }) =>
        joinPhrases([headPhrase(display), valuePhrase(display)], ': '),
      ) ?? [],
    allergies: allergies?.items.map(({ resource }) => allergyPhrase(resource, language)) ?? [],
    noAllergies: allergies === undefined || allergies.unread > 0 ? '' : absencePhrase(allergies),
    unreadAllergies: allergies?.unread ?? 0,
  };
}

/** To what, how dangerous the next contact may be, whether somebody confirmed it, and the worst reaction. */
function allergyPhrase(allergy: Resource, language: string): Phrase {
  const substance = allergySubstance(allergy, language);
  const risk = joinPhrases([
    firstConceptCode(allergy['criticality']).toLowerCase() === 'high' ? keyedPhrase('high-risk') : '',
    /^(unconfirmed|presumed)$/.test(firstConceptCode(allergy['verificationStatus']))
      ? keyedPhrase('unconfirmed')
      : '',
  ]);
  const aside = joinPhrases([risk, allergyReactions(allergy, language)[0]], ': ');
  return [
    isEmptyPhrase(substance) ? keyedPhrase('unnamed-allergy') : substance,
    isEmptyPhrase(aside) ? '' : [' (', aside, ')'],
  ];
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
  const unread = banner.unreadAllergies === 0 ? '' : keyedPhrase('unread', { count: banner.unreadAllergies });
  const allergies = joinPhrases([joinPhrases(banner.allergies, '; '), banner.noAllergies, unread], '; ');
  return [
    ...bannerIdentityLines(banner, words),
    ...renderNonEmpty([...banner.directives, [keyedPhrase('section.allergies'), ': ', allergies]], words),
  ];
}
