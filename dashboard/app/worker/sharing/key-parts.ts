import { grantThresholdLeast } from '#consensus/ledger';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** How the key of a share that the pages give now is split: one part for each proven member. */
export async function getKeyParts(context: WorkerContext): Promise<{ holders: number; threshold: number }> {
  const { client, options } = callerOf(context);
  const holders = (await client.consortium.members(options)).length;
  return { holders, threshold: grantThresholdLeast(client.genesis, holders) };
}
