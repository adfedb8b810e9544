import { equalBytes } from '#crypto';
import { mapConcurrently } from '#client/sdk';
import { describeProfessional, type Professional } from '../directory.ts';
import { allInstitutions } from '../institutions.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { ownChartAccess } from '../record/chart-access.ts';

export interface ShareRecipient extends Professional {
  role: string;
}

/** Doctors and researchers to whom something can be shared: active ones, by the names that they practise under. */
export async function listShareRecipients(context: WorkerContext): Promise<ShareRecipient[]> {
  const { client, patient, options } = ownChartAccess(context);
  const homes = allInstitutions(client).map(({ id }) => id);
  const { entries } = await client.people.listed(homes, ['doctor', 'researcher'], options);
  const active = entries.filter(
    ({ person: { id, status } }) => status === 'active' && !equalBytes(id, patient),
  );
  const found = await mapConcurrently(active, async ({ person }) => ({
    ...(await describeProfessional(client, person, options)),
    role: person.role,
  }));
  return found.toSorted((a, b) => a.name.localeCompare(b.name));
}
