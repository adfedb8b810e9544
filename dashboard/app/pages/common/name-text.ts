import type { PatientIdentityView } from '../../worker/record/patient-identity.ts';
import { t } from '../../i18n/translate.ts';

/** `FAMILY NAME, Given`, or the start of the account number if the name is unknown. */
export const patientNameText = ({ name }: PatientIdentityView, id: string): string =>
  personNameText(name, id);

/** A person's name, or the start of the account number if the name is unknown. */
export const personNameText = (name: string, id: string): string => (name === '' ? unnamed(id) : name);

/** The options of a list of people. People who would look alike also show the start of their account numbers. */
export function personOptions<Person extends { readonly id: string }>(
  people: readonly Person[],
  textOf: (person: Person) => string,
): { value: string; label: string; isLiteral: true }[] {
  const alike = Map.groupBy(people, textOf);
  return people.map((person) => {
    const text = textOf(person);
    const label = alike.get(text)?.length === 1 ? text : `${text} (${unnamed(person.id)})`;
    return { value: person.id, label, isLiteral: true };
  });
}

const unnamed = (id: string): string => t('clinical.unnamed', { id: id.slice(0, 8) });
