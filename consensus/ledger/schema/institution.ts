/** What an institution shows and says of itself. */
import { INSTITUTIONS_MAX } from '../bounds.ts';
import { idShape } from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import { heightOrNull, heightShape, nodeFields, seatShape, signatureShape, SMALL, type Id } from './field.ts';
import { kind } from './kind.ts';

export const INSTITUTION_KINDS = {
  'identity.publish': kind({
    by: ['administrator'],
    body: {
      /** The institution's key for identities (SCHEME 9). */
      publicKey: idShape,
      /** Its node's over `identityKeyBytes`. */
      signature: signatureShape,
    },
  }),
  'dashboard.declare': kind({
    by: ['administrator'],
    body: {
      /** Hash of everything that the institution's node serves to browsers. */
      release: idShape,
    },
  }),
};

export const INSTITUTION_STATE = {
  /** An institution that belongs, is to belong, or did: its keys stay readable, so that what it signed can be checked. */
  institution: at<[id: Id]>('institution', 1).holds(
    SMALL,
    {
      id: idShape,
      ...nodeFields,
      index: seatShape,
      /** First height that it decides. */
      fromHeight: heightShape,
      /** First height without it; null while none is settled. */
      untilHeight: heightOrNull,
    },
    INSTITUTIONS_MAX,
  ),
  /** One for good. */
  identityKey: at<[institution: Id]>('identity-key', 1).holds(128, {
    publicKey: idShape,
    height: heightShape,
  }),
  /** The newest word counts. */
  dashboard: at<[institution: Id]>('dashboard', 1).holds(160, {
    release: idShape,
    /** The administrator. */
    by: idShape,
    height: heightShape,
  }),
};
export type InstitutionEntry = EntryOf<typeof INSTITUTION_STATE.institution>;
export type DeclaredDashboard = EntryOf<typeof INSTITUTION_STATE.dashboard>;
export const readInstitution = INSTITUTION_STATE.institution.read;
export const readDashboard = INSTITUTION_STATE.dashboard.read;

/** The key (32 bytes) under which an institution's identifiers are made; undefined while none was published. */
export const readIdentityKey = (get: Get, institution: Id): Uint8Array | undefined =>
  INSTITUTION_STATE.identityKey.read(get, institution)?.publicKey;
