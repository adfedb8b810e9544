/**
 * Takes over the queue of a gateway of release 0.5.0 or earlier. That gateway copied stored records into waiting
 * objects, and let a day amend its earlier version. Such an object would bring back what people have erased since, or
 * be refused for ever.
 */
import { RECORD_NONCE_BYTES } from '#crypto';
import type { PhrClient } from '#client/sdk';
import type { EnrolmentQueue, QueuedObject } from '../queue/queue.ts';
import type { StreamSample } from './stream.ts';

/** Takes each such object apart, so that only the readings that the ledger lacks are sent. */
export async function unmerge(
  { queue, client }: { queue: EnrolmentQueue; client: PhrClient },
  signal: AbortSignal,
): Promise<void> {
  for (const seq of queue.mergedObjects()) {
    const merged = queue.at(seq);
    if (merged === undefined) continue;
    const [{ object }, parts] = [merged, queue.partsOf(merged)];
    const ids = [merged, ...parts].map(({ recordId }) => recordId);
    const [stored, ...entries] = await client.records.anchored(ids, { signal });
    const own = ownSamples(merged, parts);
    queue.transaction(() => {
      if (stored !== undefined) {
        const unsent = [own, ...parts.filter((part) => !wasSent(part)).map((part) => part.object.samples)];
        // `markAnchored` subtracts all of its readings, but only the unsent ones were counted as waiting.
        queue.addWaiting(object.stream, object.samples.length - unsent.flat().length);
        queue.markAnchored(merged, stored.header);
        for (const part of parts) queue.delete(part);
        return;
      }
      queue.releaseParts(merged);
      if (own.length === 0) queue.delete(merged);
      else queue.replace(merged, { ...object, samples: own, covers: [] });
      // An upload for another month or stream has removed these from the ledger already.
      for (const part of parts.filter((one, i) => wasSent(one) && entries[i] === undefined))
        queue.sendAgain({ ...part, nonce: client.backend.random(RECORD_NONCE_BYTES) });
    });
  }
}

const wasSent = ({ state }: QueuedObject): boolean => state === 'provisional' || state === 'anchored';

/** The readings that are in no other object. A day has none. */
function ownSamples({ object }: QueuedObject, parts: readonly QueuedObject[]): StreamSample[] {
  const keyOf = ({ timeMs, values }: StreamSample): string => [timeMs, ...values].join();
  const known = new Set(parts.flatMap((part) => part.object.samples.map(keyOf)));
  return object.kind === 'day' ? [] : object.samples.filter((sample) => !known.has(keyOf(sample)));
}
