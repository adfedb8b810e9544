/** Deposits: a secret that is split among the institutions (SCHEME 7), for emergencies or for account recovery. */
import { STATE_VALUE_BYTES_MAX } from '../bounds.ts';
import { bytesShape, idShape, linkShape, listShape } from '../shape.ts';
import { at, type EntryOf } from './entry.ts';
import {
  boxesShape,
  commitmentsShape,
  countShape,
  heightOrNull,
  heightShape,
  holderFields,
  thresholdShape,
  timeShape,
  type Id,
} from './field.ts';
import { itsPatient, kind, type BodyOf } from './kind.ts';
import { PERSON_ROLES } from './person.ts';

/** Size of the nonce from which a deposit's id is derived. */
const SHARING_NONCE_BYTES = 16;

const depositFields = {
  /** For a recovery deposit, this is the sender, who may have any role. */
  patient: idShape,
  nonce: bytesShape(SHARING_NONCE_BYTES),
  threshold: thresholdShape,
  /**
   * The commitments that verify each share: one list for a recovery, two for an emergency. They reveal no compartment.
   */
  commitments: listShape(commitmentsShape, 1, 2),
  /** H(sharing id, z). */
  lock: idShape,
  /** A link to the encrypted secret, which r and z decrypt (SCHEME 7). */
  sealed: linkShape,
};
const share = { body: { ...depositFields, shares: boxesShape }, about: itsPatient };

export const DEPOSIT_KINDS = {
  'emergency.share': kind({
    by: ['patient', 'doctor', 'staff'],
    ...share,
    /** Marks an automatic renewal: the kit serial of the key generation that is deposited. */
    orWith: { renewsFor: countShape },
  }),
  'emergency.unshare': kind({ by: ['patient', 'doctor'], priority: true, body: { patient: idShape } }),
  'recovery.share': kind({ by: PERSON_ROLES, ...share }),
  'recovery.unshare': kind({ by: PERSON_ROLES, priority: true, body: {} }),
};
export type EmergencyShareBody = BodyOf<(typeof DEPOSIT_KINDS)['emergency.share']>;

const sharingFields = {
  /** H(issuer, patient, nonce). The boxes are bound to this id. */
  id: idShape,
  issuer: idShape,
  ...depositFields,
  ...holderFields,
  height: heightShape,
  timeMs: timeShape,
  /** The block in which the deposit was withdrawn. */
  endedHeight: heightOrNull,
};

export const DEPOSIT_STATE = {
  /** A patient's newest emergency deposit, even if it was withdrawn. */
  sharing: at<[patient: Id]>('sharing', 1).holds(STATE_VALUE_BYTES_MAX, sharingFields),
  /** A person's newest recovery deposit, even if it was withdrawn. */
  recoverySharing: at<[person: Id]>('recovery-sharing', 1).holds(STATE_VALUE_BYTES_MAX, sharingFields),
  /** The person whose deposit has this id. */
  depositor: at<[sharing: Id]>('depositor', 1).holdsId(),
};
export type EmergencySharing = EntryOf<typeof DEPOSIT_STATE.sharing>;
export const readSharing = DEPOSIT_STATE.sharing.read;
export const readRecoverySharing = DEPOSIT_STATE.recoverySharing.read;
