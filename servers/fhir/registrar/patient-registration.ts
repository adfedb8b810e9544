/**
 * The registrar, which is maintained but frozen: networks with care teams enrol patients at a desk instead.
 */
import { HOUR_MS } from '#base';
import { derivePersonKeys, recoveryCodeOf, toHex, type PersonKeys } from '#crypto';
import { birthYearOf, objectsOf, textOf, type JsonObject } from '#client/clinical';
import { ClientError, type CallOptions, type PhrClient, type Profile } from '#client/sdk';
import { canonicalJson } from '../format/exact-json.ts';
import { FhirError, fhirError } from '../fhir-error.ts';
import type { Applicant, Registrar } from './registrar.ts';

const ROOT_BYTES = 32;
/** The number of duplicate checks that a node answers for one institution in an hour. */
export const CHECKS_PER_HOUR_MAX = 240;

interface Application {
  readonly client: PhrClient;
  readonly profile: Profile;
  /** Cleared once it has been passed to `keep`. */
  recoveryCode: string | undefined;
  /**
   * The tags that later duplicate checks use to find the patient; undefined until the patient has been
   * checked.
   */
  identifiers?: readonly Uint8Array[];
  isAccepted?: boolean;
}

/** The details for the staff member who hands the recovery code to the patient. */
export interface RegisteredPatient {
  readonly id: string;
  readonly name: string;
  readonly birthDate: string;
  /** The code that signs in to the account. */
  readonly recoveryCode: string;
}

export interface PatientRegistrationInit {
  /** The doctor who is put in charge of each new patient. */
  readonly doctor: PhrClient;
  /** An administrator of the doctor's institution. */
  readonly administrator: PhrClient;
  clientOf(keys: PersonKeys): PhrClient;
  /** Stores the recovery code, of which there is no other copy. It must be on disk when this returns. */
  keep(patient: RegisteredPatient): void;
}

/**
 * Registers the patients that a hospital system creates, as the hospital's office would. Each patient gets a
 * separate account, whose keys are discarded here as soon as the Patient resource is stored.
 */
export class PatientRegistration implements Registrar {
  readonly #init: PatientRegistrationInit;
  /** Accounts whose Patient is not stored yet. A retried request reuses them. */
  readonly #unfinished = new Map<string, Application>();
  /** The checks of the current hour, with the accounts that each refused applicant matched. */
  #hour = { endMs: 0, checks: 0, matches: new Map<string, readonly string[]>() };

  constructor(init: PatientRegistrationInit) {
    this.#init = init;
  }

