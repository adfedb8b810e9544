import { readCare, readNetworkKey, readNewestNetworkKey, readSharing } from '#consensus/ledger';
import { followState, type CallOptions, type PhrClient } from '#client/sdk';

export interface EmergencySetting {
  /** `live` opens the summary scope under the network key; `deposit` opens only the stored summary. */
  kind: 'off' | 'deposit' | 'live';
  /** The block that last turned it on; 0 if it was never on. */
  height: number;
  /** The number of institutions needed to open the emergency data. */
  threshold: number;
  /** Whether the network key exists, so that enabling access makes it `live`. */
  canBeLive: boolean;
}

export function readEmergencySetting(
  client: PhrClient,
  patient: Uint8Array,
  options: CallOptions,
): Promise<EmergencySetting> {
  return followState(
    client,
    (get): EmergencySetting => {
      const [care, deposit, key] = [
        readCare(get, patient),
        readSharing(get, patient),
        readNewestNetworkKey(get),
      ];
      const canBeLive = key !== undefined;
      if (deposit?.endedHeight === null)
        return { kind: 'deposit', height: deposit.height, threshold: deposit.threshold, canBeLive };
      if (care.emergency === null)
        return { kind: 'off', height: deposit?.height ?? care.emergencyHeight, threshold: 0, canBeLive };
      return {
        kind: 'live',
        height: care.emergencyHeight,
        threshold: (key && readNetworkKey(get, key.number)?.threshold) ?? 0,
        canBeLive,
      };
    },
    options,
  );
}
