/** Finds the people who can give a patient's keys to somebody whose own keys have changed. */
import { equalBytes } from '#crypto';
import {
  hasBoxSince,
  inChargeOf,
  peopleWith,
  readCustodians,
  readFormerKeys,
  readKeyringEntries,
  readPerson,
  standing,
  type Get,
  KEYRING_PLACES,
  stateKeys,
} from '#consensus/ledger';
import { uniqueIds } from '../../network/collections.ts';
import type { StateReader } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** The people who have the patient's keys and may call `care.giveKeys` for `recipient`. Use it with `followState`. */
export function readKeyHolders(
  get: Get,
  patient: Uint8Array,
  recipient: Uint8Array,
  block: { readonly timeMs: number; readonly height: number },
): Uint8Array[] {
  const isPatient = equalBytes(recipient, patient);
  const entitled = peopleWith(get, patient, isPatient ? 'restore-keys' : 'give-keys', block);
  // An assigned doctor who is no longer a reader can still return the keys that he received earlier.
  const returning = isPatient
    ? readCustodians(get, patient).filter(
        (id) => readPerson(get, id)?.status === 'active' && hasBoxSince(get, patient, id, 0),
      )
    : [];
  // Before version 4 the table of rights does not require keys, so check for a box.
  const canOpen = (id: Uint8Array): boolean =>
    hasPresentBox(get, patient, id) && (standing(get, patient, id, block).hasKeys || includes(returning, id));
  const isByTeam = (id: Uint8Array): boolean =>
    standing(get, patient, id, block).grounds.some((one) => one === 'home-doctor' || one === 'team-doctor');
  return uniqueIds([...entitled, ...returning]).filter(
    (id) => !equalBytes(id, recipient) && (canOpen(id) || isByTeam(id)),
  );
}

/** Whether a doctor or guardian could give a patient her keys back, but for a suspension. */
export function hasSuspendedHolder(get: Get, patient: Uint8Array, timeMs: number): boolean {
  return inChargeOf(get, patient, timeMs).some(
    (id) =>
      !equalBytes(id, patient) &&
      readPerson(get, id)?.status === 'suspended' &&
      hasPresentBox(get, patient, id),
  );
}

/** Whether a box of the patient's keys is sealed to the holder's present keys. */
export function hasPresentBox(get: Get, patient: Uint8Array, holder: Uint8Array): boolean {
  const changedHeight = readFormerKeys(get, holder).at(-1)?.untilHeight ?? 0;
  return readKeyringEntries(get, patient, holder).some(({ height }) => height >= changedHeight);
}

const includes = (ids: readonly Uint8Array[], id: Uint8Array): boolean =>
  ids.some((one) => equalBytes(one, id));

/** See `recoveries.outdated`. */
export async function readOutdated(
  state: StateReader,
  pairs: readonly { readonly patient: Uint8Array; readonly holder: Uint8Array }[],
  options: CallOptions,
): Promise<boolean[]> {
  const { get } = await state.read(
    pairs.flatMap(({ patient, holder }) => [
      ...keyringEntryKeys(patient, holder),
      stateKeys.keyHistory(holder),
    ]),
    options,
  );
  return pairs.map(
    ({ patient, holder }) =>
      readKeyringEntries(get, patient, holder).length > 0 && !hasPresentBox(get, patient, holder),
  );
}

const keyringEntryKeys = (patient: Uint8Array, holder: Uint8Array): Uint8Array[] =>
  KEYRING_PLACES.map((place) => stateKeys.keyring(patient, holder, place));
