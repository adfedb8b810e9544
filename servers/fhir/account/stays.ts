/**
 * Finds the changes that a feed could not pass on, because its access to the patient ended first. It uses only what
 * the ledger shows about a record, so it opens nothing and cannot tell what changed.
 */
import { fromHex, toHex } from '#crypto';
import { readChangesSince, readRunningCare, readTeamsLeftSince, type PhrClient } from '#client/sdk';
import type { RecordSet } from './record-set.ts';

/** A patient in the care of a team or a doctor, and the ledger time after which her changes are owed. Ids are in hex. */
export interface Stay {
  readonly patient: string;
  readonly carer: string;
  readonly sinceMs: number;
}

interface ChangedStays {
  /** The caller's teams, or else the doctor whose account this is. */
  readonly carers: string[];
  readonly stays: Stay[];
  /** If the ledger cannot list the changes, `stays` has every patient who is served now. */
  readonly isListed: boolean;
}

const clientOf = ({ repository }: RecordSet): PhrClient => repository.account.clientFor('');

/**
 * The stays in which anything was committed after this time, also those that have ended.
 * @param formerCarers the `carers` at that time, in case the caller has left a team since
 */
export async function findChangedStays(
  records: RecordSet,
  sinceMs: number,
  formerCarers: readonly string[] = [],
): Promise<ChangedStays> {
  const { caller, isInstitution } = records;
  const client = clientOf(records);
  const served = new Map<string, readonly string[]>();
  for (const { id, patients } of await records.teams())
    served.set(
      id,
      patients.map(({ patient }) => patient),
    );
  if (!isInstitution && caller.access.principal.teams === undefined)
    served.set(toHex(client.keys.id), await records.patients());
  let isListed = true;
  const staysOf = async (carer: string): Promise<Stay[]> => {
    const query = { watchers: [fromHex(carer)], since: { timeMs: sinceMs + 1 } };
    const { patients } = await client.changes.patients(query, caller);
    isListed &&= patients !== undefined;
    return (patients?.map((id) => toHex(id)) ?? served.get(carer) ?? [])
      .filter((patient) => (caller.access.patient ?? patient) === patient && !records.isOwnAccount(patient))
      .map((patient) => ({ patient, carer, sinceMs }));
  };
  const stays = await Promise.all([...new Set([...served.keys(), ...formerCarers])].map(staysOf));
  return { carers: [...served.keys()], stays: stays.flat(), isListed };
}

/**
 * Divides stays into those that go on, and those that ended with changes that the caller can no longer read. The
 * others ended without a change, or were a doctor's shares and requests.
 * @param hasAllTeams whether the feed still has a patient who has moved to another of the caller's teams
 */
export async function reviewStays(
  records: RecordSet,
  stays: readonly Stay[],
  carers: readonly string[],
  hasAllTeams = true,
): Promise<{ running: Stay[]; cutShort: Stay[] }> {
  const client = clientOf(records);
  const { caller, isInstitution, repository } = records;
  const doubtful = stays.filter(
    ({ patient }) => !hasAllTeams || repository.account.directory?.scopeOf(patient, caller) !== 'full',
  );
  const ids = isInstitution ? doubtful.map(({ patient }) => fromHex(patient)) : [];
  const care = await readRunningCare(client, ids, caller);
  const isWithTeam = ({ patient, carer }: Stay): boolean => {
    const { periods = [], closure } = care.get(patient) ?? {};
    const isRunning = periods.some(({ team }) => toHex(team) === carer);
    return isRunning && carers.includes(carer) && closure?.reason !== 'duplicate';
  };
  const suspects = doubtful.filter((stay) => !isWithTeam(stay));
  const changes = await readChangesSince(client, suspects, caller);
  const over = new Set<Stay>();
  const cutShort: Stay[] = [];
  for (const [i, stay] of suspects.entries()) {
    const { hasEntries = true, assignment } = changes[i] ?? {};
    if (assignment === 'active' && !isInstitution) continue;
    over.add(stay);
    if (hasEntries && (isInstitution || assignment === 'ended')) cutShort.push(stay);
  }
  return { running: stays.filter((stay) => !over.has(stay)), cutShort };
}

/** The changes in a period that the caller cannot read. */
export interface MissedChanges {
  /** The number of patients who left care with such changes. */
  readonly departed: number;
  /** If false, the ledger cannot list the period's changes, so more patients may have left. */
  readonly isListed: boolean;
  /** Whether a patient in care is not served yet, as before her keys arrive. */
  readonly hasUnserved: boolean;
}

/** @param team limits the question to the patients of one team */
export async function findMissedChanges(
  records: RecordSet,
  sinceMs: number,
  team?: string,
): Promise<MissedChanges> {
  const { caller, isInstitution, repository } = records;
  // A patient's own server, and one that only enrols patients, have no stays.
  if (!isInstitution && (await repository.account.holder(caller))?.resourceType !== 'Practitioner')
    return { departed: 0, isListed: true, hasUnserved: false };
  const left = isInstitution ? await readTeamsLeftSince(clientOf(records), sinceMs - 1, caller) : [];
  const formerCarers = left
    .map((id) => toHex(id))
    .filter((id) => caller.access.principal.teams?.includes(id) ?? true);
  const { carers, stays, isListed } = await findChangedStays(records, sinceMs - 1, formerCarers);
  const asked = stays.filter(({ carer }) => (team ?? carer) === carer);
  const { running, cutShort } = await reviewStays(records, asked, carers, team === undefined);
  const served = new Set(await records.patients());
  return {
    departed: new Set(cutShort.map(({ patient }) => patient)).size,
    // A token for one patient owes nobody else's changes.
    isListed: isListed || served.has(caller.access.patient ?? ''),
    hasUnserved: running.some(({ patient }) => !served.has(patient)),
  };
}
