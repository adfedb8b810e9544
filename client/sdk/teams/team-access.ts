/** How a person stands to a patient who has teams, a card or emergency access. */
import { equalBytes, type Scope } from '#crypto';
import {
  findReceptionist,
  inChargeOf,
  isEnrolling,
  isFullCarer,
  periodsOfCarer,
  readCare,
  runningPeriods,
  stateKeys,
  unlockRights,
  wasGivenKeys,
  type Get,
  type UnlockRight,
} from '#consensus/ledger';

export interface TeamAccess {
  /** The boxes that the nodes unlock for her, all of her widest scope. */
  readonly rights: readonly UnlockRight[];
  /** Undefined if she has no right to the keys now. */
  readonly scope: Scope | undefined;
  /** She is a full custodian through a team alone. */
  readonly isCarer: boolean;
  /** She has enrolled the patient, and may write only under the first generation. */
  readonly isDesk: boolean;
  /** She is a receptionist of a caring team, and has no other way to the keys. */
  readonly isReceptionist: boolean;
}

/** Undefined for a patient who never had any of these. Use it with `followState`. */
export function readTeamAccess(
  get: Get,
  patient: Uint8Array,
  id: Uint8Array,
  timeMs: number,
): TeamAccess | undefined {
  if (get(stateKeys.care(patient)) === undefined) return undefined;
  const isNamed =
    inChargeOf(get, patient, timeMs).some((one) => equalBytes(one, id)) &&
    wasGivenKeys(get, patient, id, timeMs);
  const all = unlockRights(get, patient, id, timeMs);
  const scope = isNamed || all.some((right) => right.scope === 'full') ? 'full' : all[0]?.scope;
  const isReader =
    isNamed || periodsOfCarer(get, patient, id, timeMs).length > 0 || all.some(({ team }) => team === null);
  const periods = isReader ? [] : runningPeriods(readCare(get, patient), timeMs);
  return {
    isReceptionist: periods.filter(({ team }) => findReceptionist(get, team, id)).length > 0,
    rights: all.filter((right) => right.scope === scope),
    scope,
    isCarer: !isNamed && isFullCarer(get, patient, id, timeMs),
    isDesk: scope === undefined && isEnrolling(get, patient, id, timeMs),
  };
}
