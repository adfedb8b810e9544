/** The institution's patients whose results or messages reach no clinician. */
import { toHex } from '#crypto';
import { mapConcurrently, type UnownedPatient } from '#client/sdk';
import { displayName, parseHexId } from '../directory.ts';
import { readPeople } from '../people/scan.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

export interface UnownedRow {
  id: string;
  reason: UnownedPatient['reason'];
}

export async function listUnowned(context: WorkerContext): Promise<UnownedRow[]> {
  const { client, options } = callerOf(context);
  return (await client.worklist.unowned(options)).map(({ patient, reason }) => ({
    id: toHex(patient),
    reason,
  }));
}

/** The names of the rows on screen, by id. Each costs a profile, so the list itself has none. */
export async function listNames(
  context: WorkerContext,
  { ids }: { ids: string[] },
): Promise<Record<string, string>> {
  const caller = callerOf(context);
  const people = await readPeople(caller, ids.map(parseHexId));
  return Object.fromEntries(
    await mapConcurrently(
      people,
      async (person) => [toHex(person.id), await displayName(caller.client, person, caller.options)] as const,
    ),
  );
}
