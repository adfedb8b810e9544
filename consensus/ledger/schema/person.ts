/** People and their devices. */
import {
  ADMINISTRATORS_MAX,
  ALIAS_HOLDERS_MAX,
  ALIASES_MAX,
  DETAIL_NOTES_MAX,
  IDENTIFIERS_MAX,
} from '../bounds.ts';
import { idShape, linkShape, listShape, objectShape, oneOf, orNull, publicKeysShape } from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import {
  countShape,
  heightOrNull,
  heightShape,
  idOrNull,
  linkOrNull,
  signatureShape,
  SMALL,
  type Id,
} from './field.ts';
import { itsPatient, kind, type BodyOf, type Sent } from './kind.ts';
import { RULES } from './rule-versions.ts';

/** Roles that a person can register in. Staff are nurses, receptionists and programs. A device is enrolled, never registered. */
export const PERSON_ROLES = ['patient', 'doctor', 'researcher', 'administrator', 'auditor', 'staff'] as const;
/** The role that a person registers with. */
export type PersonRole = (typeof PERSON_ROLES)[number];
/** Roles in the state. A device's `owner` is its patient. */
export const ROLES = [...PERSON_ROLES, 'device'] as const;
/** Roles of senders. A member's node can send transactions, but has no `person` entry. */
export type Role = PersonRole | 'device' | 'node';
export const PERSON_STATUSES = ['pending', 'active', 'refused', 'suspended', 'revoked'] as const;
export type PersonStatus = (typeof PERSON_STATUSES)[number];

/** Size of the cache of decoded people: enough for the senders and patients of the blocks in flight, in about 5 MB. */
const PERSONS_REMEMBERED_MAX = 1024;

const identifiersShape = listShape(idShape, 1, IDENTIFIERS_MAX);
const aliasesShape = listShape(idShape, 0, ALIASES_MAX);
const decision = {
  by: ['administrator'],
  body: { person: idShape, reason: linkOrNull },
  about: ({ body }: Sent<{ person: Id }>): Id => body.person,
} as const;

export const PERSON_KINDS = {
  'person.register': kind({
    // The sender has no role before registration.
    by: [],
    body: {
      role: oneOf(PERSON_ROLES),
      home: idShape,
      keys: publicKeysShape,
      /** Sealed to the home institution's administrators. */
      profile: linkOrNull,
    },
    about: ({ sender }: Sent) => sender,
  }),
  'person.approve': kind({
    ...decision,
    orWith: {
      /**
       * The home institution's tags for the patient's identity document (SCHEME 9), made with a key that never leaves
       * its node. They are present if the document was checked, and let a second registration of the same person be
       * detected.
       */
      identifiers: identifiersShape,
    },
  }),
  'person.refuse': kind(decision),
  'person.suspend': kind({ ...decision, priority: true }),
  'person.reinstate': kind(decision),
  'person.correct': kind({
    by: ['administrator'],
    since: RULES.corrections,
    body: {
      person: idShape,
      profile: linkShape,
      /** New identity tags for the patient; null keeps the existing ones. */
      identifiers: orNull(listShape(idShape, 0, IDENTIFIERS_MAX)),
    },
    about: decision.about,
  }),
  /** `note` links a sealed change or copy of her details, which the ledger does not interpret. `add` and `drop` are identity tags. */
  'person.details': kind({
    by: ['patient', 'doctor', 'staff', 'administrator'],
    since: RULES.deskDetails,
    body: { patient: idShape, note: linkOrNull, add: aliasesShape, drop: aliasesShape },
    about: itsPatient,
  }),
  'person.phone': kind({
    by: ['doctor', 'administrator'],
    since: RULES.phones,
    /** `phone` links a block that any signed-in user can read. Null withdraws the number. */
    body: { phone: linkOrNull },
    about: ({ sender }: Sent) => sender,
  }),
  'device.enrol': kind({
    by: ['patient'],
    body: {
      keys: publicKeysShape,
      /** The device's signature over `deviceConsentBytes`, so that nobody can enrol keys that they do not hold. */
      signature: signatureShape,
    },
  }),
  'device.enrol-for': kind({
    by: ['patient', 'doctor'],
    since: RULES.oneModelOfCare,
    shownAs: 'device.enrol',
    body: { patient: idShape, keys: publicKeysShape, signature: signatureShape },
  }),
  'device.revoke': kind({
    by: ['patient'],
    alsoBy: { roles: ['doctor'], since: RULES.oneModelOfCare },
    priority: true,
    body: { device: idShape },
  }),
};
export type DecisionBody = BodyOf<(typeof PERSON_KINDS)['person.refuse']>;

export const PERSON_STATE = {
  /** A person, or a device (`role: 'device'`, `owner` = its patient, `home` = the patient's). */
  person: at<[id: Id]>('person', 1).holds(
    SMALL,
    {
      id: idShape,
      role: oneOf<readonly Role[]>(ROLES),
      home: idShape,
      keys: publicKeysShape,
      profile: linkOrNull,
      owner: idOrNull,
      status: oneOf(PERSON_STATUSES),
      /** The administrators who approved the current or most recent application or reinstatement. */
      approvals: listShape(idShape, 0, ADMINISTRATORS_MAX),
      registeredHeight: heightShape,
      /** Height of the newest decision; null if there has been none. */
      decidedHeight: heightOrNull,
      reason: linkOrNull,
      /** Position in the home's `pending-at` list; null unless pending. */
      pendingPosition: orNull(countShape),
    },
    PERSONS_REMEMBERED_MAX,
  ),
  phone: at<[person: Id]>('phone', 1).holds(64, { phone: linkOrNull }),
  nonce: at<[sender: Id]>('nonce', 1).holds(16, { count: countShape }),
  /** The patient whom an institution approved under this identity tag. */
  identifier: at<[home: Id, identifier: Uint8Array]>('identifier', 2).holdsId(),
  /** The patients who have this further tag. It names no institution, so it survives a move, and it blocks no `identifier`. */
  alias: at<[tag: Uint8Array]>('alias', 1).holds(512, { ids: listShape(idShape, 1, ALIAS_HOLDERS_MAX) }),
  /** A patient's further tags, and the newest notes about her details, oldest first. */
  details: at<[patient: Id]>('details', 1).holds(4096, {
    tags: aliasesShape,
    notes: listShape(objectShape({ by: idShape, note: linkShape, height: heightShape }), 0, DETAIL_NOTES_MAX),
  }),
  /** The tags of a person's identity, so that an erasure finds them. */
  identifiersOf: at<[person: Id]>('identifiers-of', 1).holds(256, { ids: identifiersShape }),
};
/** The ledger's entry for a person or a device. It holds no name. */
export type Person = EntryOf<typeof PERSON_STATE.person>;
/** Decodes the entry `stateKeys.person(id)`. Returns undefined if there is none. */
export const readPerson = PERSON_STATE.person.read;
export const readIdentified = PERSON_STATE.identifier.read;

/** The nonce that the sender's next transaction must carry; 0 before registration. */
export const readNonce = (get: Get, sender: Id): number => PERSON_STATE.nonce.read(get, sender)?.count ?? 0;

/** The tags under which a person was approved; empty after erasure. */
export const readIdentifiers = (get: Get, person: Id): Uint8Array[] =>
  PERSON_STATE.identifiersOf.read(get, person)?.ids ?? [];
