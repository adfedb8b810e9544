import { linkOf, RECORD_NONCE_BYTES } from '#crypto';
import type { ReadingClient } from '../reading/reading-client.ts';
import type { OpenedRecord } from '../records/store/open-record.ts';
import type { UploadInit } from '../records/store/seal-and-upload.ts';

/** The records of an upload as if they were the chart's newest. Without `ids` they get temporary ones. */
export function asStored(
  { backend, keys }: ReadingClient,
  { patient, records }: UploadInit,
  ids: readonly Uint8Array[] = [],
): OpenedRecord[] {
  return records.map(
    ({ resource, mediaType = 'application/fhir+json', origin, keywords, amends, category, month }, i) => {
      const recordId = ids[i] ?? backend.random(RECORD_NONCE_BYTES);
      return {
        // Resources are cached by their bytes, and this one must not be mistaken for the stored record's.
        resource: resource instanceof Uint8Array ? resource.subarray() : new Uint8Array(),
        mediaType,
        keywords: keywords.map((keyword) => ({ keyword, n: 0 })),
        ...(origin && { origin }),
        hit: {
          recordId,
          patient,
          header: linkOf('raw', recordId),
          writer: keys.id,
          sequence: 2 ** 32 + i,
          previous: amends?.recordId ?? null,
          amendedBy: null,
          height: Number.MAX_SAFE_INTEGER,
          timeMs: Date.now(),
          compartment: { category, period: month, generation: 0 },
        },
      };
    },
  );
}
