import { toHex } from '#crypto';
import { lookUpPeople } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { lookUpTeams } from '../team/teams.ts';
import { requireWriteAccess, type WriteTarget } from './resolve-access.ts';

export interface KeyHelpers {
  /** Whether the patient can restore the keys. Always false if the reader is the patient. */
  hasPatient: boolean;
  /** Other people, and teams. */
  others: { id: string; name: string }[];
}

/** Who can restore the keys that the reader lacks. Null if no generation is missing, so that a gap has another cause. */
export async function getKeyHelpers(context: WorkerContext, input: WriteTarget): Promise<KeyHelpers | null> {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  const findings = await client.care.keyFindings(patient, options);
  const missing = findings.find(({ kind }) => kind === 'generation-missing');
  if (missing === undefined) return null;
  const viaTeamKey = findings.flatMap(({ kind, people }) => (kind === 'team-key' ? people : []));
  const ids = new Set([...missing.people, ...viaTeamKey].map(toHex));
  ids.delete(toHex(client.keys.id));
  const hasPatient = ids.delete(toHex(patient));
  const [person, team] = await Promise.all([
    lookUpPeople(client, [...ids], options),
    lookUpTeams(client, missing.teams, options),
  ]);
  const others = [...[...ids].map(person), ...missing.teams.map(team)];
  return { hasPatient, others: others.map(({ id, name }) => ({ id, name })) };
}
