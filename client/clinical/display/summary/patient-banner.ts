import type { Resource } from '../../resource.ts';
import { reactionsOf, substanceOf } from '../resources/allergy.ts';
import { codeOf } from '../datatypes/codeable-concept.ts';
import type { Wording } from '../english.ts';
import { absencePhrase, holdingsOf } from './key-information.ts';
import { headPhrase, valuePhrase } from '../line.ts';
import { currentNameOf, deathOf, identityOf } from '../datatypes/person.ts';
import { isEmpty, joined, say } from '../phrase.ts';
import type { Phrase } from '../phrase.ts';
import { lineOf } from '../render-phrase.ts';
import type { RecordContext } from '../record-context.ts';

/** What every page of a record shows above it. */
export interface Banner {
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

export function bannerOf(context: RecordContext): Banner {
  const { patient, nowMs, language } = context;
  const holdings = holdingsOf(context);
  const allergies = holdings.find(({ section }) => section === 'allergies');
  const directives = holdings.find(({ section }) => section === 'directives');
  return {
    name: patient === null ? '' : currentNameOf(patient, nowMs),
    hasDied: patient !== null && deathOf(patient) !== null,
    identity: patient === null ? [] : identityOf(patient, nowMs),
    directives:
      directives?.items.map(({ reading }) => joined([headPhrase(reading), valuePhrase(reading)], ': ')) ?? [],
    allergies: allergies?.items.map(({ resource }) => allergyPhrase(resource, language)) ?? [],
    noAllergies: allergies === undefined || allergies.unread > 0 ? '' : absencePhrase(allergies),
    unreadAllergies: allergies?.unread ?? 0,
  };
}

/** To what, how dangerous the next contact may be, whether somebody confirmed it, and the worst reaction. */
function allergyPhrase(allergy: Resource, language: string): Phrase {
  const substance = substanceOf(allergy, language);
  const risk = joined([
    codeOf(allergy['criticality']).toLowerCase() === 'high' ? say('high-risk') : '',
    /^(unconfirmed|presumed)$/.test(codeOf(allergy['verificationStatus'])) ? say('unconfirmed') : '',
  ]);
  const aside = joined([risk, reactionsOf(allergy, language)[0]], ': ');
  return [isEmpty(substance) ? say('unnamed-allergy') : substance, isEmpty(aside) ? '' : [' (', aside, ')']];
}

const linesOf = (phrases: readonly Phrase[], words: Wording): string[] =>
  phrases.filter((phrase) => !isEmpty(phrase)).map((phrase) => lineOf(phrase, words));

/** Name and identity, as far as they are known. */
export const whoLines = ({ name, identity }: Banner, words: Wording): string[] =>
  linesOf([name, joined(identity)], words);

/** The banner as lines: name, identity, directives, allergies. */
export function bannerLines(banner: Banner, words: Wording): string[] {
  const unread = banner.unreadAllergies === 0 ? '' : say('unread', { count: banner.unreadAllergies });
  const allergies = joined([joined(banner.allergies, '; '), banner.noAllergies, unread], '; ');
  return [
    ...whoLines(banner, words),
    ...linesOf([...banner.directives, [say('section.allergies'), ': ', allergies]], words),
  ];
}
