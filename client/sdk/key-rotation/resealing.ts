/** What follows a change of keys on the ledger: new generations and deposits. Each step looks first whether it is due. */
import { toHex } from '#crypto';
import { readFormerKeys, readKeyring, readRecoverySharing, stateKeys } from '#consensus/ledger';
import type { PhrClient } from '../client.ts';
import { ClientError } from '#node/api';
import type { CallOptions } from '../transport/call-options.ts';

export interface Resealing {
  /** The block in which the keys changed. */
  readonly height: number;
  /** A recovery deposit held the old root and was withdrawn. `recoveries.deposit` makes a new one. */
  readonly isDepositWithdrawn: boolean;
  /**
   * Patients whose keyring could not be sealed to the new keys, for example because they are suspended. Their records
   * still open, and the next `resume` tries again.
   */
  readonly pending: readonly Uint8Array[];
}

/** Reports one step `sealed` for each patient in this person's care. */
export async function resealAfterKeyChange(client: PhrClient, options: CallOptions): Promise<Resealing> {
  const { onProgress, ...quiet } = options;
  const { id } = client.keys;
  const { get } = await client.read(
    [stateKeys.keyHistory(id), stateKeys.recoverySharing(id), stateKeys.keyring(id, id, 'own')],
    quiet,
  );
  const height = readFormerKeys(get, id).at(-1)?.untilHeight ?? 0;
  const deposit = readRecoverySharing(get, id);
  // Not replaced: its passphrase is unknown here, and the holder of the old keys may have made it.
  const isDepositWithdrawn = deposit?.endedHeight === null && deposit.height <= height;
  if (isDepositWithdrawn) await client.recoveries.withdrawDeposit(quiet);

  const own = readKeyring(get, id, id, 'own');
  if (own !== undefined && own.height > height) await client.care.renewKeys(id, quiet);
  // A generation that a doctor began during the change may still be sealed to the old keys.
  else if ((await client.care.fetchKeys(id, quiet)).categories.length > 0)
    await client.care.startGeneration(id, undefined, quiet);
  await renewEmergencyDeposit(client, id, height, quiet);

  const patients = await patientsToReseal(client, quiet);
  const pending: Uint8Array[] = [];
  for (const [done, patient] of patients.entries()) {
    onProgress?.({ what: 'sealed', done, total: patients.length });
    try {
      await client.care.renewKeys(patient, quiet);
    } catch (error) {
      if (!isAboutOnePatient(error)) throw error;
      pending.push(patient);
    }
  }
  if (patients.length > 0) onProgress?.({ what: 'sealed', done: patients.length, total: patients.length });
  return { height, isDepositWithdrawn, pending };
}

async function renewEmergencyDeposit(
  { emergencies }: PhrClient,
  patient: Uint8Array,
  sinceHeight: number,
  options: CallOptions,
): Promise<void> {
  const deposit = await emergencies.deposit(patient, options);
  if (deposit?.endedHeight === null && deposit.height <= sinceHeight)
    await emergencies.optIn({ patient, threshold: deposit.threshold }, options);
}

/**
 * Assigned patients and wards whose keyring is sealed only to former keys. The ledger has no list of the patients that a
 * doctor covers: their keyrings open with the former keys and are renewed before the next write.
 */
async function patientsToReseal(client: PhrClient, options: CallOptions): Promise<Uint8Array[]> {
  const { id: holder } = client.keys;
  const assigned = await client.care.patients(holder, options);
  const patients = assigned.filter(({ status }) => status === 'active').map(({ patient }) => patient);
  for (const ward of await client.guardians.wards(holder, options)) {
    const readers = await client.care.readers(ward, options);
    if (readers.some(({ id }) => toHex(id) === toHex(holder))) patients.push(ward);
  }
  const outdated = await client.recoveries.outdated(
    patients.map((patient) => ({ patient, holder })),
    options,
  );
  return patients.filter((_, i) => outdated[i]);
}

const isAboutOnePatient = (error: unknown): boolean =>
  error instanceof ClientError &&
  (error.api?.code === 'refused-by-ledger' ||
    ['no-access', 'record-invalid', 'contended'].includes(error.code));
