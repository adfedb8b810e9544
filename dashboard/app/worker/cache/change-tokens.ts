import { readAuditCount, readNextSequence, readWriters, stateKeys } from '#consensus/ledger';
import type { CallOptions, PhrClient } from '#client/sdk';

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

const withoutAuditCount = (token: string): string => token.replace(/^\d+/, '');
