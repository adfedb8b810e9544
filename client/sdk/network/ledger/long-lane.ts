/** Tells from the ledger's counts whether a device's lane is long. The limit is the clients' own: no rule knows it. */
import { readStanding, stateKeys, type Get } from '#consensus/ledger';

/** Maximum number of records in a device's lane that is fetched with the people's lanes. */
export const DEVICE_RECORDS_MAX = 2_000;

export const deviceLaneKeys = (patient: Uint8Array, device: Uint8Array): Uint8Array[] => [
  stateKeys.lane(patient, device),
  stateKeys.provisional(patient, device),
];

/** `get` must prove `deviceLaneKeys`. */
export const isLongLane = (get: Get, patient: Uint8Array, device: Uint8Array): boolean =>
  readStanding(get, patient, device) > DEVICE_RECORDS_MAX;
