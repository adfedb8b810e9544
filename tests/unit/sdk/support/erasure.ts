/** A patient's erasures from start to end, for tests that are about what follows them. Each may let a week pass. */
import { OBJECTION_WINDOW_MS } from '#consensus/ledger';
import { hasReason, type Chart, type PhrClient } from '#client/sdk';
import type { FakeNetwork } from './fake-network.ts';

export function passErasureWait(network: FakeNetwork): void {
  network.timeMs += OBJECTION_WINDOW_MS;
  network.commit([]);
}

/** Asks to erase her own records or account, and waits. The erasure itself then takes one call. */
export async function makeErasable(
  network: FakeNetwork,
  patient: PhrClient,
  what: readonly Uint8Array[] | 'person',
): Promise<void> {
  await patient.erasure.request(patient.keys.id, what);
  passErasureWait(network);
}

export async function eraseAccount(network: FakeNetwork, { erasure, keys }: PhrClient) {
  return await erasure.erasePerson(keys.id).catch(async (error: unknown) => {
    if (!hasReason(error, 'duplicates-waiting')) throw error;
    passErasureWait(network);
    return await erasure.erasePerson(keys.id);
  });
}

export async function eraseEntry(network: FakeNetwork, chart: Chart, ...call: Parameters<Chart['erase']>) {
  const first = await chart.erase(...call);
  if (first.waiting.length === 0) return first;
  passErasureWait(network);
  return await chart.erase(...call);
}

/** Completes her requests, as the page of alerts does. An entry that is gone no longer leads to its waiting copies. */
export async function completeRequests(network: FakeNetwork, { erasure, keys }: PhrClient): Promise<void> {
  passErasureWait(network);
  for (const { records } of await erasure.requests(keys.id))
    if (records) await erasure.erase(keys.id, records);
}

/** Erases records of which a clinician wrote some. */
export async function eraseRecords(network: FakeNetwork, patient: PhrClient, ids: readonly Uint8Array[]) {
  await makeErasable(network, patient, ids);
  return await patient.erasure.erase(patient.keys.id, ids);
}
