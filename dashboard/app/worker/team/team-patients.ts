import type { CarePeriod } from '#consensus/ledger';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** The running periods in which the signed-in person's teams have the whole record. This unlocks no keys. */
export async function teamPatients(
  context: WorkerContext,
): Promise<(CarePeriod & { patient: Uint8Array })[]> {
  const { client, options } = callerOf(context);
  const teams = await client.teams.mine(options);
  const lists = await Promise.all(teams.map(({ id }) => client.carePeriods.patients(id, options)));
  return lists.flat().filter(({ scope }) => scope === 'full');
}
