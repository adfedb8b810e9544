/**
 * A person's standing with respect to a patient: the single authorization check for the ledger's rules, the
 * SDK and the web app. The keys that it reads depend on the values that it finds, so clients call it through
 * `followState`.
 */
import { equalBytes, toHex, type Scope } from '#crypto';
import { periodsOfCarer } from './carers.ts';
import { positionsOf, type Position, type PositionQuery } from './grounds.ts';
import { isForFormerKeys, standingCovers, trustedSince, wasGivenKeys } from './readers.ts';
import { ACTS, rightOf, type Act, type Ground, type Right } from './rights.ts';
import {
  readCare,
  readInstitution,
  readPerson,
  readTreating,
  RULES,
  rulesAt,
  type Get,
  type TreatingShare,
} from './schema/index.ts';

/** The newest committed block. A result applies to the block after it. */
export interface Moment {
  readonly timeMs: number;
  readonly height: number;
}

/** A person's grounds for accessing a patient's record, and the resulting permissions. */
export interface Standing {
  /** Empty for a stranger, and for a delegate who can only read. */
  readonly grounds: readonly Ground[];
  /** The scope that these grounds let the person read while active. */
  readonly scope: Scope | null;
  /**
   * Whether the person is in charge and has the patient's keys in a personal box, rather than through a team.
   */
  readonly hasKeys: boolean;
  /** False if the person is suspended or works for an institution that has left. */
  readonly isActive: boolean;
  /** The acts that the person may perform now. */
  readonly acts: ReadonlySet<Act>;
}

/** The grounds of people who get a personal key box. */
const IN_CHARGE: ReadonlySet<Ground> = new Set<Ground>(['patient', 'guardian', 'doctor', 'cover']);
const SUMMARY_READERS: ReadonlySet<Ground> = new Set<Ground>(['summary-team', 'emergency']);

/**
 * @example
 * const { acts } = await followState(client, (get, block) => standing(get, patient, client.keys.id, block));
 * if (acts.has('refer')) showReferralButton();
 */
export function standing(get: Get, patient: Uint8Array, person: Uint8Array, moment: Moment): Standing {
  const judge = new Judge(get, patient, moment);
  const { grounds, hasKeys, isFull } = judge.accessOf(person);
  if (judge.treatsByShare(person, grounds)) grounds.push('treating');
  const summary = grounds.some((ground) => SUMMARY_READERS.has(ground)) ? 'summary' : null;
  const status = judge.statusOf(person);
  const permitted = ACTS.filter(
    (act) =>
      statusAllows(status, act) && grounds.some((one) => judge.meets(rightOf(one, act), () => hasKeys)),
  );
  return {
    grounds,
    scope: isFull ? 'full' : summary,
    hasKeys,
    isActive: status === 'active',
    acts: new Set(permitted),
  };
}

/**
 * The teams that a person's access depends on, including the teams that referred to them. Empty if it
 * depends on no team.
 */
export function teamsBehind(get: Get, patient: Uint8Array, person: Uint8Array, moment: Moment): Uint8Array[] {
  const isPersonal = (id: Uint8Array): boolean =>
    standing(get, patient, id, moment).grounds.some((one) => ['patient', 'guardian', 'doctor'].includes(one));
  const namers = standingCovers(get, patient, moment.timeMs)
    .filter(({ doctor }) => equalBytes(doctor, person))
    .map(({ by }) => by);
  const sources = [person, ...namers];
  if (standing(get, patient, person, moment).hasKeys && sources.some(isPersonal)) return [];
  const periods = sources
    .flatMap((id) => periodsOfCarer(get, patient, id, moment.timeMs))
    .filter(({ scope }) => scope === 'full');
  const home = periods.find(({ untilMs }) => untilMs === null);
  const teams = home ? [home.team] : periods.flatMap(({ team, referrers }) => [team, ...referrers]);
  return [...new Map(teams.map((id) => [toHex(id), id])).values()];
}

/** Everybody who may currently perform an act, without duplicates. */
export function peopleWith(get: Get, patient: Uint8Array, act: Act, moment: Moment): Uint8Array[] {
  const judge = new Judge(get, patient, moment);
  const isWanted = (ground: Ground): boolean => rightOf(ground, act) !== undefined;
  const colleagues = (isWanted('treating') ? judge.treatingShares() : []).map(({ delegate }): Position => ({
    person: delegate,
    ground: 'treating',
  }));
  const entitled = [...judge.positions({ isWanted }), ...colleagues].filter(({ person, ground }) => {
    const hasKeys = (): boolean => wasGivenKeys(get, patient, person, moment.timeMs);
    return judge.meets(rightOf(ground, act), hasKeys) && statusAllows(judge.statusOf(person), act);
  });
  return [...new Map(entitled.map(({ person }) => [toHex(person), person])).values()];
}

/**
 * The shares that let their delegates write now. The right is derived, so that no departure, closure or change
 * of keys has to remove it.
 */
export const treatingShares = (get: Get, patient: Uint8Array, moment: Moment): TreatingShare[] =>
  readTreating(get, patient, moment.timeMs).length === 0
    ? []
    : new Judge(get, patient, moment).treatingShares();

