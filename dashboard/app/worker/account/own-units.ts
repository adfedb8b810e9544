import { loadCachedView, saveCachedView } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';

/** The UCUM codes in which a person types and reads, by the vital sign's LOINC code. */
export type OwnUnits = Readonly<Record<string, string>>;

const VIEW = 'units 1';

/** Adds to the user's units, which are encrypted on this device and at her node, and returns them all. */
export async function rememberUnits({ signedIn }: WorkerContext, chosen: OwnUnits): Promise<OwnUnits> {
  const { client } = signedIn();
  const units = { ...(await loadCachedView<OwnUnits>(client, VIEW, { mustReachNode: true })), ...chosen };
  // Unchanged units are saved too, because the node deletes a view after a month.
  if (Object.keys(units).length > 0) saveCachedView(client, VIEW, units, { isOnDevice: true });
  return units;
}
