import { personIdOf, type PublicKeys } from '#crypto';
import type { Overlay } from '../../overlay.ts';
import { STATE, type Person } from '../../schema/index.ts';

export function putPerson(state: Overlay, person: Person): void {
  STATE.person.write(state, person.id, person);
}

/** Creates a founding administrator of an institution, who starts out active and registered. */
export function firstAdministrator(home: Uint8Array, keys: PublicKeys, height: number): Person {
  return {
    id: personIdOf(keys),
    role: 'administrator',
    home,
    keys,
    profile: null,
    owner: null,
    status: 'active',
    approvals: [],
    registeredHeight: height,
    decidedHeight: height,
    reason: null,
    pendingPosition: null,
  };
}
