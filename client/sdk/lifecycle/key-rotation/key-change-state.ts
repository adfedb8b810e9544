/** A person's latest key change according to the ledger, and what is still sealed to the former keys. */
import { equalBytes } from '#crypto';
import {
  findReceptionist,
  hasNeverHadKeys,
  readCare,
  readCount,
  readFormerKeys,
  readItem,
  readKeyringEntries,
  readPerson,
  readReceptionists,
  readRecoveredHeight,
  readRecovery,
  readTeam,
  readTeamKey,
  RULES,
  rulesAt,
  standing,
  wasGivenKeys,
  worksFor,
  type Get,
  type Person,
  readRecoverySharing,
} from '#consensus/ledger';
import type { PhrClient } from '../phr-client.ts';
import { uniqueIds } from '../../network/collections.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export interface KeyChange extends Pick<Person, 'role' | 'home'> {
  /** The block in which the keys last changed. */
  readonly height: number;
  /** True if administrators gave the account its current keys. */
  readonly isRecovery: boolean;
  /** True if this client has the keys that the change replaced. */
  readonly hasPreviousKeys: boolean;
  /** True if the person has a record that the current keys do not open. */
  readonly isOwnRecordLocked: boolean;
  /** Whether this client has the keys that the person had in a block. */
  readonly hasKeysOf: (height: number) => boolean;
}

/** Undefined for a person whose keys never changed. */
export async function findKeyChange(client: PhrClient, options: CallOptions): Promise<KeyChange | undefined> {
  const { id, publicKeys, former = [] } = client.keys;
  return await followState(
    client,
    (get, block) => {
      const [person, history] = [readPerson(get, id), readFormerKeys(get, id)];
      const height = history.at(-1)?.untilHeight;
      if (person === undefined || height === undefined) return undefined;
      const hasKeysOf = (at: number): boolean => {
        const then = history.find(({ untilHeight }) => at <= untilHeight);
        return then === undefined || former.some((one) => equalBytes(one.publicKeys.sign, then.sign));
      };
      const recovery = readRecovery(get, id);
      const isUnopened = awaitsOwnKeys(get, id);
      const own = readBoxes(get, { patient: id, holder: id }, { height, hasKeysOf }, block);
      return {
        role: person.role,
        home: person.home,
        height,
        isRecovery:
          readRecoveredHeight(get, id) === height ||
          (recovery !== undefined && equalBytes(recovery.keys.sign, publicKeys.sign)),
        hasPreviousKeys: hasKeysOf(height),
        isOwnRecordLocked: own === 'locked' || (own === 'none' && isUnopened),
        hasKeysOf,
      };
    },
    options,
  );
}

/**
 * Whether a recovered patient has a record, and is not yet its reader. A patient who was enrolled at a front desk has a
 * record before any key box is sealed to her, and keeps it after her discharge.
 */
export function awaitsOwnKeys(get: Get, patient: Uint8Array): boolean {
  const hasRecord = !hasNeverHadKeys(get, patient) || readCare(get, patient).periods.length > 0;
  return hasRecord && !wasGivenKeys(get, patient, patient, 0);
}

/** The wards, patients and covered patients whose keys are sealed only to this person's former keys. */
export async function findOutdatedRecords(
  client: PhrClient,
  change: KeyChange,
  options: CallOptions,
): Promise<{ patient: Uint8Array; isOpen: boolean }[]> {
  const { id: holder } = client.keys;
  const patients = await patientsInCharge(client, change, options);
  return await followState(
    client,
    (get, block) =>
      patients.flatMap((patient) => {
        const boxes = readBoxes(get, { patient, holder }, change, block);
        return boxes === 'outdated' || boxes === 'locked' ? { patient, isOpen: boxes === 'outdated' } : [];
      }),
    options,
  );
}

/**
 * The teams that this person lost in a recovery, and those whose newest key or roster key the former keys
 * still open.
 */
