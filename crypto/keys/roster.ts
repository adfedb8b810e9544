/**
 * The keys of a team's sealed roster (SCHEME 12). Each is derived from a team secret by a one-way function,
 * so a receptionist who holds them can read patients' names but cannot open the team's boxes.
 */
import type { Backend } from '../backend/backend.ts';
import { concatBytes, equalBytes, uint32 } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import type { KeyBoxReader } from '../generation/key-box.ts';
import { BOX_BYTES, lock, openWithAnyKey, SALT_BYTES } from '../generation/lock.ts';
import { OWNER_MARK_BYTES, ownerMark } from '../generation/owner-mark.ts';
import { hash, kdf } from '../hash.ts';
import { openPadded, sealPadded, type PaddedBoxKey } from '../padded-box.ts';
import type { SealKeyPair } from './person.ts';
import type { TeamKeyName } from './team.ts';

const KEY_BYTES = 32;
const NUMBERED_KEY_BYTES = 4 + KEY_BYTES;
const ENTRY_STEP_BYTES = 256;

export interface RosterKeyName extends TeamKeyName {
  readonly chainId: Uint8Array;
}

/** Roster keys of 32 bytes, by the number of their team key. */
export type RosterKeys = ReadonlyMap<number, Uint8Array>;

const partsOf = ({ chainId, team, number }: RosterKeyName): Uint8Array[] => [chainId, team, uint32(number)];

/** The roster key of 32 bytes that belongs to a team key's secret. */
export const deriveRosterKey = (name: RosterKeyName, teamSecret: Uint8Array): Uint8Array =>
  kdf(DOMAIN.rosterKey, teamSecret, partsOf(name), KEY_BYTES);

const entryKey = (name: RosterKeyName, key: Uint8Array, patient: Uint8Array): PaddedBoxKey => ({
  tag: DOMAIN.rosterEntry,
  secret: key,
  context: [...partsOf(name), patient],
});

/**
 * Encrypts one patient's entry into a multiple of 256 bytes, plus 120. Its owner mark makes nodes erase it
 * with the patient.
 */
export const sealRosterEntry = (
  backend: Backend,
  name: RosterKeyName,
  key: Uint8Array,
  patient: Uint8Array,
  content: Uint8Array,
): Uint8Array =>
  concatBytes(
    ownerMark(patient),
    sealPadded(backend, entryKey(name, key, patient), content, ENTRY_STEP_BYTES),
  );

/**
 * Opens a roster entry. Returns undefined if the block is damaged or belongs to another chain, team, key or
 * patient. Never throws.
 */
export const openRosterEntry = (
  name: RosterKeyName,
  key: Uint8Array,
  patient: Uint8Array,
  block: Uint8Array,
): Uint8Array | undefined =>
  equalBytes(block.subarray(0, OWNER_MARK_BYTES), ownerMark(patient))
    ? openPadded(entryKey(name, key, patient), block.subarray(OWNER_MARK_BYTES))
    : undefined;

const labelOf = (name: RosterKeyName, { id, seal }: KeyBoxReader): Uint8Array =>
  hash(DOMAIN.rosterLabel, ...partsOf(name), id, seal);

const earlierKeysKey = (name: RosterKeyName, key: Uint8Array): PaddedBoxKey => ({
  tag: DOMAIN.rosterEarlier,
  secret: key,
  context: partsOf(name),
});

/**
 * Seals the roster key `name` and the earlier ones to a receptionist. The box has 1,324 bytes, plus 36 for
 * each earlier key.
 */
export function sealRosterKeys(
  backend: Backend,
  name: RosterKeyName,
  { key, earlier }: { readonly key: Uint8Array; readonly earlier: RosterKeys },
  reader: KeyBoxReader,
): Uint8Array {
  const label = labelOf(name, reader);
  const list = concatBytes(...[...earlier].flatMap(([number, one]) => [uint32(number), one]));
  return concatBytes(
    lock({ owner: name.team, secret: key, label, seal: reader.seal, salt: backend.random(SALT_BYTES) }),
    sealPadded(backend, earlierKeysKey(name, key), list, NUMBERED_KEY_BYTES),
  );
}

/**
 * Opens a box of roster keys with the reader's current key or a former one. Returns undefined for any other
 * box. Never throws.
 */
export async function openRosterKeys(
  name: RosterKeyName,
  { id, seal }: { readonly id: Uint8Array; readonly seal: SealKeyPair },
  box: Uint8Array,
): Promise<RosterKeys | undefined> {
  const openList = (key: Uint8Array): Uint8Array | undefined =>
    openPadded(earlierKeysKey(name, key), box.subarray(BOX_BYTES));
  const key = await openWithAnyKey(
    seal,
    box.subarray(0, BOX_BYTES),
    (publicKey) => labelOf(name, { id, seal: publicKey }),
    (secret) => openList(secret) !== undefined,
  );
  const list = key && openList(key);
  if (key === undefined || list === undefined) return undefined;
  const numbers = new DataView(list.buffer, list.byteOffset, list.length);
  const keys = new Map<number, Uint8Array>();
  for (let end = NUMBERED_KEY_BYTES; end <= list.length; end += NUMBERED_KEY_BYTES)
    keys.set(numbers.getUint32(end - NUMBERED_KEY_BYTES), list.slice(end - KEY_BYTES, end));
  return keys.set(name.number, key);
}
