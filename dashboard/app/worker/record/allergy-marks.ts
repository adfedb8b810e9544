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

export function withAllergyMark(
  line: MedicineLine,
  name: Phrase,
  allergies: KeyInformationGroup | undefined,
): MedicineLine {
  const matches = (allergies?.items ?? []).flatMap(
    ({ entries }) =>
      entries
        .flatMap(({ resource }) => allergenNames(resource))
        .find((one) => namesAllergen(ownTextOf(name), one)) ?? [],
  );
  if (matches.length === 0) return line;
  const mark: Phrase = { word: 'matches-allergy', facts: { name: matches.join(', ') } };
  return { ...line, warning: joinPhrases([mark, line.warning], '; ') };
}
