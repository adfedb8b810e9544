import { encode, sha256 } from '#crypto';
import {
  listCountKey,
  listItemKey,
  readAudit,
  readCount,
  readItem,
  stateKeys,
  type ListName,
} from '#consensus/ledger';
import type { FakeNetwork } from '../support/fake-network.ts';

/**
 * The length of the lists on an aged network, which is more than any client reads at once. Their entries are
 * written directly into the state as copies of a real entry, which takes a second instead of a day.
 */
export const LONG_LIST_LENGTH = 5_000;

/** A copy of the entry with its id replaced. */
function copyOf(entry: Uint8Array, id: Uint8Array, other: Uint8Array): Uint8Array {
  const at = Buffer.from(entry).indexOf(id);
  const copy = entry.slice();
  copy.set(other, at);
  return copy;
}

/** Fills a list to LONG_LIST_LENGTH with copies of its newest entry, and returns the new last id. */
export function growList(
  network: FakeNetwork,
  list: Exclude<ListName, 'audit'>,
  owner: Uint8Array,
  keyOf: (id: Uint8Array) => Uint8Array,
): Uint8Array {
  const get = (key: Uint8Array): Uint8Array | undefined => network.state.get(key);
  const count = readCount(get, list, owner);
  const id = readItem(get, list, owner, count - 1)!;
  const entry = get(keyOf(id))!;
  const changes: [Uint8Array, Uint8Array][] = [[listCountKey(list, owner), encode([LONG_LIST_LENGTH])]];
  let newest = id;
  for (let at = count; at < LONG_LIST_LENGTH; at++) {
    newest = sha256(encode([list, at]));
    changes.push([listItemKey(list, owner, at), newest], [keyOf(newest), copyOf(entry, id, newest)]);
  }
  network.state = network.state.with(changes);
  network.commit([]);
  return newest;
}

/** Fills a patient's audit log with copies of its newest line, each with a different transaction id. */
export function growAudit(network: FakeNetwork, patient: Uint8Array, lines = LONG_LIST_LENGTH): void {
  const count = readCount((key) => network.state.get(key), 'audit', patient);
  const line = network.state.get(stateKeys.audit(patient, count - 1))!;
  const { transaction } = readAudit((key) => network.state.get(key), patient, count - 1)!;
  const changes: [Uint8Array, Uint8Array][] = [[stateKeys.auditCount(patient), encode([lines])]];
  for (let at = count; at < lines; at++)
    changes.push([stateKeys.audit(patient, at), copyOf(line, transaction, sha256(encode(['audit', at])))]);
  network.state = network.state.with(changes);
  network.commit([]);
}
