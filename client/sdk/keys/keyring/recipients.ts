/** Determines who gets a personal box of a patient's keys. */
import { equalBytes } from '#crypto';
import {
  inChargeOf,
  isInCharge,
  needsGift,
  readKeyring,
  readPerson,
  readRestartHeight,
  RULES,
  rulesAt,
  standing,
  type Get,
  type Moment,
  type Person,
} from '#consensus/ledger';
import { uniqueIds } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** A guardianship or cover that ends sooner than this gets no keys, or the ledger might refuse the whole sealing. */
const COVER_MARGIN_MS = 60_000;

/** Somebody to whom a patient's keys may be sealed. */
export interface KeyringRecipient {
  readonly person: Person;
  /** True for a reader or a device, which gets new keys automatically. */
  readonly hasKeys: boolean;
  /** The ledger accepts a box for this person only through `keyring.give`. */
  readonly needsGift: boolean;
}

/** The patient, the active people in charge of her, and her active devices among `devices`. */
export async function readKeyringRecipients(
  { state, keys }: Connection,
  patient: Uint8Array,
  devices: readonly Uint8Array[],
  options: CallOptions,
): Promise<KeyringRecipient[]> {
  // Read account keys and reader status from one block, or keys that a recovery just installed could be
  // mistaken for a reader's.
  return await followState(
    state,
    (get, moment) => [
      ...namedRecipients(get, patient, keys.id, moment),
      ...deviceRecipients(get, patient, devices),
    ],
    { ...options, isAtomic: true },
  );
}

/** The people among the recipients, as `sender` sees them. */
export function namedRecipients(
  get: Get,
  patient: Uint8Array,
  sender: Uint8Array,
  now: Moment,
): KeyringRecipient[] {
  const soon = { ...now, timeMs: now.timeMs + COVER_MARGIN_MS };
  const hasGifts = rulesAt(get, now.height + 1) >= RULES.readers;
  return uniqueIds(inChargeOf(get, patient, soon.timeMs)).flatMap((id) => {
    const person = readPerson(get, id);
    const readerStanding = standing(get, patient, id, soon);
    const isUnconfirmed = equalBytes(id, patient) && isIdentityUnconfirmed(get, patient, sender);
    const recipient = {
      hasKeys: readerStanding.hasKeys && !isUnconfirmed,
      needsGift: hasGifts && needsGift(get, patient, id, now.timeMs),
    };
    return person && readerStanding.isActive && isInCharge(readerStanding) ? { ...recipient, person } : [];
  });
}

function deviceRecipients(get: Get, patient: Uint8Array, ids: readonly Uint8Array[]): KeyringRecipient[] {
  return uniqueIds(ids).flatMap((id) => {
    const person = servedDevice(get, patient, id);
    return person ? { person, hasKeys: true, needsGift: false } : [];
  });
}

/** The device, unless it was revoked or is from before the patient's last restart. */
export function servedDevice(get: Get, patient: Uint8Array, id: Uint8Array): Person | undefined {
  const device = readPerson(get, id);
  const restartHeight = readRestartHeight(get, patient);
  const isHers = device?.role === 'device' && device.owner !== null && equalBytes(device.owner, patient);
  return isHers && device.status === 'active' && device.registeredHeight >= restartHeight
    ? device
    : undefined;
}

/**
 * Whether the patient started a new record with new keys after a recovery, and `holder` has not yet confirmed
 * her identity. The ledger cannot distinguish her from administrators who took over her account, so nothing
 * is written under those keys until then.
 */
export function isIdentityUnconfirmed(get: Get, patient: Uint8Array, holder: Uint8Array): boolean {
  const restartHeight = readRestartHeight(get, patient);
  if (restartHeight === 0 || equalBytes(patient, holder)) return false;
  return (readKeyring(get, patient, holder, 'own')?.height ?? 0) <= restartHeight;
}
