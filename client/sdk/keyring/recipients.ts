import { equalBytes, toHex } from '#crypto';
import {
  decodeTransaction,
  inChargeKeys,
  inChargeOf,
  listCountKey,
  listItemKey,
  needsGift,
  readCount,
  readerKeys,
  readInstitution,
  readItem,
  readKeyring,
  readKitSince,
  readPerson,
  readRestartHeight,
  RULES,
  rulesAt,
  stateKeys,
  wasGivenKeys,
  type DecodedTransaction,
  type Get,
  type KeyringEntry,
  type Person,
} from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { fetchInclusionProof } from '../ledger/inclusion-proof.ts';

/** Devices of one patient, revoked ones included, that are looked at. */
const DEVICES_MAX = 256;
/** A guardianship or cover that ends sooner than this gets no keys any more. */
const COVER_MARGIN_MS = 60_000;

/** Somebody to whom a patient's keys may be sealed. */
export interface KeyringRecipient {
  readonly person: Person;
  /** A reader or a device: gets new keys without anybody being asked. */
  readonly hasKeys: boolean;
  /** The ledger takes a box for this person only by `keyring.give`. */
  readonly needsGift: boolean;
}

/** The patient, whoever is in charge of her or covers for one who is, and her active devices, from the proven state. */
export async function readKeyringRecipients(
  { state, genesis, keys }: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<KeyringRecipient[]> {
  const first = await state.read([listCountKey('devices-of', patient), ...inChargeKeys(patient)], options);
  const count = Math.min(readCount(first.get, 'devices-of', patient), DEVICES_MAX);
  const positions = Array.from({ length: count }, (_, i) => i);
  const list = await state.read(
    positions.map((i) => listItemKey('devices-of', patient, i)),
    options,
  );
  const devices = positions.flatMap((i) => readItem(list.get, 'devices-of', patient, i) ?? []);
  const nowMs = first.header?.time ?? genesis.timeMs;
  // What ends in these minutes is left out: the ledger would refuse the whole update for one recipient.
  const untilMs = nowMs + COVER_MARGIN_MS;
  const inCharge = distinct(inChargeOf(first.get, patient, untilMs));
  const wanted = [...inCharge, ...devices];
  // Account keys and readership come from one block, or keys that a recovery just installed could pass for a reader's.
  const { get, height } = await state.read(
    [
      stateKeys.rules(),
      stateKeys.keyring(patient, keys.id, 'own'),
      ...inChargeKeys(patient),
      ...wanted.map(stateKeys.person),
      ...inCharge.flatMap((id) => readerKeys(patient, id)),
    ],
    options,
  );
  const active = wanted
    .flatMap((id) => readPerson(get, id) ?? [])
    .filter(({ status }) => status === 'active');
  const isActive = (id: Uint8Array): boolean => active.some((person) => equalBytes(person.id, id));
  const backed = inChargeOf(get, patient, untilMs, isActive);
  // Nobody of an institution that has left is served any more.
  const homes = await state.read(
    active.map(({ home }) => stateKeys.institution(home)),
    options,
  );
  const hasLeft = (home: Uint8Array): boolean => {
    const untilHeight = readInstitution(homes.get, home)?.untilHeight ?? null;
    return untilHeight !== null && untilHeight <= homes.height;
  };
  const hasGifts = rulesAt(get, height + 1) >= RULES.readers;
  return active.flatMap((person) => {
    const { id, role, home, registeredHeight } = person;
    if (role === 'device')
      return registeredHeight < readRestartHeight(get, patient)
        ? []
        : { person, hasKeys: true, needsGift: false };
    const isServed = equalBytes(id, patient) || (backed.some((one) => equalBytes(one, id)) && !hasLeft(home));
    if (!isServed) return [];
    const isDoubted = equalBytes(id, patient) && isIdentityUnconfirmed(get, patient, keys.id);
    const hasKeys = !isDoubted && wasGivenKeys(get, patient, id, nowMs);
    return { person, hasKeys, needsGift: hasGifts && needsGift(get, patient, id, nowMs) };
  });
}

/**
 * Whether the patient began anew with keys of her own after a recovery, and `holder` has not yet confirmed who she is. The
 * ledger cannot tell her from administrators who took her account, so nothing is written under those keys before that.
 */
export function isIdentityUnconfirmed(get: Get, patient: Uint8Array, holder: Uint8Array): boolean {
  const restartHeight = readRestartHeight(get, patient);
  if (restartHeight === 0 || equalBytes(patient, holder)) return false;
  return (readKeyring(get, patient, holder, 'own')?.height ?? 0) <= restartHeight;
}

const distinct = (ids: readonly Uint8Array[]): Uint8Array[] => [
  ...new Map(ids.map((id) => [toHex(id), id])).values(),
];

/**
 * The box that was sealed to this person when the generation of this serial began. The ledger takes a second update under one
 * serial, so of two clients that start a generation at the same time the order of the blocks says whose it is.
 */
export async function findFirstKeyringBox(
  connection: Connection,
  patient: Uint8Array,
  kitSerial: number,
  options: CallOptions,
): Promise<KeyringEntry | undefined> {
  const { state, keys } = connection;
  const { get } = await state.read([stateKeys.kitSince(patient, kitSerial)], options);
  const height = readKitSince(get, patient, kitSerial);
  if (height === undefined) return undefined;
  const began = ({ transaction: { kind, body } }: DecodedTransaction): boolean =>
    kind === 'keyring.update' && equalBytes(body.patient, patient) && body.kitSerial === kitSerial;
  const { transaction } = await fetchInclusionProof(connection, height, began, options);
  const { sender: by, kind, body } = decodeTransaction(transaction).transaction;
  const entries = kind === 'keyring.update' ? body.entries : [];
  const mine = entries.find(({ recipient }) => equalBytes(recipient, keys.id));
  return mine && { box: mine.box, by, kitSerial, height };
}
