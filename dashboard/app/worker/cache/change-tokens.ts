import { readAudit, readAuditCount, readNextSequence, readWriters, stateKeys } from '#consensus/ledger';
import type { CallOptions, PhrClient } from '#client/sdk';

/** The most audit lines that are read to save a cached view. */
const LINES_CHECKED_MAX = 32;

/** What says whether anything of these records has changed: how long each is, and how much was done with it. */
export async function changeTokens(
  client: PhrClient,
  patients: readonly Uint8Array[],
  options: CallOptions,
): Promise<string[]> {
  const about = patients.flatMap((patient) => [stateKeys.auditCount(patient), stateKeys.writers(patient)]);
  const { get } = await client.read(about, options);
  const lanesOf = (patient: Uint8Array): Uint8Array[] =>
    readWriters(get, patient).map((writer) => stateKeys.lane(patient, writer));
  const lanes = await client.read(patients.flatMap(lanesOf), options);
  const changeToken = (patient: Uint8Array): string => {
    const lengths = readWriters(get, patient).map((writer) => readNextSequence(lanes.get, patient, writer));
    // After a restart of the network, the same counts can stand for other records.
    const term = client.vault.term === undefined ? '' : `@${client.vault.term}`;
    return [readAuditCount(get, patient), ...lengths].join('/') + term;
  };
  return patients.map(changeToken);
}

/** Whether no record was written between two change tokens of one patient. */
export const haveSameRecords = (a: string, b: string): boolean =>
  withoutAuditCount(a) === withoutAuditCount(b);

/** Whether a record may have been erased between two change tokens of one patient. Every erasure has an audit line. */
export async function mayHaveErased(
  client: PhrClient,
  patient: Uint8Array,
  [before, now]: readonly [string, string],
  options: CallOptions,
): Promise<boolean> {
  const first = Number.parseInt(before, 10);
  const length = Number.parseInt(now, 10) - first;
  if (length === 0) return false;
  if (!(length > 0 && length <= LINES_CHECKED_MAX)) return true;
  const positions = Array.from({ length }, (_, i) => first + i);
  const { get } = await client.read(
    positions.map((position) => stateKeys.audit(patient, position)),
    options,
  );
  return positions.some((position) => readAudit(get, patient, position)?.kind === 'record.erase');
}

const withoutAuditCount = (token: string): string => token.replace(/^\d+/, '');
