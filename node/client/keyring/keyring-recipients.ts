import { equalBytes, toHex } from '#crypto';
import {
  decodeTransaction,
  listCountKey,
  listItemKey,
  readCount,
  readInstitution,
  readItem,
  readKitSince,
  readPerson,
  stateKeys,
} from '#consensus/ledger';
import type { DecodedTransaction, KeyringEntry, Person } from '#consensus/ledger';
import type { Connection } from '../wire/connection.ts';
import type { CallOptions } from '../wire/deadline.ts';
import { inChargeKeys, inChargeOf } from './in-charge.ts';
import { gatherCommitted } from '../proven/committed.ts';

/** Devices of one patient, revoked ones included, that are looked at. */
const DEVICES_MAX = 256;
/** A guardianship or cover that ends sooner than this gets no keys any more. */
const COVER_MARGIN_MS = 60_000;

/** The patient, whoever is in charge of her or covers for one who is, and her active devices, from the proven state. */
export async function recipientsOf(
  { state, genesis }: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Person[]> {
  const first = await state.read([listCountKey('devices-of', patient), ...inChargeKeys(patient)], options);
  const count = Math.min(readCount(first.get, 'devices-of', patient), DEVICES_MAX);
  const positions = Array.from({ length: count }, (_, i) => i);
  const list = await state.read(
    positions.map((i) => listItemKey('devices-of', patient, i)),
    options,
  );
  const devices = positions.flatMap((i) => readItem(list.get, 'devices-of', patient, i) ?? []);
  // What ends in these minutes is left out: the ledger would refuse the whole update for one recipient.
  const untilMs = (first.header?.time ?? genesis.timeMs) + COVER_MARGIN_MS;
  const wanted = distinct([...inChargeOf(first.get, patient, untilMs), ...devices]);
  const people = await state.read(wanted.map(stateKeys.person), options);
  const active = wanted
    .flatMap((id) => readPerson(people.get, id) ?? [])
    .filter(({ status }) => status === 'active');
  const isActive = (id: Uint8Array): boolean => active.some((person) => equalBytes(person.id, id));
  const backed = inChargeOf(first.get, patient, untilMs, isActive);
  // Nobody of an institution that has left is served any more.
  const homes = await state.read(
    active.map(({ home }) => stateKeys.institution(home)),
    options,
  );
  const hasLeft = (home: Uint8Array): boolean => {
    const untilHeight = readInstitution(homes.get, home)?.untilHeight ?? null;
    return untilHeight !== null && untilHeight <= homes.height;
  };
  return active.filter(
    ({ id, role, home }) =>
      role === 'device' ||
      equalBytes(id, patient) ||
      (backed.some((one) => equalBytes(one, id)) && !hasLeft(home)),
  );
}

const distinct = (ids: readonly Uint8Array[]): Uint8Array[] => [
  ...new Map(ids.map((id) => [toHex(id), id])).values(),
];

/**
 * The box that was sealed to this person when the present generation began. The ledger takes a second update under one
 * serial, so of two clients that start a generation at the same time the order of the blocks says whose it is.
 */
export async function firstBoxOf(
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
  const { transaction } = await gatherCommitted(connection, height, began, options);
  const { sender: by, kind, body } = decodeTransaction(transaction).transaction;
  const entries = kind === 'keyring.update' ? body.entries : [];
  const mine = entries.find(({ recipient }) => equalBytes(recipient, keys.id));
  return mine && { box: mine.box, by, kitSerial, height };
}
