import { readKitSerial, readKitSince, readSharing, stateKeys } from '#consensus/ledger';
import type { Self } from '../self.ts';

/**
 * Whether the emergency summary can no longer follow the record: keys were renewed after the patient laid hers down, as they
 * are when somebody's access ends, and only she can lay the new ones down. False where she never did.
 */
export async function isSummaryBehind({ client, patient, options }: Self): Promise<boolean> {
  const { get } = await client.read([stateKeys.sharing(patient), stateKeys.kits(patient)], options);
  const sharing = readSharing(get, patient);
  if (sharing === undefined || sharing.endedHeight !== null) return false;
  const serial = readKitSerial(get, patient);
  const renewed = await client.read([stateKeys.kitSince(patient, serial)], options);
  return sharing.height < (readKitSince(renewed.get, patient, serial) ?? 0);
}
