/** The checks that every search and upload makes. The rest of this folder is loaded only for a merged record. */
import { scopeOfCategory } from '#crypto';
import { duplicatesLinkedTo, readCare, STATE, stateKeys } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import type { StateReader } from '../../network/ledger/follow-state.ts';
import type { Records } from '../store/records.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';

export interface MergeReader {
  readonly state: StateReader;
  /** Set for a reader who holds the patient's keys. */
  readonly records?: Pick<Records, 'search' | 'openAll'>;
}

/** The state keys that show whether a record is a duplicate, or has any. */
export const mergeStateKeys = (patient: Uint8Array): Uint8Array[] => [
  stateKeys.care(patient),
  stateKeys.merged(patient),
  stateKeys.duplicates(patient),
];

const loadReceipts = () => import('./receipts.ts').catch(throwUnreachable);

/** Whether another record of the patient may have matching entries that this one lacks. Start it beside the search. */
export async function hasEntriesElsewhere(
  reader: MergeReader,
  query: {
    readonly patient: Uint8Array;
    readonly categories: readonly string[];
    readonly isByPeople?: boolean | undefined;
  },
  options: CallOptions,
): Promise<boolean> {
  const { patient, categories, isByPeople } = query;
  if (options.isMerging) return false;
  const { get } = await reader.state.read(mergeStateKeys(patient), options);
  const isDuplicate = Boolean(readCare(get, patient).closure?.survivor);
  if (!isDuplicate && duplicatesLinkedTo(get, patient).length === 0) return false;
  // The requests must not depend on the categories.
  const uncopied = isDuplicate
    ? 'entries'
    : await (await loadReceipts()).findUncopied(reader, patient, options);
  // Each record keeps its own personal details.
  if (uncopied === 'entries') return categories.some((name) => name !== 'demographics');
  return (
    uncopied === 'readings' && !isByPeople && categories.some((name) => scopeOfCategory(name) === 'full')
  );
}

/** See `refuseLateEntry`. Loading the keys has already proven the entry that this reads. */
export async function requireCurrentRecord(
  connection: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<void> {
  if (!options.isMerging && (await connection.state.entry(STATE.care, patient, options))?.closure?.survivor)
    await (await loadReceipts()).refuseLateEntry(connection, patient, options);
}
