import { stateKeys } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { joinedHolders, shareHoldersOf, type HolderInstitution } from './verify-conversion.ts';
import type { ThresholdSharing } from './collect-shares.ts';

/** Reads the holders of the shares. `joined` lists those that are not in the genesis. */
export async function readHolders(
  { genesis, state }: Connection,
  shared: ThresholdSharing,
  options: CallOptions,
): Promise<{ holders: HolderInstitution[]; joined: Uint8Array[] }> {
  const joined = joinedHolders(genesis, shared);
  const { get } = await state.read(joined.map(stateKeys.institution), options);
  return { holders: shareHoldersOf(genesis, shared, get, state.changes), joined };
}
