/** The sealed keys of a patient's record, and the serial of the patient's writer kits. */
import { KEYRING_ENTRIES_MAX } from '../bounds.ts';
import { idShape, linkShape, listShape, objectShape, orNull } from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import { countShape, heightShape, SMALL, type Id } from './field.ts';
import { itsPatient, kind, type BodyOf } from './kind.ts';
import { RULES } from './rule-versions.ts';

/**
 * A box's slot depends on who sealed it: the recipient, the patient, or somebody else in charge of the
 * patient.
 */
export const KEYRING_PLACES = ['own', 'patient', 'custodian'] as const;
export type KeyringPlace = (typeof KEYRING_PLACES)[number];

export const KEYRING_KINDS = {
  'keyring.update': kind({
    by: ['patient', 'doctor', 'staff'],
    body: {
      patient: idShape,
      entries: listShape(objectShape({ recipient: idShape, box: linkShape }), 1, KEYRING_ENTRIES_MAX),
    },
    orWith: {
      /** Present when writer kits are renewed. */
      kitSerial: countShape,
    },
    about: itsPatient,
  }),
  /** Explicitly gives the keys to a guardian or a recovered account, making it a reader. */
  'keyring.give': kind({
    by: ['patient', 'doctor'],
    since: RULES.readers,
    body: {
      patient: idShape,
      recipient: idShape,
      /**
       * The recipient's signing key, so that a delayed transaction cannot apply after the recipient's keys
       * have changed.
       */
      recipientKey: idShape,
      box: linkShape,
      kitSerial: countShape,
    },
    about: itsPatient,
  }),
};
export type KeyringBody = BodyOf<(typeof KEYRING_KINDS)['keyring.update']>;

const boxFields = { box: linkShape, by: idShape, kitSerial: orNull(countShape), height: heightShape };

export const KEYRING_STATE = {
  /**
   * Sealed keys for one recipient. Each class of sealer has its own slot, so that one cannot overwrite another's box.
   */
  keyring: at<[patient: Id, recipient: Id, place: KeyringPlace]>('keyring', 3).holds(SMALL, boxFields),
  /** The box of seeds that was in this slot before the patient's first committed generation replaced it. */
  earlierKeyring: at<[patient: Id, recipient: Id, place: KeyringPlace]>('earlier-keyring', 3).holds(
    SMALL,
    boxFields,
  ),
  /** See `readRestartHeight`. */
  keyringRestart: at<[patient: Id]>('keyring-restart', 1).holds(16, { height: heightShape }),
  kits: at<[patient: Id]>('kits', 1).holds(16, { serial: countShape }),
  kitSince: at<[patient: Id, serial: number]>('kit-since', 2).holds(16, { height: heightShape }),
};
export type KeyringEntry = EntryOf<typeof KEYRING_STATE.keyring>;
export const readKeyring = KEYRING_STATE.keyring.read;

/** Every box that is sealed to one recipient. */
export const readKeyringEntries = (get: Get, patient: Id, recipient: Id): KeyringEntry[] =>
  KEYRING_PLACES.flatMap((place) => readKeyring(get, patient, recipient, place) ?? []);

/** The block in which a recovered patient last restarted with new keys; 0 if that never happened. */
export const readRestartHeight = (get: Get, patient: Id): number =>
  KEYRING_STATE.keyringRestart.read(get, patient)?.height ?? 0;

/** The current serial of a patient's writer kits; 0 before the first renewal. */
export const readKitSerial = (get: Get, patient: Id): number =>
  KEYRING_STATE.kits.read(get, patient)?.serial ?? 0;

/** The height at which a serial came into use; undefined for serial 0 and for one that was never issued. */
export const readKitSince = (get: Get, patient: Id, serial: number): number | undefined =>
  KEYRING_STATE.kitSince.read(get, patient, serial)?.height;
