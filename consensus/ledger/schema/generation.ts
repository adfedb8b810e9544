/** A patient's key generations as committed secrets (SCHEME 11), and the supplements that go with them. */
import { LOCK_CAPSULE_BYTES } from '#crypto';
import { BACK_LINKS_MAX, GENERATION_BOXES_MAX, LOCKED_READERS_MAX, SUPPLEMENTS_MAX } from '../bounds.ts';
import { bytesShape, idShape, linkShape, listShape, objectShape, orNull } from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import { countShape, heightShape, scopeShape, SMALL, timeShape, type Id } from './field.ts';
import { readKeyringEntries, readKitSerial } from './keyring.ts';
import { itsPatient, kind } from './kind.ts';
import { RULES } from './rule-versions.ts';

const scopedFields = { full: idShape, summary: idShape };
const generationFields = {
  commitments: objectShape(scopedFields),
  backLinks: listShape(objectShape({ serial: countShape, ...scopedFields }), 0, BACK_LINKS_MAX),
  /** A key box for each person, and sealed writer kits for each device. */
  entries: listShape(objectShape({ recipient: idShape, box: linkShape }), 0, GENERATION_BOXES_MAX),
};
/**
 * `after` is the number of supplements that the sender knew of, so that nobody replaces a supplement that
 * they have not seen.
 */
const supplementShape = objectShape({ block: linkShape, after: countShape });

/**
 * The reader of a box with two locks, and the numbers of its two keys. Cards and the emergency service have key number
 * 0.
 */
export const lockedReaderFields = {
  reader: idShape,
  scope: scopeShape,
  keyNumber: countShape,
  networkKey: countShape,
};
export const lockedBoxesShape = listShape(
  objectShape({ ...lockedReaderFields, box: linkShape, capsule: bytesShape(LOCK_CAPSULE_BYTES) }),
  0,
  LOCKED_READERS_MAX,
);

export const GENERATION_KINDS = {
  'keyring.start': kind({
    by: ['patient', 'doctor', 'staff'],
    since: RULES.committedGenerations,
    body: {
      patient: idShape,
      kitSerial: countShape,
      ...generationFields,
      supplement: orNull(supplementShape),
      locked: lockedBoxesShape,
    },
    about: itsPatient,
  }),
  'keyring.supplement': kind({
    by: ['patient', 'doctor', 'staff'],
    since: RULES.committedGenerations,
    body: { patient: idShape, kitSerial: countShape, supplement: supplementShape },
    about: itsPatient,
  }),
};

export const GENERATION_STATE = {
  /** Absent until the patient's first `keyring.start`. The newest serial equals the kit serial. */
  generations: at<[patient: Id]>('generations', 1).holds(SMALL, {
    firstSerial: countShape,
    /** Oldest first. */
    supplements: listShape(
      objectShape({ author: idShape, serial: countShape, block: linkShape }),
      0,
      SUPPLEMENTS_MAX,
    ),
    /** The number of supplements that were ever sent. */
    supplementCount: countShape,
    /** The person who last sealed boxes, and the hash of that transaction. */
    sealedBy: idShape,
    sealedIn: idShape,
  }),
  /** Written once and never changed, so nobody can withdraw a box or a link. */
  generation: at<[patient: Id, serial: number]>('generation', 2).holds(SMALL + 128 * GENERATION_BOXES_MAX, {
    starter: idShape,
    height: heightShape,
    timeMs: timeShape,
    ...generationFields,
  }),
};
export type Generations = EntryOf<typeof GENERATION_STATE.generations>;
export type GenerationEntry = EntryOf<typeof GENERATION_STATE.generation>;
export const readGenerations = GENERATION_STATE.generations.read;
export const readGeneration = GENERATION_STATE.generation.read;

/**
 * Whether a patient's first generation may have the serial 0. Reads `generations`, `kits` and the patient's
 * own keyring slots.
 */
export const hasNeverHadKeys = (get: Get, patient: Id): boolean =>
  readGenerations(get, patient) === undefined &&
  readKitSerial(get, patient) === 0 &&
  readKeyringEntries(get, patient, patient).length === 0;
