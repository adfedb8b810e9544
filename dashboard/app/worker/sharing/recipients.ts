import { equalBytes } from '#crypto';
import { mapConcurrently } from '#client/sdk';
import { describeProfessional, type Professional } from '../directory.ts';
import { allInstitutions } from '../institutions.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { ownChartAccess } from '../record/chart-access.ts';

export interface ShareRecipient extends Professional {
  role: string;
}

/** The active doctors and researchers who can receive a share, by their professional names. */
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
