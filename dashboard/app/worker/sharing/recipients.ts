import { equalBytes, toHex } from '#crypto';
import { mapConcurrently } from '#client/sdk';
import { institutionName, profileOf } from '../directory.ts';
import { everyInstitution } from '../institutions.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { selfOf } from '../record/chart-access.ts';

export interface Recipient {
  id: string;
  name: string;
  role: string;
  speciality: string;
  home: string;
}

/** Doctors and researchers to whom something can be shared: active ones, by the names that they practise under. */
export async function recipients(context: WorkerContext): Promise<Recipient[]> {
  const { client, patient, options } = selfOf(context);
  const homes = everyInstitution(client).map(({ id }) => id);
  const { entries } = await client.people.listed(homes, ['doctor', 'researcher'], options);
  const active = entries.filter(
    ({ person: { id, status } }) => status === 'active' && !equalBytes(id, patient),
  );
  const found = await mapConcurrently(active, async ({ person }): Promise<Recipient> => {
    const profile = await profileOf(client, person, options);
    const name = profile === null ? '' : `${profile.given} ${profile.family}`;
    const home = institutionName(client, person.home);
    return { id: toHex(person.id), name, role: person.role, speciality: profile?.speciality ?? '', home };
  });
  return found.toSorted((a, b) => a.name.localeCompare(b.name));
}