  /**
   * Registers the applicants. None is approved until all have passed the duplicate check.
   * @returns the hex ids of the new accounts
   * @throws FhirError 409 for a possible duplicate, 422 without a name, 429 when the hourly limit of checks
   * is reached
   */
  async register(applicants: readonly Applicant[], options: CallOptions): Promise<string[]> {
    if (Date.now() >= this.#hour.endMs)
      this.#hour = { endMs: Date.now() + HOUR_MS, checks: 0, matches: new Map() };
    for (const one of applicants)
      requireNoDuplicate(one, [...one.namesakes, ...(this.#hour.matches.get(keyOf(one)) ?? [])]);
    const due = applicants.filter(
      (one) => isCheckable(profileOf(one)) && this.#unfinished.get(keyOf(one))?.identifiers === undefined,
    );
    if (due.length > CHECKS_PER_HOUR_MAX)
      throw fhirError(413, 'too-costly', `a transaction registers at most ${CHECKS_PER_HOUR_MAX} patients`);
    if (this.#hour.checks + due.length > CHECKS_PER_HOUR_MAX) throw this.#throttled();
    const applications: Application[] = [];
    try {
      for (const applicant of applicants) applications.push(await this.#apply(applicant, options));
    } catch (error) {
      if (error instanceof FhirError)
        for (const applicant of applicants) await this.#withdraw(applicant, options);
      throw error;
    }
    const tagged = new Set<string>();
    for (const application of applications) {
      // The ledger assigns each tag to one patient, so the second of two applicants with the same tags is
      // checked again when she is approved.
      const tags = (application.identifiers ?? []).map(toHex).join();
      if (tagged.has(tags)) application.identifiers = [];
      tagged.add(tags);
      await this.#admit(application, options);
    }
    return applications.map(({ client }) => toHex(client.keys.id));
  }

  /** Discards the applicants' keys once their Patient resources are stored. */
  finish(applicants: readonly Applicant[]): void {
    for (const applicant of applicants) this.#unfinished.delete(keyOf(applicant));
  }

  /**
   * Submits the application first, because institutions answer a duplicate check only for an application that
   * is on the ledger.
   */
  async #apply(applicant: Applicant, options: CallOptions): Promise<Application> {
    const { administrator, doctor } = this.#init;
    const application = this.#unfinished.get(keyOf(applicant)) ?? this.#newApplication(applicant);
    this.#unfinished.set(keyOf(applicant), application);
    const { client, profile } = application;
    try {
      if ((await administrator.people.find(client.keys.id, options)) === undefined)
        await client.people.register({ role: 'patient', home: doctor.nodeId, profile }, options);
      await client.account.markHandedOver(options);
      application.identifiers ??= isCheckable(profile)
        ? await this.#check(applicant, application, options)
        : [];
      return application;
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      if (error.facts['code'] === 'limit-reached') throw this.#limitReached();
      const { place } = applicant;
      if (error.code === 'no-access')
        throw fhirError(
          503,
          'transient',
          `${place}: too few institutions responded to the duplicate check`,
          place,
        );
      if (error.code !== 'input-invalid') throw error;
      throw fhirError(
        422,
        'value',
        `${place}: a name must contain letters, and be one line of at most 80 characters`,
        `${place}.name`,
      );
    }
  }

  #newApplication(applicant: Applicant): Application {
    const { clientOf, doctor } = this.#init;
    const root = doctor.backend.random(ROOT_BYTES);
    return {
      client: clientOf(derivePersonKeys(doctor.backend, root)),
      profile: profileOf(applicant),
      recoveryCode: recoveryCodeOf(root),
    };
  }

  async #check(
    applicant: Applicant,
    { client, profile }: Application,
    options: CallOptions,
  ): Promise<Uint8Array[]> {
    const { identities } = this.#init.administrator;
    await identities.ensureKey(options);
    const identity = { familyName: profile.family, givenNames: profile.given, birthDate: profile.birthDate };
    this.#hour.checks += 1;
    const { identifiers, matches, unchecked } = await identities.check(client.keys.id, identity, options);
    if (unchecked.some(({ code }) => code === 'limit-reached')) throw this.#limitReached();
    const accounts = matches.map(({ person }) => toHex(person));
    this.#hour.matches.set(keyOf(applicant), accounts);
    requireNoDuplicate(applicant, accounts);
    return identifiers;
  }

  async #admit(application: Application, options: CallOptions): Promise<void> {
    const { administrator, doctor, keep } = this.#init;
    const { client, profile, recoveryCode, identifiers = [], isAccepted = false } = application;
    if (isAccepted) return;
    const { id } = client.keys;
    if (recoveryCode !== undefined)
      keep({
        id: toHex(id),
        name: `${profile.given} ${profile.family}`,
        birthDate: profile.birthDate,
        recoveryCode,
      });
    application.recoveryCode = undefined;
    if ((await administrator.people.find(id, options))?.status === 'pending')
      await administrator.people.approve(id, { ...options, identifiers });
    if ((await administrator.care.assignment(id, doctor.keys.id, options)) === undefined)
      await administrator.care.assign(id, doctor.keys.id, options);
    // The Patient resource of the request becomes the record's owner.
    await client.care.acceptAssignment(doctor.keys.id, options);
    application.isAccepted = true;
    await client.signOut(options);
  }

  /** Closes an application, so that it does not wait in the administrators' list. */
  async #withdraw(applicant: Applicant, options: CallOptions): Promise<void> {
    const { people } = this.#init.administrator;
    const application = this.#unfinished.get(keyOf(applicant));
    if (application?.recoveryCode === undefined) return;
    const { id } = application.client.keys;
    this.#unfinished.delete(keyOf(applicant));
    if ((await people.find(id, options))?.status === 'pending') await people.refuse(id, undefined, options);
  }

  /**
   * Marks the hourly limit as reached. The institution's administrators and its other servers share this
   * limit.
   */
  #limitReached(): FhirError {
    this.#hour.checks = CHECKS_PER_HOUR_MAX;
    return this.#throttled();
  }

