/** Whether a patient's emergency summary has kept up with her record. Everything here is proven state; it takes no keys. */
import { equalBytes } from '#crypto';
import {
  isDepositOutdated,
  readCare,
  readKitSerial,
  readNextSequence,
  readPerson,
  readSharing,
  readSummaryCoverage,
  readWriters,
  RULES,
  rulesAt,
  stateKeys,
  type EmergencySharing,
  type SummaryCoverage,
} from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';

/**
 * The state of a patient's emergency summary:
 * - `current`: a reader has confirmed that the summary takes every record into account.
 * - `devices`: the same, except for what devices wrote since.
 * - `behind`: records were written or erased that it may not reflect.
 * - `unknown`: the state cannot be determined, as before version 4 of the ledger's rules.
 * - `off`: the patient has no emergency access turned on.
 */
export type SummaryStatus = 'current' | 'devices' | 'behind' | 'unknown' | 'off';

/** Emergency access that is turned on. */
export interface DepositState {
  /** What emergencies and confirmations name. */
  readonly sharing: Pick<EmergencySharing, 'id' | 'patient'>;
  /** Undefined for access under the network key, which follows every generation by itself. */
  readonly held: EmergencySharing | undefined;
  /** The kit serial of the newest key generation. */
  readonly serial: number;
  readonly isOutdated: boolean;
  /** Whether the ledger's rules have renewals and `emergency.confirm`. */
  readonly hasRenewals: boolean;
  /** Undefined unless it was confirmed for this deposit. */
  readonly coverage: SummaryCoverage | undefined;
  readonly writers: readonly Uint8Array[];
}

export type RecordCounts = Pick<SummaryCoverage, 'byPeople' | 'byDevices'>;

export const depositStateKeys = (patient: Uint8Array, knownSerial: number): Uint8Array[] => [
  stateKeys.sharing(patient),
  stateKeys.care(patient),
  stateKeys.kits(patient),
  stateKeys.kitSince(patient, knownSerial),
  stateKeys.rules(),
  stateKeys.summaryCoverage(patient),
  stateKeys.writers(patient),
];

/** Undefined when emergency access is off. One request, unless `knownSerial` is not the newest. */
export async function readDepositState(
  connection: Connection,
  patient: Uint8Array,
  knownSerial: number,
  options: CallOptions,
): Promise<DepositState | undefined> {
  const { get, height } = await connection.state.read(depositStateKeys(patient, knownSerial), options);
  const held = [readSharing(get, patient)].find((one) => one?.endedHeight === null);
  const id = readCare(get, patient).emergency ?? held?.id;
  if (id === undefined) return undefined;
  const sharing = { id, patient };
  const serial = readKitSerial(get, patient);
  if (held && serial !== knownSerial) return await readDepositState(connection, patient, serial, options);
  const coverage = readSummaryCoverage(get, patient);
  return {
    sharing,
    held,
    serial,
    isOutdated: held !== undefined && isDepositOutdated(get, held),
    hasRenewals: rulesAt(get, height + 1) >= RULES.currentSummary,
    coverage: coverage && equalBytes(coverage.sharing, sharing.id) ? coverage : undefined,
    writers: readWriters(get, patient),
  };
}

/** How many records were ever anchored for the patient. */
export async function countRecords(
  { state }: Connection,
  { sharing: { patient }, writers }: DepositState,
  options: CallOptions,
): Promise<RecordCounts> {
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
  { hasRenewals, isOutdated, coverage }: DepositState,
  counts: RecordCounts,
): SummaryStatus {
  if (!hasRenewals) return isOutdated ? 'behind' : 'unknown';
  if (coverage?.byPeople !== counts.byPeople) return 'behind';
  return coverage.byDevices === counts.byDevices ? 'current' : 'devices';
}

export async function readSummaryStatus(
  connection: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<SummaryStatus> {
  const deposit = await readDepositState(connection, patient, 0, options);
  return deposit === undefined
    ? 'off'
    : computeSummaryStatus(deposit, await countRecords(connection, deposit, options));
}
