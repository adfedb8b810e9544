import { toHex } from '#crypto';
import { findRepeatedReadings } from '#client/clinical';
import { isReplaced, parseRecordResource, type RecordContent } from './versions.ts';

/** Leaves out each record of a device whose readings are all in the others, so that every reading counts once. */
export function withoutRepeatedReadings<T extends RecordContent>(records: readonly T[]): T[] {
  const current = records
    .filter(({ hit }) => !isReplaced(hit))
    .map((record) => ({
      record,
      recordId: toHex(record.hit.recordId),
      writer: toHex(record.hit.writer),
      resource: parseRecordResource(record),
    }));
  const repeated = new Set([...findRepeatedReadings(current)].map(({ record }) => record));
  return records.filter((record) => !repeated.has(record));
}
