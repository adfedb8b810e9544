/** People who act for others: covering doctors and guardians. */
import { equalBytes } from '#crypto';
import { COVER_DOCTORS_MAX, COVERS_MAX, GUARDIANS_MAX, TIME_MS_MAX } from '../bounds.ts';
import { idShape, integerShape, listShape, objectShape, oneOf, type ValueOf } from '../shape.ts';
import { at, type Get } from './entry.ts';
import { heightOrNull, heightShape, idOrNull, linkOrNull, timeShape, type Id } from './field.ts';
import { itsPatient, kind, type BodyOf } from './kind.ts';
import { RULES } from './rule-versions.ts';

export const GUARDIANSHIP_STATUSES = ['proposed', 'active', 'ended'] as const;

const untilShape = integerShape(1, TIME_MS_MAX);
const ward = { patient: idShape, guardian: idShape };

export const STAND_IN_KINDS = {
  /** Names several covering doctors at once. */
  'cover.create': kind({
    by: ['patient', 'doctor'],
    body: { patient: idShape, doctors: listShape(idShape, 1, COVER_DOCTORS_MAX), untilMs: untilShape },
  }),
  'cover.end': kind({
    by: ['patient', 'doctor'],
    priority: true,
    body: { patient: idShape, doctor: idShape },
  }),
  'guardianship.create': kind({
    by: ['administrator'],
    body: {
      ...ward,
      untilMs: untilShape,
      /** Sealed to the administrators, because the reason (age or incapacity) must not appear on the ledger. */
      reason: linkOrNull,
    },
    about: itsPatient,
  }),
  'guardianship.confirm': kind({ by: ['administrator'], body: ward }),
  /** The patient accepts a confirmed guardianship, or a doctor in charge vouches for it. */
  'guardianship.accept': kind({
    by: ['patient', 'doctor'],
    since: RULES.objections,
    body: {
      ...ward,
      /**
       * The guardian's signing key and the confirming block, so that a delayed consent cannot apply to a later
       * guardianship.
       */
      guardianKey: idShape,
      confirmedHeight: heightShape,
    },
  }),
  'guardianship.end': kind({
    by: ['patient', 'doctor', 'administrator'],
    priority: true,
    objection: true,
    body: ward,
  }),
};
export type GuardianBody = BodyOf<(typeof STAND_IN_KINDS)['guardianship.confirm']>;

/** A doctor who covers for the person `by` until the block time `untilMs`. */
const coverShape = objectShape({ doctor: idShape, by: idShape, untilMs: timeShape, height: heightShape });
const guardianshipShape = objectShape({
  guardian: idShape,
  status: oneOf(GUARDIANSHIP_STATUSES),
  untilMs: timeShape,
  reason: linkOrNull,
  createdBy: idShape,
  /** The second administrator. */
  confirmedBy: idOrNull,
  changedHeight: heightShape,
});

export const STAND_IN_STATE = {
  covers: at<[patient: Id]>('covers', 1).holds(COVERS_MAX * 160, {
    covers: listShape(coverShape, 0, COVERS_MAX),
  }),
  /**
   * Marks the patient as already in the doctor's `covered-by` list, so that weekly cover does not make the
   * list grow.
   */
  covered: at<[patient: Id, doctor: Id]>('covered', 2).holds(32, { height: heightShape }),
  /**
   * The people who named cover as doctors of the home team. Their cover lasts only while they have that
   * position.
   */
  teamCovers: at<[patient: Id]>('team-covers', 1).holds(COVERS_MAX * 40, {
    namers: listShape(idShape, 0, COVERS_MAX),
  }),
  /**
   * A later end date for an active guardianship. It takes effect when the patient or the patient's doctor
   * accepts it.
   */
  guardianRenewal: at<[patient: Id, guardian: Id]>('guardian-renewal', 2).holds(320, {
    untilMs: timeShape,
    reason: linkOrNull,
    createdBy: idShape,
    confirmedBy: idOrNull,
    confirmedHeight: heightOrNull,
  }),
  guardians: at<[patient: Id]>('guardians', 1).holds(GUARDIANS_MAX * 320, {
    guardianships: listShape(guardianshipShape, 0, GUARDIANS_MAX),
  }),
  /**
   * When each confirmed guardianship starts, and who agreed to it. Guardianships from before
   * `RULES.objections` are not listed.
   */
  guardianStarts: at<[patient: Id]>('guardian-starts', 1).holds(GUARDIANS_MAX * 128, {
    starts: listShape(
      objectShape({ guardian: idShape, fromMs: timeShape, agreedBy: idOrNull }),
      0,
      GUARDIANS_MAX,
    ),
  }),
};
export type Cover = ValueOf<typeof coverShape>;
export type Guardianship = ValueOf<typeof guardianshipShape>;

/** All recorded covers of a patient. `standingCovers` returns those that are still valid. */
export const readCovers = (get: Get, patient: Id): Cover[] =>
  STAND_IN_STATE.covers.read(get, patient)?.covers ?? [];

/** A patient's guardianships as stored, including proposed and ended ones. An `active` one may not have started yet. */
export const readGuardianships = (get: Get, patient: Id): Guardianship[] =>
  STAND_IN_STATE.guardians.read(get, patient)?.guardianships ?? [];

/** A guardianship at a point in time. `waiting`: confirmed, and open to objections until `fromMs`. */
export interface GuardianshipAt extends Omit<Guardianship, 'status'> {
  readonly status: Guardianship['status'] | 'waiting';
  readonly fromMs: number;
  /** The patient who accepted the guardianship, or the doctor who vouched for it. */
  readonly agreedBy: Id | null;
}

/** The state keys that `readGuardianshipsAt` and `readGuardians` read. */
export const guardianKeys = (patient: Id): Uint8Array[] => [
  STAND_IN_STATE.guardians.key(patient),
  STAND_IN_STATE.guardianStarts.key(patient),
];

/** A patient's guardianships at block time `timeMs`. An expired one keeps its last status. */
export function readGuardianshipsAt(get: Get, patient: Id, timeMs: number): GuardianshipAt[] {
  const starts = STAND_IN_STATE.guardianStarts.read(get, patient)?.starts ?? [];
  return readGuardianships(get, patient).map((stored) => {
    const { fromMs = 0, agreedBy = null } =
      starts.find(({ guardian }) => equalBytes(guardian, stored.guardian)) ?? {};
    const isWaiting = stored.status === 'active' && agreedBy === null && timeMs < fromMs;
    return { ...stored, status: isWaiting ? 'waiting' : stored.status, fromMs, agreedBy };
  });
}

/** The guardians who act for the patient at block time `timeMs`. */
export function readGuardians(get: Get, patient: Id, timeMs: number): Id[] {
  return readGuardianshipsAt(get, patient, timeMs)
    .filter(({ status, untilMs }) => status === 'active' && timeMs < untilMs)
    .map(({ guardian }) => guardian);
}
