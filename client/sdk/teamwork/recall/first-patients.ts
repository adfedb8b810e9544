/** The patients with whom a recall begins on a device that has yet to load a long list of patients. */
import { toHex } from '#crypto';
import { readCount, readItem, readPerson, type Get } from '#consensus/ledger';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { patientsAmong, type PatientInCare } from '../patients.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { readCareFacts } from '../worklist/care-facts.ts';
import { patientLists, savedCareIndex } from '../worklist/care-index.ts';
import { readOwnTeams } from '../worklist/own-teams.ts';

/** About as many charts as can be opened in the time that a list of 2,000 takes. A shorter list is not worth reading twice. */
export const FIRST_PATIENTS_MAX = 120;

/**
 * Returns the newest patients whose charts the caller can open, with the same proofs as the care index. It returns none if
 * the index is loaded, or lacks only a few patients.
 */
export async function readFirstPatients(
  client: TeamworkClient,
  options: CallOptions,
): Promise<PatientInCare[]> {
  const index = await savedCareIndex(client);
  if (index.version > 0) return [];
  const [{ teams }, isDoctor] = await Promise.all([
    readOwnTeams(client, undefined),
    followState(client, (get) => readPerson(get, client.keys.id)?.role === 'doctor', options),
  ]);
  const clinician = { client, isDoctor, teams: teams.map(({ id }) => id) };
  const newest = (get: Get): string[] => {
    const lists = patientLists(clinician).map((one) => ({
      ...one,
      count: readCount(get, one.list, one.owner),
    }));
    const [longest] = lists.toSorted((a, b) => b.count - a.count);
    if (longest === undefined || longest.count <= index.patients.length + FIRST_PATIENTS_MAX) return [];
    const { list, owner, count } = longest;
    const items = Array.from({ length: FIRST_PATIENTS_MAX }, (_, i) =>
      readItem(get, list, owner, count - 1 - i),
    );
    return [...new Set(items.flatMap((id) => (id ? toHex(id) : [])))];
  };
  const ids = await followState(client, newest, options);
  if (ids.length === 0) return [];
  const found = await readCareFacts(clinician, ids, new Map());
  const entries = ids.flatMap((id, i) => (found[i] ? { id, facts: found[i] } : []));
  // A patient without keys may be in a share, which only the whole index knows.
  return patientsAmong(entries, teams).filter(({ hasKeys }) => hasKeys);
}
