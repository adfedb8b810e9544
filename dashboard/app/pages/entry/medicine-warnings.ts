import { isSameDrug, matchesAllergen } from '#client/clinical';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import type { AllergenList } from '../../worker/entry/entries.ts';

/** The allergies and medicines against which a medicine is checked. */
export interface Allergens {
  /** The last list that could be read. */
  list: AllergenList | undefined;
  /** The last attempt to read it failed. */
  isUnreached: boolean;
  /** An allergy or a medicine is withheld from this colleague. */
  isWithheld: boolean;
}

export interface MedicineWarning {
  kind: 'match' | 'withheld' | 'unchecked' | 'unreached' | 'incomplete' | 'unread' | 'duplicate';
  /** The allergy or the other medicine. */
  text?: string;
}

/**
 * The warnings about a medicine, gravest first.
 * @param record the entry that is being edited. Undefined for a change to a listed medicine, which makes no duplicate.
 */
export function medicineWarnings(
  medicine: string,
  record: string | undefined,
  { list, isUnreached, isWithheld }: Allergens,
): MedicineWarning[] {
  if (medicine.trim() === '') return [];
  const { allergies = [], medicines = [], isComplete = true } = list ?? {};
  const warnings = allergies
    .filter(({ text, names }) => matchesAllergen(medicine, names.join(' ') || formatPhrase(text)))
    .map(({ text }): MedicineWarning => ({ kind: 'match', text: formatPhrase(text) }));
  if (isWithheld) warnings.push({ kind: 'withheld' });
  if (isUnreached) warnings.push({ kind: list === undefined ? 'unchecked' : 'unreached' });
  if (!isComplete && !isWithheld) warnings.push({ kind: list?.lacksOnlyPictures ? 'unread' : 'incomplete' });
  for (const { name, dose, records } of medicines)
    if (record !== undefined && !records.includes(record) && isSameDrug(medicine, formatPhrase(name)))
      warnings.push({
        kind: 'duplicate',
        text: listText([name, dose].map(formatPhrase).filter(Boolean), ': '),
      });
  return warnings;
}

/** The text that a draft keeps when the writer confirms these warnings. */
export const confirmationOf = (medicine: string, warnings: readonly MedicineWarning[]): string =>
  warnings.map(({ kind, text }) => JSON.stringify([medicine, kind, text])).join('\n');

/** A confirmation survives the end of a warning, but not a new warning or another name. */
export const isConfirmed = (
  medicine: string,
  warnings: readonly MedicineWarning[],
  confirmation: string,
): boolean =>
  warnings.every((warning) => confirmation.split('\n').includes(confirmationOf(medicine, [warning])));
