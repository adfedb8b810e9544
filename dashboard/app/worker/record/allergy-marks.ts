/** Marks a medicine whose name is that of a recorded allergy, whichever of the two was recorded first. */
import {
  allergenNames,
  joinPhrases,
  namesAllergen,
  ownTextOf,
  type KeyInformationGroup,
  type MedicineLine,
  type Phrase,
} from '#client/clinical';

export function allergyMark(
  medicine: string,
  allergies: KeyInformationGroup | undefined,
): Phrase | undefined {
  const matches = (allergies?.items ?? []).flatMap(
    ({ entries }) =>
      entries
        .flatMap(({ resource }) => allergenNames(resource))
        .find((one) => namesAllergen(medicine, one)) ?? [],
  );
  return matches.length === 0 ? undefined : { word: 'matches-allergy', facts: { name: matches.join(', ') } };
}

export function withAllergyMark(
  line: MedicineLine,
  name: Phrase,
  allergies: KeyInformationGroup | undefined,
): MedicineLine {
  const mark = allergyMark(ownTextOf(name), allergies);
  return mark ? { ...line, warning: joinPhrases([mark, line.warning], '; ') } : line;
}
