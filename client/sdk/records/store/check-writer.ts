import { equalBytes } from '#crypto';
import { readCustodians, readRunningGrants, standing } from '#consensus/ledger';
import { errorFor } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { requireCurrentRecord } from '../duplicates/uncopied-entries.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** Refuses the writes that the ledger cannot tell from valid ones. Call it after loading the keys. */
export async function checkWriter(
  connection: Connection,
  keyrings: Keyrings,
  patient: Uint8Array,
  options: CallOptions,
): Promise<void> {
  // A device has no seeds, and no other place for its readings.
  if (keyrings.remembered(patient).seeds.length === 0) return;
  await requireCurrentRecord(connection, patient, options);
  if (!keyrings.status(patient).isInTeam) await refuseKeptKeys(connection, patient, options);
}

/**
 * Stops a treating colleague from writing with keys that he kept from earlier care or an emergency. The ledger would
 * accept the entry, although those keys may be outdated and reach beyond his share.
 * @throws ClientError `no-access`, as on a device without those keys
 */
async function refuseKeptKeys(
  { state, keys }: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<void> {
  const hasOnlyShare = await followState(
    state,
    (get, block) => {
      // Every write has proven these entries already.
      const isInCharge = [patient, ...readCustodians(get, patient)].some((id) => equalBytes(id, keys.id));
      if (isInCharge || readRunningGrants(get, patient, block.timeMs).length === 0) return false;
      const { grounds, scope } = standing(get, patient, keys.id, block);
      return scope === null && grounds.includes('treating');
    },
    options,
  );
  if (hasOnlyShare) throw errorFor('compartment-locked');
}
