import { readRecovery, stateKeys } from '#consensus/ledger';
import type { WorkerContext } from '../context.ts';

/** The open recovery of one's own account, or null. Checked at every sign-in. */
export async function recoveryNow({
  signedIn,
  signal,
}: WorkerContext): Promise<{ finishFromMs: number } | null> {
  const { client } = signedIn();
  const { id } = client.keys;
  const proven = await client.read([stateKeys.recovery(id)], { signal });
  const found = readRecovery(proven.get, id);
  return found?.status === 'open' ? { finishFromMs: found.finishFromMs } : null;
}
