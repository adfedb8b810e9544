import {
  guardianKeys,
  readCustodians,
  readDismissed,
  readGuardians,
  stateKeys,
  type Get,
} from './schema/index.ts';
import { homeTeamDoctors } from './carers.ts';

/**
 * Who is told of a recovery, guardianship or erasure that concerns a person, and can object to it, suspended or not: the
 * person and, for a patient, her guardians, her assigned doctors, those of her home team, and those whom administrators
 * dismissed recently.
 */
export const objectorsOf = (get: Get, person: Uint8Array, timeMs: number): Uint8Array[] => [
  person,
  ...readGuardians(get, person, timeMs),
  ...readCustodians(get, person),
  ...homeTeamDoctors(get, person),
  ...readDismissed(get, person, timeMs).map(({ doctor }) => doctor),
];

/** The state keys that `objectorsOf` reads, apart from those of a home team and its doctors. */
export const objectorKeys = (person: Uint8Array): Uint8Array[] => [
  ...guardianKeys(person),
  stateKeys.custodians(person),
  stateKeys.care(person),
  stateKeys.dismissed(person),
];
