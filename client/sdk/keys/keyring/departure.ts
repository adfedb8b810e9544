/** Warns before the last holder of a key loses access. */
import { equalBytes } from '#crypto';
import {
  findMember,
  isSameId,
  readCare,
  readCovers,
  readPerson,
  standing,
  STATE,
  type Get,
  type Moment,
} from '#consensus/ledger';
import { errorFor, isLedgerRefusal } from '#node/api';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { entitledHolders, reachOf, type Holder } from './holders.ts';

export interface DepartureOptions extends CallOptions {
  /**
   * Whether to proceed if the departing person or team is the last holder of some keys. With `false` the call
   * then throws `last-key-holder`. By default it throws only when the caller is the holder or in the holder's
   * team, and only while the keys can still be passed on. So an administrator's or a patient's call always
   * takes effect at once.
   */
  readonly allowKeyLoss?: boolean | undefined;
}

export interface Departure extends Submitted {
  /** If true, nobody can open part of the record until the former holder is given access again. */
  readonly wasLastKeyHolder: boolean;
}

export interface KeyLossRisk {
  readonly isLastHolder: boolean;
  /** True if the caller is the holder or in the holder's team, and the keys can still be passed on. */
  readonly canHandOver: boolean;
}

/** Rethrows an error, unless it says that the access has ended already. A repeated call must still renew the keys. */
export function ignoreEnded(error: unknown): undefined {
  if (!isLedgerRefusal(error, 'wrong-status', 'cover-unknown', 'not-in-care')) throw error;
  return undefined;
}

export function refuseKeyLoss({ isLastHolder, canHandOver }: KeyLossRisk, allowKeyLoss = !canHandOver): void {
  if (isLastHolder && !allowKeyLoss) throw errorFor('last-key-holder');
}

/** The risk of ending the access of `leaver`, a person or a team, to one patient. Use it with `followState`. */
export function readKeyLossRisk(
  get: Get,
  moment: Moment,
  { patient, leaver, self }: Record<'patient' | 'leaver' | 'self', Uint8Array>,
): KeyLossRisk & { readonly canRepair: boolean } {
  const holders = entitledHolders(get, patient, moment);
  // Cover ends when the person who named it loses access.
  const hasOtherGround = (id: Uint8Array): boolean =>
    standing(get, patient, id, moment).grounds.some((one) =>
      ['patient', 'doctor', 'guardian'].includes(one),
    ) || readCovers(get, patient).some(({ doctor, by }) => equalBytes(doctor, id) && !equalBytes(by, leaver));
  // The team of one stay keeps its box, and after a death there is nobody to give the keys to.
  const isDormantAfterDeath =
    readCare(get, patient).closure?.reason === 'death' &&
    isSameId(STATE.dormantTeam.read(get, patient), leaver);
  const stays = ({ kind, id }: Holder): boolean =>
    (isDormantAfterDeath || !equalBytes(id, leaver)) && (kind !== 'person' || hasOtherGround(id));
  const isLastHolder =
    reachOf(get, patient, holders.filter(stays)).size < reachOf(get, patient, holders).size;
  if (!isLastHolder) return { isLastHolder, canHandOver: false, canRepair: false };
  const isHolder = equalBytes(self, leaver) || findMember(get, leaver, self) !== undefined;
  return {
    isLastHolder,
    canHandOver: isHolder && readPerson(get, patient)?.status === 'active',
    canRepair: standing(get, patient, self, moment).acts.has('read'),
  };
}
