/** Who acts in whose place: a doctor's cover, and a patient's guardians. */
import { COVER_DOCTORS_MAX, COVERS_MAX, GUARDIANS_MAX, TIME_MS_MAX } from '../bounds.ts';
import { idShape, integerShape, listShape, objectShape, oneOf } from '../shape.ts';
import type { ValueOf } from '../shape.ts';
import { at } from './entry.ts';
import type { Get } from './entry.ts';
import { heightShape, idOrNull, linkOrNull, timeShape } from './field.ts';
import type { Id } from './field.ts';
import { itsPatient, kind } from './kind.ts';
import type { BodyOf } from './kind.ts';

export const GUARDIANSHIP_STATUSES = ['proposed', 'active', 'ended'] as const;

const untilShape = integerShape(1, TIME_MS_MAX);
const ward = { patient: idShape, guardian: idShape };

export const STAND_IN_KINDS = {
  /** One act for several doctors. */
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
      /** Sealed to the administrators: the ground (age, incapacity) is not for the ledger. */
      reason: linkOrNull,
    },
    about: itsPatient,
  }),
  'guardianship.confirm': kind({ by: ['administrator'], body: ward }),
  'guardianship.end': kind({ by: ['patient', 'administrator'], priority: true, body: ward }),
};
export type GuardianBody = BodyOf<(typeof STAND_IN_KINDS)['guardianship.confirm']>;

/** A doctor who stands in for whoever named her, until block time reaches `untilMs`. */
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
  guardians: at<[patient: Id]>('guardians', 1).holds(GUARDIANS_MAX * 320, {
    guardianships: listShape(guardianshipShape, 0, GUARDIANS_MAX),
  }),
};
export type Cover = ValueOf<typeof coverShape>;
export type Guardianship = ValueOf<typeof guardianshipShape>;

/** Doctors who were named as cover; `isInPlace` says which of them still stand in. */
export const readCovers = (get: Get, patient: Id): Cover[] =>
  STAND_IN_STATE.covers.read(get, patient)?.covers ?? [];

/** Guardianships of a patient, proposed and ended ones too. */
export const readGuardianships = (get: Get, patient: Id): Guardianship[] =>
  STAND_IN_STATE.guardians.read(get, patient)?.guardianships ?? [];

/** Guardians who act for the patient at `timeMs` of block time. */
export function readGuardians(get: Get, patient: Id, timeMs: number): Id[] {
  return readGuardianships(get, patient)
    .filter(({ status, untilMs }) => status === 'active' && timeMs < untilMs)
    .map(({ guardian }) => guardian);
}
