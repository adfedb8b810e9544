import { equalBytes } from '#crypto';
import { readCount, readItem, readJob, readPerson, readTeam, type Get } from '#consensus/ledger';

/**
 * A program has a staff account, and only its job in a team tells it from a nurse. The ledger drops a former member's
 * job, so an account that has left all its teams may have been a program.
 */
export function isClinician(get: Get, id: Uint8Array): boolean {
  const role = readPerson(get, id)?.role;
  if (role !== 'staff') return role === 'doctor';
  const teams = Array.from({ length: readCount(get, 'teams-of', id) }, (_, i) =>
    readItem(get, 'teams-of', id, i),
  ).filter((team) => team !== undefined);
  const jobs = new Set(teams.map((team) => readJob(get, team, id)));
  const members = teams.flatMap((team) => readTeam(get, team)?.members ?? []);
  return (
    !jobs.has('program') && (jobs.has('clinician') || members.some(({ person }) => equalBytes(person, id)))
  );
}