  #throttled(): FhirError {
    const diagnostics = `an institution can check ${CHECKS_PER_HOUR_MAX} new patients an hour for duplicates: send this again later`;
    const seconds = Math.max(1, Math.ceil((this.#hour.endMs - Date.now()) / 1000));
    return new FhirError(429, { code: 'throttled', diagnostics }, { 'retry-after': String(seconds) });
  }
}

/**
 * The error omits the account number, which would permanently link a name to that account's ledger history.
 */
function requireNoDuplicate({ isDistinctFrom, place }: Applicant, accounts: readonly string[]): void {
  if (accounts.every(isDistinctFrom)) return;
  const advice =
    'If it is the same person, have an administrator assign the doctor, then add the number with PUT. ' +
    'If not, send this again with the header X-Confirm-Namesake: true';
  throw fhirError(
    409,
    'duplicate',
    `${place}: somebody with this name and date of birth is already registered. ${advice}`,
    place,
  );
}

/** An applicant's key, which stays the same if a sender adds an address or a phone number before retrying. */
function keyOf(applicant: Applicant): string {
  const { family, given } = profileOf(applicant);
  return canonicalJson([
    family,
    given,
    applicant.resource['birthDate'],
    applicant.numbers.map(({ system, value }) => [system, value]),
  ]);
}

/** The check across institutions needs a given name, and a date or year of birth. */
const isCheckable = ({ birthDate, given }: Profile): boolean => birthDate !== '' && given !== NO_NAME;

/** Placeholder for a person who has only one name. */
const NO_NAME = '-';

const wordsOf = (parts: unknown): string[] =>
  [parts].flat().flatMap((part) => textOf(part)?.match(/[^\s,]+/g) ?? []);

/** The parts of a HumanName. One that it lacks is what the others leave of its text. */
function splitName(name: JsonObject): { family: string; given: string } {
  const family = textOf(name['family']) ?? '';
  const given = [name['given']]
    .flat()
    .flatMap((part) => textOf(part) ?? [])
    .join(' ')
    .trim();
  const text = textOf(name['text'])?.trim() ?? '';
  const known = wordsOf([family, given, name['prefix'], name['suffix']].flat()).map((word) =>
    word.toLowerCase(),
  );
  const rest = wordsOf(text).filter((word) => !known.includes(word.toLowerCase()));
  if (family !== '') return { family, given: given || rest.join(' ') };
  if (given !== '' && rest.length > 0) return { family: rest.at(-1) ?? '', given };
  const words = given === '' ? rest : wordsOf(given);
  // "Neri, Maria" begins with the family name.
  const at = given === '' && text.startsWith(`${words[0]},`) ? 0 : words.length - 1;
  return { family: words[at] ?? '', given: words.toSpliced(at, 1).join(' ') };
}

/** The application's profile, as an administrator would see it. */
function profileOf({ resource, place, numbers }: Applicant): Profile {
  const names = objectsOf(resource['name']);
  const { family, given } = splitName(
    names.find(({ use }) => use === 'official') ??
      names.find(({ use }) => use !== 'old' && use !== 'maiden') ??
      names[0] ??
      {},
  );
  if (family.trim() === '')
    throw fhirError(422, 'required', `${place} needs a name to be registered`, `${place}.name`);
  const birthDate = textOf(resource['birthDate']) ?? '';
  const sex = (['female', 'male', 'other', 'unknown'] as const).find((one) => one === resource['gender']);
  const number = textOf(numbers[0]?.['value']) ?? '';
  return {
    family,
    given: given || NO_NAME,
    // A profile has a day or a year, but no month alone.
    birthDate: birthDate.length === 10 ? birthDate : birthYearOf(birthDate),
    sex: sex ?? '',
    number: number.slice(0, 60),
    speciality: '',
    contact: (textOf(objectsOf(resource['telecom'])[0]?.['value']) ?? '').slice(0, 120),
    message: '',
  };
}
