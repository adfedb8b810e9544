import { equalBytes } from '#crypto';
import {
  readPerson,
  readRecovery,
  readRecoverySharing,
  type EmergencySharing,
  type Get,
  type Person,
  type Recovery,
} from './schema/index.ts';

export interface Recoverable {
  readonly person: Person;
  readonly recovery: Recovery;
  readonly sharing: EmergencySharing;
}

/**
 * Returns what a node needs to release its part of a recovery secret, or undefined if it must not. The
 * recovery must be finished, the person must be active and still have exactly the keys that it installed, and
 * the deposit must not be withdrawn.
 */
export function readRecoverable(get: Get, id: Uint8Array): Recoverable | undefined {
  const [person, recovery, sharing] = [
    readPerson(get, id),
    readRecovery(get, id),
    readRecoverySharing(get, id),
  ];
  if (person === undefined || recovery === undefined || sharing === undefined) return undefined;
  const hasItsKeys =
    equalBytes(person.keys.sign, recovery.keys.sign) && equalBytes(person.keys.seal, recovery.keys.seal);
  const isReleasable =
    person.status === 'active' &&
    recovery.status === 'finished' &&
    hasItsKeys &&
    sharing.endedHeight === null;
  return isReleasable ? { person, recovery, sharing } : undefined;
}
