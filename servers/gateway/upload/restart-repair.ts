/**
 * Requeues the objects that the network lost in a restart by agreement. The queue keeps the readings of sent
 * objects for this purpose.
 */
import { RECORD_NONCE_BYTES } from '#crypto';
import type { PhrClient } from '#client/sdk';
import type { EnrolmentQueue } from '../queue/queue.ts';

/** @returns how many readings are sent again */
export async function requeueLost(
  { queue, client }: { queue: EnrolmentQueue; client: PhrClient },
  signal: AbortSignal,
): Promise<number> {
  const sent = queue.sent();
  const ids = sent.map(({ recordId }) => recordId);
  const reasons = await client.restarts.findLost(ids, { signal });
  let readings = 0;
  queue.transaction(() => {
    for (const [i, { seq }] of sent.entries()) {
      const lost = reasons[i] && queue.at(seq);
      if (lost === undefined) continue;
      const { recordId, header, object } = lost;
      // The ledger accepts each id only once, so a record that is still listed there needs a new version.
      const version = reasons[i] === 'unavailable' && {
        nonce: client.backend.random(RECORD_NONCE_BYTES),
        object: { ...object, amends: header && { recordId, header } },
      };
      queue.sendAgain({ ...lost, ...version });
      readings += object.samples.length;
    }
  });
  return readings;
}
