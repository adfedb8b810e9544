/**
 * Identifies the patient of a write. Uncertain matches are refused, because the write could reach the wrong
 * record.
 */
import {
  compareBirthDates,
  compareDetails,
  detailsAgree,
  isSamePerson,
  objectsOf,
  PERSON_SYSTEM,
  textOf,
  withoutTitle,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import { DESK_SYSTEM } from '#client/sdk';
import { fhirError, type FhirError } from '../fhir-error.ts';
import { TERMS } from '../institution/terms.ts';
import { createMatcher, foldText } from '../search/matchers.ts';
import type { FhirSearchQuery } from '../search/query-parser.ts';
import { patientAliases, type ResourceView } from './resource-view.ts';

export const DECLARE_SYSTEM =
  'only identifier systems that the operator lists in --number-system identify a patient';

/** Kinds of number match, from strongest to weakest. */
const CLAIMS = ['current', 'merged', 'desk'] as const;
type Claim = (typeof CLAIMS)[number];

/** The identifiers whose systems the operator has declared unique. */
export class PatientNumbers {
  readonly #systems: ReadonlySet<string>;

  constructor(systems: readonly string[] = []) {
    this.#systems = new Set([PERSON_SYSTEM, ...systems]);
  }

  /** The current numbers in a Patient or a Reference. After a merge, an old number belongs to two Patients. */
  of({ identifier }: JsonObject): JsonObject[] {
    return objectsOf(identifier).filter(
      ({ system, value, use }) =>
        typeof value === 'string' && use !== 'old' && this.#systems.has(textOf(system) ?? ''),
    );
  }

  keysOf(holder: JsonObject): string[] {
    return this.of(holder).map(({ system, value }) => JSON.stringify([system, value]));
  }

  share(a: JsonObject, b: JsonObject): boolean {
    return this.keysOf(a).some((key) => this.keysOf(b).includes(key));
  }

  /** How a stored Patient matches each of the sent numbers that it has. */
  claims(sent: JsonObject, stored: JsonObject): Claim[] {
    return this.of(sent).flatMap((number) => claimTo(number, sent, stored) ?? []);
  }

  /** The candidates who have one of the sent numbers. For each number, only the strongest claims count. */
  claimants<T extends { readonly person: JsonObject }>(
    sent: JsonObject,
    candidates: readonly T[],
  ): (T & { number: JsonObject; claim: Claim })[] {
    return this.of(sent).flatMap((number) => {
      const byClaim = Map.groupBy(candidates, ({ person }) => claimTo(number, sent, person));
      const claim = CLAIMS.find((kind) => byClaim.has(kind));
      return claim === undefined ? [] : (byClaim.get(claim) ?? []).map((one) => ({ ...one, number, claim }));
    });
  }

  /** The patients whose desk number stands for a sent number, each with that number added to her Patient. */
  deskHolders(sent: JsonObject, people: readonly ResourceView[]): ResourceView[] {
    const candidates = people.map((view) => ({ view, person: view.resource }));
    const claims = this.claimants(sent, candidates).filter(({ claim }) => claim === 'desk');
    return [...Map.groupBy(claims, ({ view }) => view)].map(([view, own]) => {
      const identifier = [...objectsOf(view.resource['identifier']), ...own.map(({ number }) => number)];
      return { ...view, resource: { ...view.resource, identifier } };
    });
  }

  /** The index terms that find everybody with a claim to the sent numbers. */
  claimTerms(sent: JsonObject): string[] {
    return this.of(sent).flatMap(({ system, value }) =>
      [String(system), DESK_SYSTEM].map((one) => TERMS.identifier('Patient', one, String(value))),
    );
  }

  /**
   * Whether two resources have conflicting numbers: both have numbers in the same system, and none of those
   * match.
   */
  differ(a: JsonObject, b: JsonObject): boolean {
    const valuesIn = ({ identifier }: JsonObject, system: unknown): unknown[] =>
      objectsOf(identifier).flatMap((one) => (one['system'] === system ? [one['value']] : []));
    return this.of(a).some(
      ({ system }) =>
        this.of(b).some((other) => other['system'] === system) &&
        !valuesIn(a, system).some((value) => valuesIn(b, system).includes(value)),
    );
  }

  /**
   * Whether a condition selected this Patient by id or number, rather than by details that other patients may
   * share.
   */
  areSelectedBy({ filters }: FhirSearchQuery, person: Resource): boolean {
    return filters.some(({ parameter, modifier, values }) => {
      if (modifier !== undefined) return false;
      if (parameter.name !== 'identifier') return parameter.name === '_id';
      return values.some((value) => this.of(person).some(createMatcher(parameter, undefined, value)));
    });
  }
}

/**
 * How a record matches a number. The institution's desk enters numbers without a system, so a desk number is
 * used until the record has a number from the sender's system, or the same value under any system.
 */
function claimTo({ system, value }: JsonObject, sent: JsonObject, stored: JsonObject): Claim | undefined {
  const identifiers = objectsOf(stored['identifier']);
  const ofSystem = identifiers.filter((one) => one['system'] === system);
  const same = ofSystem.filter((one) => one['value'] === value);
  if (same.length > 0) return same.some(({ use }) => use !== 'old') ? 'current' : 'merged';
  const withValue = identifiers.filter((one) => one['value'] === value);
  const isDeskNumber = withValue.length > 0 && withValue.every((one) => one['system'] === DESK_SYSTEM);
  // The desk may use a different numbering scheme, so a match on a desk number also requires details that can
  // be compared.
  const isCheckable = compareBirthDates(sent['birthDate'], stored['birthDate']) !== 'unknown';
  return isDeskNumber && isCheckable && ofSystem.length === 0 && system !== PERSON_SYSTEM
    ? 'desk'
    : undefined;
}

/** Finds patients among all those of the account. */
export class PatientMatcher {
  readonly #numbers: PatientNumbers;
  readonly #people: readonly ResourceView[];
  readonly #byNumber = new Map<string, string[]>();

  constructor(people: readonly ResourceView[], numbers: PatientNumbers) {
    this.#numbers = numbers;
    this.#people = people;
    for (const { patient, resource } of people) {
      // Ignore account ids in the stored identifiers, so that a record cannot claim to be another account.
      const own = objectsOf(resource['identifier']).filter(({ system }) => system !== PERSON_SYSTEM);
      for (const key of numbers.keysOf({ identifier: [...own, { system: PERSON_SYSTEM, value: patient }] }))
        this.#byNumber.set(key, [...(this.#byNumber.get(key) ?? []), patient]);
    }
  }

  /** The accounts that have one of the numbers in a Patient or a Reference. */
  byNumbers(holder: JsonObject): string[] {
    return this.#numbers.keysOf(holder).flatMap((key) => this.#byNumber.get(key) ?? []);
  }

  byDeskNumber(sent: JsonObject): ResourceView[] {
    return this.#numbers.deskHolders(sent, this.#people);
  }

  hasAlias(id: string): boolean {
    return this.#people.some((view) => patientAliases(view).includes(id));
  }

  /** The patients who may be this person by name and date of birth, even if only the year is known. */
  namesakesOf(person: Resource): ResourceView[] {
    return this.#people.filter(({ resource }) => areNamesakes(person, resource));
  }
}

export const areNamesakes = (a: Resource, b: Resource): boolean =>
  compareBirthDates(a['birthDate'], b['birthDate']) !== 'different' &&
  shortNames(a).some((name) => shortNames(b).includes(name));

/** The first and last word of each name. Middle names are ignored, because senders often leave them out. */
const shortNames = (person: Resource): string[] =>
  objectsOf(person['name']).flatMap(({ given, family, text }) => {
    const parts = [given, family].flat().flatMap((part) => textOf(part) ?? []);
    const whole = parts.join(' ') || (textOf(text) ?? '');
    // A comma precedes either the given names or a title.
    const [before = '', after = ''] = whole.split(',');
    const bare = withoutTitle(before).replaceAll(/['’]/g, '');
    return [whole, before, bare, `${after} ${before}`].flatMap((name) => {
      const words = foldText(name).match(/[\p{L}\p{N}]+/gu);
      return words === null || (words.length === 1 && name !== whole) ? [] : `${words[0]} ${words.at(-1)}`;
    });
  });

/**
 * The refusal of a Patient who appears to be a different person from the stored one. A correction is accepted if
 * enough other details agree.
 * @param foundBy how the request identified the stored Patient. Two senders can choose the same alias for
 * different people.
 */
export function personConflict(
  sent: Resource,
  stored: Resource,
  {
    numbers,
    foundBy,
    place,
  }: { numbers: PatientNumbers; foundBy: 'account' | 'alias' | 'number'; place: string },
): FhirError | undefined {
  const born = compareBirthDates(sent['birthDate'], stored['birthDate']);
  const looksSame =
    isSamePerson({ ...sent, identifier: undefined }, stored) &&
    (born !== 'compatible' || compareDetails(sent, stored).family !== 'different');
  const advice = 'to correct these details, update Patient/<account number>';
  if (numbers.differ(sent, stored) && !(foundBy === 'account' && looksSame))
    return fhirError(
      409,
      'conflict',
      `${place}: this patient has a different number in the same system; ${advice}`,
      `${place}.identifier`,
    );
  if (foundBy === 'number' && born === 'different')
    return fhirError(
      422,
      'conflict',
      `${place}: the patient with this number has a different date of birth; ${advice}`,
      `${place}.birthDate`,
    );
  if (foundBy === 'number' && !detailsAgree(compareDetails(sent, stored)))
    return fhirError(
      422,
      'conflict',
      `${place}: the patient with this number has a different name, sex or birth order; ${advice}`,
      place,
    );
  if (foundBy === 'alias' && !looksSame && !numbers.share(sent, stored))
    return fhirError(
      409,
      'conflict',
      `${place}: the patient with this id has a different name or date of birth; ${advice}`,
      `${place}.id`,
    );
  return undefined;
}

/** Returns the only matching patient, if any. @throws FhirError 412 if several patients match */
export function singlePatient(patients: readonly string[], place: string): string | undefined {
  const [one, ...others] = new Set(patients);
  if (others.length === 0) return one;
  throw fhirError(
    412,
    'multiple-matches',
    `${place} matches several patients: refer to one as Patient/<id>`,
    place,
  );
}