/**
 * Everybody who is notified of a recovery, guardianship or erasure that concerns a person, and can object to
 * it.
 */
export const objectorsOf = (get: Get, person: Uint8Array, timeMs: number): Uint8Array[] =>
  positionsOf(get, person, { timeMs, isWanted: (ground) => rightOf(ground, 'object') !== undefined }).map(
    (position) => position.person,
  );

/** Whether the person is the patient, a guardian, a doctor in charge or cover, with or without keys. */
export const isInCharge = ({ grounds }: Pick<Standing, 'grounds'>): boolean =>
  grounds.some((ground) => IN_CHARGE.has(ground));

/** Whether one of the person's grounds would permit the act if the person had been given the keys. */
export const lacksKeysFor = ({ grounds, hasKeys }: Standing, act: Act): boolean =>
  !hasKeys && grounds.some((ground) => rightOf(ground, act)?.needsKeys === true);

type Status = 'active' | 'suspended' | 'gone';

const statusAllows = (status: Status, act: Act): boolean =>
  status === 'active' || (status === 'suspended' && act === 'object');

/** The facts about one patient at one moment on which rights depend. */
class Judge {
  readonly #get: Get;
  readonly #patient: Uint8Array;
  readonly #moment: Moment;
  readonly #rules: number;
  #patientHasKeys: boolean | undefined;

  constructor(get: Get, patient: Uint8Array, moment: Moment) {
    this.#get = get;
    this.#patient = patient;
    this.#moment = moment;
    this.#rules = rulesAt(get, moment.height + 1);
  }

  positions(query: Pick<PositionQuery, 'person' | 'isWanted'>): Position[] {
    const backsCover = (id: Uint8Array): boolean => this.#backsOthers(id);
    return positionsOf(this.#get, this.#patient, { ...query, timeMs: this.#moment.timeMs, backsCover });
  }

  /** A person's access apart from shares. */
  accessOf(person: Uint8Array): { grounds: Ground[]; hasKeys: boolean; isFull: boolean } {
    const grounds = [...new Set(this.positions({ person }).map(({ ground }) => ground))];
    const hasKeys =
      isInCharge({ grounds }) && wasGivenKeys(this.#get, this.#patient, person, this.#moment.timeMs);
    const isFull =
      hasKeys || grounds.some((one) => !IN_CHARGE.has(one) && rightOf(one, 'read') !== undefined);
    return { grounds, hasKeys, isFull };
  }

  /** A share adds no right to those of a carer, whose client therefore need not prove the shares. */
  treatsByShare(person: Uint8Array, grounds: readonly Ground[]): boolean {
    return (
      this.#rules >= RULES.treatingShares &&
      !grounds.some((one) => rightOf(one, 'acknowledge')) &&
      readPerson(this.#get, person)?.role === 'doctor' &&
      this.treatingShares().some(({ delegate }) => equalBytes(delegate, person))
    );
  }

  treatingShares(): TreatingShare[] {
    const [get, patient] = [this.#get, this.#patient];
    // Every condition is evaluated, so that a client proves them in the same requests.
    return readTreating(get, patient, this.#moment.timeMs).filter((share) =>
      [
        readCare(get, patient).closure === null,
        share.height >= trustedSince(get, patient),
        !isForFormerKeys(get, share),
        this.#backsOthers(share.issuer),
        equalBytes(share.issuer, patient) || this.accessOf(share.issuer).isFull,
      ].every(Boolean),
    );
  }

  /** Whether the cover and the treating colleagues that this person appointed keep their rights. */
  #backsOthers(id: Uint8Array): boolean {
    return (
      readPerson(this.#get, id)?.status === 'active' ||
      (equalBytes(id, this.#patient) && this.#isPatientSuspended())
    );
  }

  meets(right: Right | undefined, hasKeys: () => boolean): boolean {
    if (right === undefined || this.#rules < (right.since ?? 1)) return false;
    if (right.needsKeys && this.#rules >= RULES.readers && !hasKeys()) return false;
    if (right.whilePatient === undefined) return true;
    this.#patientHasKeys ??= wasGivenKeys(this.#get, this.#patient, this.#patient, this.#moment.timeMs);
    return !this.#patientHasKeys || (right.whilePatient === 'absent' && this.#isPatientSuspended());
  }

  /** Staff lose their rights when their institution leaves the network. Patients and guardians keep theirs. */
  statusOf(id: Uint8Array): Status {
    const person = readPerson(this.#get, id);
    if (person?.status !== 'active' && person?.status !== 'suspended') return 'gone';
    const leftHeight =
      person.role === 'patient' ? null : readInstitution(this.#get, person.home)?.untilHeight;
    return (leftHeight ?? Infinity) <= this.#moment.height ? 'gone' : person.status;
  }

  #isPatientSuspended(): boolean {
    return (
      this.#rules >= RULES.suspendedPatients && readPerson(this.#get, this.#patient)?.status === 'suspended'
    );
  }
}
