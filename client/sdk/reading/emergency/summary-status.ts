/** Whether a patient's emergency summary is up to date. This uses only proven state and needs no keys. */
import {
  readNextSequence,
  readPerson,
  readWriters,
  stateKeys,
  type SummaryCoverage,
} from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { readSummaryState, type SummaryState } from './summary-audience.ts';

/**
 * The state of a patient's emergency summary:
 * - `current`: a reader has confirmed that the summary takes every record into account.
 * - `devices`: the same, except for what devices wrote since.
 * - `behind`: records were written or erased that it may not reflect.
 * - `unknown`: the state cannot be determined, as before version 4 of the ledger's rules.
 * - `off`: the patient has no emergency access turned on.
 */
export type SummaryStatus = 'current' | 'devices' | 'behind' | 'unknown' | 'off';

export type RecordCounts = Pick<SummaryCoverage, 'byPeople' | 'byDevices'>;

/** How many records were ever anchored for the patient. */
export async function countRecords(
  { state }: Connection,
  { patient, counts: known }: SummaryState,
  options: CallOptions,
): Promise<RecordCounts> {
  if (known !== undefined) return known;
  const writers = readWriters((await state.read([stateKeys.writers(patient)], options)).get, patient);
  const counts = { byPeople: 0, byDevices: 0 };
  if (writers.length === 0) return counts;
  const keys = writers.flatMap((writer) => [stateKeys.lane(patient, writer), stateKeys.person(writer)]);
  const { get } = await state.read(keys, options);
  for (const writer of writers) {
    const by = readPerson(get, writer)?.role === 'device' ? 'byDevices' : 'byPeople';
    counts[by] += readNextSequence(get, patient, writer);
  }
  return counts;
}

export function computeSummaryStatus(
  { audience, coverage }: SummaryState,
  counts: RecordCounts,
): SummaryStatus {
  if (!audience.isConfirmable) return audience.isOutdated ? 'behind' : 'unknown';
  if (coverage?.byPeople !== counts.byPeople) return 'behind';
  return coverage.byDevices === counts.byDevices ? 'current' : 'devices';
}

export async function readSummaryStatus(
  connection: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<SummaryStatus> {
  const state = await readSummaryState(connection, patient, 0, options);
  return state?.audience.emergencyAccess === undefined
    ? 'off'
    : computeSummaryStatus(state, await countRecords(connection, state, options));
}
