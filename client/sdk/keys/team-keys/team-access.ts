/** A person's access to a patient who has teams, a card or emergency access. */
import type { Scope } from '#crypto';
import {
  standing,
  stateKeys,
  unlockRights,
  type Get,
  type Moment,
  type UnlockRight,
} from '#consensus/ledger';

export interface TeamAccess {
  /** The boxes that the nodes unlock for this person, all of the widest scope that the person has. */
  readonly rights: readonly UnlockRight[];
  /** Undefined if the person currently has no right to the keys. */
  readonly scope: Scope | undefined;
  /** True if the person is a full custodian only through a team. */
  readonly isCarer: boolean;
  /** True within the hour after the person enrolled the patient, whatever other access she has. */
  readonly isEnroller: boolean;
  /** True if the person enrolled the patient, and may write only under the first generation. */
  readonly isDesk: boolean;
  /** True if the person is a receptionist of a caring team, and has no other access to the keys. */
  readonly isReceptionist: boolean;
}

/**
 * Returns undefined for a patient who never had a team, a card or emergency access. Use it with
 * `followState`.
 */
export function readTeamAccess(
  get: Get,
  patient: Uint8Array,
  id: Uint8Array,
  moment: Moment,
): TeamAccess | undefined {
  if (get(stateKeys.care(patient)) === undefined) return undefined;
  const { grounds, hasKeys, scope: own } = standing(get, patient, id, moment);
  const all = unlockRights(get, patient, id, moment.timeMs);
  // A card also opens for a claimant and for a receptionist, who have no scope of their own.
  const scope = own ?? (all.find((right) => right.scope === 'full') ?? all[0])?.scope;
  const isEnroller = grounds.includes('enrolment');
  return {
    rights: all.filter((right) => right.scope === scope),
    scope,
    isCarer: own === 'full' && !hasKeys,
    isEnroller,
    isDesk: own === null && isEnroller,
    isReceptionist: own === null && grounds.includes('reception'),
  };
}
