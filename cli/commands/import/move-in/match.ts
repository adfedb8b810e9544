/** Decides which of a team's patients a chart belongs to. That takes her number, her name and her date of birth. */
import { patientDetailsOf, type PatientDetails, type ProfileInit } from '#client/sdk';
import { at, matchPerson, medicalRecordNumber, objectsOf, textOf, type JsonObject } from '#client/clinical';
import { numberKey } from '../../../patient-option.ts';
import type { Doubt } from './outcome.ts';

const SEXES = ['female', 'male', 'other', 'unknown'] as const;
const CONTACT_LENGTH_MAX = 120;

export type Profile = ProfileInit & PatientDetails;

/** A patient of the team. `patient` is her account number, which a dry run's new patients lack. */
export interface Listed extends PatientDetails {
  readonly patient: string | undefined;
  /** She is registered elsewhere, so her number is another institution's. */
  readonly isGuest?: boolean;
}

const doubt = (reason: Doubt['reason'], more: Partial<Doubt> = {}): Doubt => ({
  outcome: 'doubtful',
  reason,
  ...more,
});

/** The details with which a chart's patient would be enrolled. */
export function profileOf(patients: readonly JsonObject[], system: string | undefined): Profile | Doubt {
  const identifiers = ownIdentifiers(patients, system);
  const numbers = new Map(identifiers.map((one) => [numberKey(valueOf(one)), valueOf(one)]));
  const [number] = numbers.values();
  if (number === undefined) return doubt('no-number');
  if (numbers.size > 1)
    return doubt('number-unclear', {
      detail: [...new Set(identifiers.flatMap((one) => textOf(one['system']) ?? []))].join(' '),
    });
  // Letters from elsewhere come with Patients too, so her details are those that stand beside her number.
  const patient =
    patients.find((one) => objectsOf(one['identifier']).some((id) => identifiers.includes(id))) ?? {};
  const { family, given, birthDate } = patientDetailsOf({ ...patient, resourceType: 'Patient' });
  const phone = objectsOf(patient['telecom']).find(
    (one) => one['system'] === 'phone' && one['use'] !== 'old' && !at(one, 'period', 'end'),
  );
  const contact = textOf(phone?.['value']) ?? '';
  const sex = SEXES.find((one) => one === patient['gender']) ?? '';
  return {
    family,
    given,
    birthDate,
    number,
    sex,
    contact: contact.length > CONTACT_LENGTH_MAX ? '' : contact,
  };
}

const valueOf = (identifier: JsonObject): string => textOf(identifier['value'])?.trim() ?? '';

function ownIdentifiers(patients: readonly JsonObject[], system: string | undefined): JsonObject[] {
  const all = patients
    .flatMap((one) => objectsOf(one['identifier']))
    .filter((one) => valueOf(one) !== '' && one['use'] !== 'old');
  if (system !== undefined) return all.filter((one) => one['system'] === system);
  const recordNumbers = all.filter((one) =>
    objectsOf(at(one, 'type', 'coding')).some(({ code }) => code === 'MR' || code === 'PI'),
  );
  return recordNumbers.length > 0
    ? recordNumbers
    : all.filter((one) => medicalRecordNumber({ identifier: [one] }));
}

/** The old system may still have a surname that the desk has since changed. */
const asPatient = ({ family, former, given, birthDate }: PatientDetails): JsonObject => ({
  resourceType: 'Patient',
  name: [family, ...(former?.split(', ') ?? [])].map((one) => ({ family: one, given: given.split(' ') })),
  ...(birthDate !== '' && { birthDate }),
});

export class PatientList {
  readonly #byNumber = new Map<string, Listed[]>();
  readonly #byYear = new Map<string, Listed[]>();

  add(one: Listed): void {
    for (const [map, key] of [
      [this.#byNumber, numberKey(one.number)],
      [this.#byYear, one.birthDate.slice(0, 4)],
    ] as const)
      map.set(key, [...(map.get(key) ?? []), one]);
  }

  /** Returns her entry, a doubt, or undefined for a patient whom the team does not know. */
  match(profile: Profile, patients: readonly JsonObject[]): Listed | Doubt | undefined {
    const compare = (one: Listed) => matchPerson(asPatient(profile), asPatient(one));
    const matchesOf = (listed: readonly Listed[]) => ({
      matches: listed.flatMap(({ patient }) => patient ?? []),
    });
    const holders = (this.#byNumber.get(numberKey(profile.number)) ?? []).filter(
      (one) => !one.isGuest || compare(one) === 'same',
    );
    const [hers, ...more] = holders.filter((one) => compare(one) === 'same');
    if (hers && more.length === 0) return hers;
    if (holders.length > 0) return doubt(hers ? 'registered' : 'details-differ', matchesOf(holders));
    if (profile.family === '' || profile.given === '' || profile.birthDate === '')
      return doubt('details-missing');
    if (patients.some(isGone)) return doubt('not-active');
    // Another number says that a merely similar patient is somebody else.
    const alike = [profile.birthDate.slice(0, 4), '']
      .flatMap((year) => this.#byYear.get(year) ?? [])
      .filter((one) => ['same', (one.number === '' || one.isGuest) && 'alike'].includes(compare(one)));
    return alike.length > 0 ? doubt('other-number', matchesOf(alike)) : undefined;
  }
}

const isGone = (patient: JsonObject): boolean =>
  patient['active'] === false ||
  patient['deceasedBoolean'] === true ||
  patient['deceasedDateTime'] !== undefined;