export async function findOutdatedTeams(
  client: PhrClient,
  { role, height }: KeyChange,
  options: CallOptions,
): Promise<{ team: Uint8Array; isMember: boolean }[]> {
  if (role !== 'doctor' && role !== 'staff') return [];
  const { id } = client.keys;
  const isMe = ({ person }: { readonly person: Uint8Array }): boolean => equalBytes(person, id);
  return await followState(
    client,
    (get) =>
      uniqueIds(readList(get, 'teams-of', id)).flatMap((one) => {
        const team = readTeam(get, one);
        if (team === undefined || ![...team.members, ...readReceptionists(get, one)].some(isMe)) return [];
        const key = readTeamKey(get, one, team.keyNumber);
        const isMember = worksFor(get, one, id);
        const desk = findReceptionist(get, one, id);
        const isOutdated = desk
          ? desk.keyNumber === team.keyNumber && desk.sinceHeight <= height
          : key !== undefined && key.height <= height && key.boxes.some(isMe);
        return isMember && !isOutdated ? [] : { team: one, isMember };
      }),
    options,
  );
}

const readList = (get: Get, list: 'teams-of', owner: Uint8Array): Uint8Array[] =>
  Array.from({ length: readCount(get, list, owner) }, (_, i) => readItem(get, list, owner, i)).filter(
    (item) => item !== undefined,
  );

/** A doctor's assigned and covered patients, or a guardian's wards, each once. */
export async function patientsInCharge(
  client: PhrClient,
  { role }: KeyChange,
  options: CallOptions,
): Promise<Uint8Array[]> {
  const { id } = client.keys;
  if (role === 'doctor') {
    const assigned = (await client.care.patients(id, options)).filter(({ status }) => status === 'active');
    return uniqueIds(
      [...assigned, ...(await client.guardians.covering(options))].map(({ patient }) => patient),
    );
  }
  const wards = role === 'patient' ? await client.guardians.wards(id, options) : [];
  return await followState(
    client,
    (get, block) =>
      uniqueIds(wards).filter((ward) => standing(get, ward, id, block).grounds.includes('guardian')),
    options,
  );
}

/**
 * Classifies the holder's key boxes, if they are sealed to former keys: `outdated` if this client has those
 * keys and can reseal them, and `locked` if it does not.
 */
function readBoxes(
  get: Get,
  { patient, holder }: { readonly patient: Uint8Array; readonly holder: Uint8Array },
  { height, hasKeysOf }: Pick<KeyChange, 'height' | 'hasKeysOf'>,
  block: { readonly timeMs: number; readonly height: number },
): 'none' | 'current' | 'outdated' | 'locked' {
  const entries = readKeyringEntries(get, patient, holder);
  // Before version 4 a recovery cannot be proven, and only a patient can reseal her own keys without being
  // given them.
  const isReader =
    wasGivenKeys(get, patient, holder, block.timeMs) ||
    (equalBytes(patient, holder) && rulesAt(get, block.height + 1) < RULES.readers);
  if (entries.length === 0) return 'none';
  if (entries.some((entry) => entry.height >= height)) return 'current';
  return isReader && entries.some((entry) => hasKeysOf(entry.height)) ? 'outdated' : 'locked';
}

/** See `Recoveries.isDeposited`. Use it with `followState`. */
export function hasUsableDeposit(get: Get, person: Uint8Array): boolean {
  const deposit = readRecoverySharing(get, person);
  if (deposit?.endedHeight !== null) return false;
  const [change, ...later] = readFormerKeys(get, person).filter(
    ({ untilHeight }) => untilHeight >= deposit.height,
  );
  if (change === undefined) return true;
  const isRestored = readKeyringEntries(get, person, person).some(
    ({ height }) => height > change.untilHeight,
  );
  return later.length === 0 && readRecoveredHeight(get, person) === change.untilHeight && !isRestored;
}
