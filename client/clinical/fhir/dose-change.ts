/** Separates a medicine's dose, which a change of dose replaces, from the route and instructions, which stay. */
import { dosageText } from '../datatypes/dosage.ts';
import { hasNumber, isSaidIn } from '../datatypes/repetition.ts';
import { choiceText } from '../datatypes/value.ts';
import { dosageMember } from '../identity/clinical-change.ts';
import { objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { isEmptyPhrase, type Phrase } from '../wording/phrase.ts';
import { formDosage } from './key-information-entry.ts';

/** What the form for a new dose starts with. */
export interface DosageToChange {
  /** Empty if there are several instructions, which one text cannot hold. */
  readonly dose: string;
  /** What stays beside the new dose; '' if nothing does. */
  readonly instructions: Phrase;
}

const LASTING_MEMBERS = [
  'route',
  'site',
  'method',
  'asNeededBoolean',
  'asNeededCodeableConcept',
  'additionalInstruction',
  'patientInstruction',
  'maxDosePerPeriod',
  'maxDosePerAdministration',
  'maxDosePerLifetime',
];

/** The members of a dosage that outlast its dose. Of several instructions, only what they agree on does. */
export function lastingInstructions(medicine: Resource): JsonObject {
  const dosages = objectsOf(medicine[dosageMember(medicine)]);
  const members = LASTING_MEMBERS.flatMap((member): [string, unknown][] => {
    const values = dosages.map((one) => (member === 'patientInstruction' ? adviceIn(one) : one[member]));
    // A step of a taper need not repeat the route, but a step without "as needed" is a regular dose.
    const [first, ...others] = member.startsWith('asNeeded')
      ? values
      : values.filter((one) => one !== undefined);
    const isAgreed = others.every((one) => JSON.stringify(one) === JSON.stringify(first));
    return first !== undefined && isAgreed ? [[member, first]] : [];
  });
  return Object.fromEntries(members);
}

const EARLIER = 'Written before the dose changed, so check that it still applies: ';

/**
 * The instruction for the patient, unless it states the dose, and would contradict a new one. With a number it may give
 * that dose in other terms, as "one tablet" does for 500 mg. It may also be "30 minutes before food", so the label asks
 * for a check and does not cancel it.
 */
function adviceIn(dosage: JsonObject): string | undefined {
  const advice = textOf(dosage['patientInstruction']);
  const doses = [
    textOf(dosage['text']) ?? '',
    ...objectsOf(dosage['doseAndRate']).map((one) => choiceText(one, 'dose', 'en')),
  ].filter((dose) => !isEmptyPhrase(dose));
  if (advice === undefined || doses.length === 0 || doses.some((dose) => isSaidIn(advice, dose)))
    return undefined;
  return hasNumber(advice) && !advice.startsWith(EARLIER) ? EARLIER + advice : advice;
}

export function dosageToChange(medicine: Resource): DosageToChange {
  const lasting = lastingInstructions(medicine);
  const [only = {}, other] = objectsOf(medicine[dosageMember(medicine)]);
  const dose = Object.fromEntries(Object.entries(only).filter(([member]) => !(member in lasting)));
  return { dose: other ? '' : formDosage(dose), instructions: dosageText(lasting, 'en') };
}
