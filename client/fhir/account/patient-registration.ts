import { derivePersonKeys, recoveryCodeOf, toHex, type PersonKeys } from '#crypto';
import { objectsOf, textOf, type Resource } from '#client/clinical';
import { ClientError, type CallOptions, type PhrClient, type Profile } from '#client/sdk';
import { identifierKeys, withoutServerMetadata } from '../write/resource-draft.ts';
import { canonicalJson } from '../format/exact-json.ts';
import { fhirError } from '../fhir-error.ts';

const ROOT_BYTES = 32;

/** For whoever hands the patient her code. */
export interface RegisteredPatient {
  readonly id: string;
  readonly name: string;
  readonly birthDate: string;
  /** Opens the account. */
  readonly recoveryCode: string;
}

export interface PatientRegistrationInit {
  /** In charge of whoever comes. */
  readonly doctor: PhrClient;
  /** Of the doctor's institution. */
  readonly administrator: PhrClient;
  clientOf(keys: PersonKeys): PhrClient;
  /** Keeps the code, on the disk when this returns: nobody else has it. */
  keep(patient: RegisteredPatient): void;
}

/**
 * Registers whom a program of the hospital creates, as its office would: with an account of her own, whose keys are
 * forgotten here as soon as the doctor has those to her record.
 */
export class PatientRegistration {
  readonly #init: PatientRegistrationInit;
  /** By what they say: whoever sends it again after a failure means the same patient. */
  readonly #unfinished = new Map<string, PhrClient>();
  /** Their ids: what else the request asked for may have been refused, and nothing written of who they are. */
  readonly #registered = new Map<string, string>();

  constructor(init: PatientRegistrationInit) {
    this.#init = init;
  }

  /** Gives the id (hex) of the new account. @throws FhirError 409 for who is registered already, 422 without a name */
  async register(resource: Resource, place: string, options: CallOptions): Promise<string> {
    const { administrator, doctor } = this.#init;
    const profile = profileOf(resource, place);
    const name = canonicalJson(withoutServerMetadata(resource));
    const known = this.#registered.get(name);
    if (known !== undefined) return known;
    const patient = this.#unfinished.get(name) ?? this.#accountFor(profile);
    this.#unfinished.set(name, patient);
    const { id } = patient.keys;
    const person =
      (await administrator.people.find(id, options)) ?? (await this.#apply(patient, profile, place, options));
    if (person.status === 'pending') {
      const identifiers = await this.#identifiersOf(id, profile, place, options);
      await administrator.people.approve(id, { ...options, ...(identifiers && { identifiers }) });
    }
    if ((await administrator.care.assignment(id, doctor.keys.id, options)) === undefined)
      await administrator.care.assign(id, doctor.keys.id, options);
    // The Patient resource of the request becomes the record's owner.
    await patient.care.acceptAssignment(doctor.keys.id, options);
    await patient.signOut(options);
    this.#unfinished.delete(name);
    this.#registered.set(name, toHex(id));
    return toHex(id);
  }

  #accountFor({ birthDate, family, given }: Profile): PhrClient {
    const { clientOf, doctor, keep } = this.#init;
    const root = doctor.backend.random(ROOT_BYTES);
    const patient = clientOf(derivePersonKeys(doctor.backend, root));
    const id = toHex(patient.keys.id);
    keep({ id, name: `${given} ${family}`, birthDate, recoveryCode: recoveryCodeOf(root) });
    return patient;
  }

  async #apply(
    patient: PhrClient,
    profile: Profile,
    place: string,
    options: CallOptions,
  ): Promise<{ readonly status: string }> {
    const { nodeId: home } = this.#init.doctor;
    try {
      return (await patient.people.register({ role: 'patient', home, profile }, options)).person;
    } catch (error) {
      if (!(error instanceof ClientError) || error.facts['what'] !== 'profile') throw error;
      throw fhirError(
        422,
        'value',
        `${place}: a name has at most 80 characters, in one line`,
        `${place}.name`,
      );
    }
  }

  /** By which she is found again; undefined when too little is known of her. */
  async #identifiersOf(
    id: Uint8Array,
    { birthDate, family, given }: Profile,
    place: string,
    options: CallOptions,
  ): Promise<Uint8Array[] | undefined> {
    const { identities, people } = this.#init.administrator;
    if (birthDate === '' || given === NO_NAME) return undefined;
    await identities.ensureKey(options);
    const identity = { familyName: family, givenNames: given, birthDate };
    const { identifiers, matches } = await identities.check(id, identity, options);
    if (matches.length === 0) return identifiers;
    await people.refuse(id, undefined, options);
    // No account number: it links a name to everything on the ledger, for life.
    throw fhirError(
      409,
      'duplicate',
      `${place}: somebody with this name and date of birth is registered already; an administrator assigns the doctor`,
      place,
    );
  }
}

/** Of who has one name alone. */
const NO_NAME = '-';

/** What an administrator would see of an application. */
function profileOf(resource: Resource, place: string): Profile {
  const names = objectsOf(resource['name']);
  const name = names.find(({ use }) => use === 'official') ?? names[0] ?? {};
  const words = (textOf(name['text']) ?? '').trim().split(/\s+/);
  const family = textOf(name['family']) ?? words.at(-1) ?? '';
  const given = [name['given']].flat().filter((one) => typeof one === 'string');
  const other = given.length > 0 ? given : textOf(name['family']) === undefined ? words.slice(0, -1) : [];
  if (family.trim() === '')
    throw fhirError(422, 'required', `${place} needs a name to be registered`, `${place}.name`);
  const birthDate = textOf(resource['birthDate']) ?? '';
  const sex = (['female', 'male', 'other', 'unknown'] as const).find((one) => one === resource['gender']);
  const [number = ''] = identifierKeys(resource).map((one) => one.slice(one.indexOf('|') + 1));
  return {
    family,
    given: other.join(' ').trim() || NO_NAME,
    // A year alone is no date of an application.
    birthDate: birthDate.length === 10 ? birthDate : '',
    sex: sex ?? '',
    number: number.slice(0, 60),
    speciality: '',
    contact: (textOf(objectsOf(resource['telecom'])[0]?.['value']) ?? '').slice(0, 120),
    message: '',
  };
}
