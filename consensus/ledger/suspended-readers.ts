/**
 * A suspended reader gets no ordinary box of new keys, because the account's keys may be stolen. The reader
 * gets a box with two locks instead: the reader's key and the network key. Nodes unlock it after
 * reinstatement, so the reader need not wait for another key holder.
 */
import { equalBytes } from '#crypto';
import { LOCKED_READERS_MAX } from './bounds.ts';
import { lockedReaders, type LockedReader } from './carers.ts';
import { inChargeOf } from './readers.ts';
import {
  readFormerKeys,
  readNewestNetworkKey,
  readPerson,
  RULES,
  rulesAt,
  type Get,
  type LockedBox,
} from './schema/index.ts';
import { standing, type Moment } from './standing.ts';

const isInForce = (get: Get, { height }: Moment): boolean =>
  rulesAt(get, height + 1) >= RULES.suspendedReaders;

/**
 * A person as a reader with two locks. Key numbers start at 1, as for a team. Undefined if there is no
 * network key.
 */
export function personalLockOf(get: Get, id: Uint8Array): LockedReader | undefined {
  const network = readNewestNetworkKey(get);
  const keyNumber = readFormerKeys(get, id).length + 1;
  const seal = readPerson(get, id)?.keys.seal;
  return (
    network &&
    seal && {
      id,
      scope: 'full',
      seal,
      keyNumber,
      networkKey: network.publicKey,
      networkKeyNumber: network.number,
    }
  );
}

/**
 * Whether a box is a personal one. A patient enrolled at a front desk shares an id with their first card,
 * whose boxes have key number 0.
 */
export const isPersonalBox = ({ reader, keyNumber }: LockedBox, id: Uint8Array): boolean =>
  keyNumber > 0 && equalBytes(reader, id);

/** `lockedReaders`, followed by as many suspended readers as fit into one transaction. */
export function lockedRecipients(get: Get, patient: Uint8Array, moment: Moment): LockedReader[] {
  const readers = lockedReaders(get, patient, moment.timeMs);
  if (!isInForce(get, moment)) return readers;
  const suspended = inChargeOf(get, patient, moment.timeMs)
    .filter((id, i, all) => all.findIndex((one) => equalBytes(one, id)) === i)
    .filter((id) => readPerson(get, id)?.status === 'suspended' && standing(get, patient, id, moment).hasKeys)
    .flatMap((id) => personalLockOf(get, id) ?? []);
  return [...readers, ...suspended.slice(0, Math.max(0, LOCKED_READERS_MAX - readers.length))];
}

/**
 * Whether nodes unlock the boxes that were made for this person during a suspension. A recovery ends that
 * right.
 */
export function mayUnlockOwnBox(get: Get, patient: Uint8Array, id: Uint8Array, moment: Moment): boolean {
  if (!isInForce(get, moment)) return false;
  const { hasKeys, isActive } = standing(get, patient, id, moment);
  return hasKeys && isActive;
}
