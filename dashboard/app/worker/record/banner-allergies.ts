/** Finds out whether the banner says all that the Allergies card would. */
import type { PatientBannerData, Phrase } from '#client/clinical';
import type { KeyInformationSectionView } from './key-information.ts';

/**
 * The hex ids of the banner's allergies, in its order, if the card would add nothing but a doctor's name and the
 * date of entry. Undefined if it would add more, such as a comment, a quote, or that the patient stated it.
 */
export function entriesInBanner(
  { allergies, noAllergies }: PatientBannerData,
  { lines, gap }: KeyInformationSectionView,
): string[] | undefined {
  const stated = allergies.length === 0 ? [noAllergies] : allergies;
  const isRepeated =
    gap === null &&
    lines.length === stated.length &&
    lines.every(({ kind, text, authors = [], merged, isCorrection }, i) => {
      const said = new Set(partsOf(stated[i] ?? ''));
      return (
        (kind === 'entry' || (kind === 'absence' && authors.length === 0)) &&
        merged === undefined &&
        isCorrection !== true &&
        authors.every((author) => author.kind === 'doctor' && !author.isImported) &&
        partsOf(text).every((part) => said.has(part))
      );
    });
  return isRepeated ? lines.filter(({ isItem }) => isItem).map(({ record }) => record) : undefined;
}

const SEPARATOR = /^[\s,;:()]*$/;

function partsOf(phrase: Phrase): string[] {
  if (typeof phrase === 'string') return SEPARATOR.test(phrase) ? [] : [phrase];
  if ('length' in phrase) return phrase.flatMap(partsOf);
  return 'word' in phrase && phrase.word === 'recorded' ? [] : [JSON.stringify(phrase)];
}
