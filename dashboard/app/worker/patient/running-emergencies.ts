import type { ChartAccess } from '../record/chart-access.ts';

/** The emergency accesses that await a second person or are open now. */
export async function countRunningEmergencies({ client, patient, options }: ChartAccess): Promise<number> {
  const ids = await client.emergencies.of(patient, options);
  if (ids.length === 0) return 0;
  const all = await client.emergencies.findAll(ids, options);
  return all.filter(({ phase }) => phase === 'waiting' || phase === 'open').length;
}
