/**
 * Requeues the objects that the network lost in a restart by agreement. The queue keeps the readings of sent
 * objects for this purpose.
 */
import { RECORD_NONCE_BYTES } from '#crypto';
import { provisionalFrom, type PhrClient } from '#client/sdk';
import type { EnrolmentQueue } from '../queue/queue.ts';

/** @returns how many readings are sent again */
export async function requeueLost(
  { queue, client, patient }: { queue: EnrolmentQueue; client: PhrClient; patient: Uint8Array },
  signal: AbortSignal,
): Promise<number> {
  const sent = queue.sent();
  const ids = sent.map(({ recordId }) => recordId);
  const reasons = await client.restarts.findLost(ids, { signal });
  const entries = await client.records.anchored(ids, { signal });
  const from = await provisionalFrom(client, { patient, writer: client.keys.id }, { signal });
  let readings = 0;
  queue.transaction(() => {
    for (const [i, { seq }] of sent.entries()) {
      const [reason, entry] = [reasons[i], entries[i]];
      // The restart undid the upload that made this object permanent.
      if (from !== null && entry !== undefined && entry.sequence >= from) queue.markProvisional(seq);
      if (reason === undefined) continue;
      // The ledger accepts each id only once, so a record that is still listed there needs a new id.
      const nonce = reason === 'unavailable' ? client.backend.random(RECORD_NONCE_BYTES) : undefined;
      readings += queue.sendAgain(seq, nonce);
    }
  });
  for (const seq of queue.waitingDays()) {
    const day = queue.at(seq);
    if (!day?.object.amends) continue;
    const { covers, amends } = day.object;
    const [previous] = await client.records.anchored([amends.recordId], { signal });
    // An object cannot amend a record that the ledger has lost, so it covers that record instead. This also
    // hides the record if it is sent again.
    if (previous === undefined)
      queue.transaction(() =>
        queue.replace(day, { ...day.object, covers: [...covers, amends.recordId], amends: null }),
      );
  }
  return readings;
}
