/** An account's circle: the people whose entries, logs and blocks it may read. Only the ledger's rules make these links. */
import { equalBytes, toHex } from '#crypto';
import {
  duplicatesLinkedTo,
  readCount,
  readFormerDoctors,
  readItem,
  readTeam,
  STATE,
  survivorsOf,
  wasAssigned,
  type Get,
  type ListName,
  type Person,
} from '#consensus/ledger';

type Id = Uint8Array;

/** Bounds the walk through merges that were undone. */
const MERGE_STEPS_MAX = 64;

export const isProfessional = ({ role }: Person): boolean => role !== 'patient' && role !== 'device';

export function* itemsOf(get: Get, list: Exclude<ListName, 'audit'>, owner: Id): Generator<Id> {
  for (let at = 0, count = readCount(get, list, owner); at < count; at += 1) {
    const item = readItem(get, list, owner, at);
    if (item !== undefined) yield item;
  }
}

/** The teams for whose patients a clinician may object: his own, and those from which he was removed lately. */
export function teamsOf(get: Get, person: Id, timeMs: number): Id[] {
  const isHis = (id: Id): boolean => equalBytes(id, person);
  return [...itemsOf(get, 'teams-of', person)].filter(
    (team) =>
      readTeam(get, team)?.members.some((member) => isHis(member.person)) === true ||
      readFormerDoctors(get, team, timeMs).some(({ doctor }) => isHis(doctor)),
  );
}

function* assignedPatientsOf(get: Get, doctor: Id): Generator<Id> {
  for (const patient of itemsOf(get, 'patients-of', doctor))
    if (wasAssigned(get, patient, doctor)) yield patient;
}

/**
 * Yields the account, a device's owner, a guardian's wards, a clinician's patients, and their merged duplicates. A ward or
 * a patient counts from an administrator's proposal on. The account's own request makes no link, because its sender chooses
 * the patient.
 */
export function* circleOf(get: Get, account: Person, timeMs: number): Generator<Id> {
  const seen = new Set<string>();
  function* withDuplicates(id: Id): Generator<Id> {
    if (seen.has(toHex(id))) return;
    seen.add(toHex(id));
    yield id;
    for (const duplicate of duplicatesLinkedTo(get, id)) yield* withDuplicates(duplicate);
  }
  const lists = [
    [account.id, account.owner ?? account.id],
    itemsOf(get, 'wards-of', account.id),
    assignedPatientsOf(get, account.id),
    itemsOf(get, 'covered-by', account.id),
    ...teamsOf(get, account.id, timeMs).map((team) => itemsOf(get, 'team-patients', team)),
  ];
  for (const list of lists) for (const id of list) yield* withDuplicates(id);
}

/** Whether a record is closed as a duplicate of one in the circle. Before rules version 6, no link leads back to it. */
export const isDuplicateOf = (get: Get, id: Id, isInCircle: (id: Id) => boolean): boolean =>
  survivorsOf(get, id).some(isInCircle);

/**
 * Yields, line by line of a record's audit log, the records into which it was ever merged, and then theirs. The log is
 * the only trace of a merge that was undone. Yields null for every other line, so that the caller can pause.
 */
export function* formerSurvivorsOf(get: Get, id: Id): Generator<Id | null> {
  const found = new Map([[toHex(id), id]]);
  for (const record of found.values())
    for (let at = readCount(get, 'audit', record) - 1; at >= 0; at -= 1) {
      const line = STATE.audit.read(get, record, at);
      const survivor = line?.kind === 'person.close' ? line.subject : null;
      if (survivor && found.size < MERGE_STEPS_MAX) found.set(toHex(survivor), survivor);
      yield survivor;
    }
}
