import type { CompartmentName } from '#crypto';
import type { RecordEntry } from '#consensus/ledger';
import type { Hit } from './search.ts';

/** Builds a hit from a record's ledger entry and the compartment in which it was found. */
export function toSearchHit(
  record: Pick<RecordEntry, 'id'> & Omit<Hit, 'recordId' | 'compartment' | 'upheld' | 'corrects'>,
  compartment: CompartmentName,
): Hit {
  const { id: recordId, patient, header, writer, sequence, previous, amendedBy, height, timeMs } = record;
  return { recordId, patient, header, writer, sequence, previous, amendedBy, height, timeMs, compartment };
}
