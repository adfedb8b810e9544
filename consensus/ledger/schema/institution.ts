/** The keys and declarations that an institution publishes. */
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
      /** The signature of the institution's node over `identityKeyBytes`. */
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
  /** A current, future or former member. Its keys stay in the state, so that its signatures remain verifiable. */
  institution: at<[id: Id]>('institution', 1).holds(
    SMALL,
    {
      id: idShape,
      ...nodeFields,
      index: seatShape,
      /** The first height at which the institution is a member. */
      fromHeight: heightShape,
      /** The first height at which the institution is no longer a member; null until a removal is decided. */
      untilHeight: heightOrNull,
    },
    INSTITUTIONS_MAX,
  ),
  /** Published once. It is removed only if the member loses its node key. */
  identityKey: at<[institution: Id]>('identity-key', 1).holds(128, {
    publicKey: idShape,
    height: heightShape,
  }),
  /** The dashboard release that the institution declared most recently. */
  dashboard: at<[institution: Id]>('dashboard', 1).holds(160, {
    release: idShape,
    /** The administrator who declared the release. */
    by: idShape,
    height: heightShape,
  }),
};
export type InstitutionEntry = EntryOf<typeof INSTITUTION_STATE.institution>;
export type DeclaredDashboard = EntryOf<typeof INSTITUTION_STATE.dashboard>;
export const readInstitution = INSTITUTION_STATE.institution.read;
export const readDashboard = INSTITUTION_STATE.dashboard.read;

/** The 32-byte public key for an institution's identity tags; undefined if it has published none. */
export const readIdentityKey = (get: Get, institution: Id): Uint8Array | undefined =>
  INSTITUTION_STATE.identityKey.read(get, institution)?.publicKey;
