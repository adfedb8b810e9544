/** A running grant that the ledger would let a reader extend. */
import { equalBytes } from '#crypto';
import {
  hasRoomForExtension,
  isForFormerKeys,
  readGrant,
  readPerson,
  readRunningGrant,
  rulesAt,
  standing,
  trustedSince,
  type Get,
  type Grant,
  type Moment,
  type Person,
  type RunningGrant,
} from '#consensus/ledger';

export interface ExtensibleGrant {
  readonly grant: Grant;
  readonly running: RunningGrant;
  readonly delegate: Person;
}

/** Clients check this as well as the ledger, because the terms are stored on a node first. Use it with `followState`. */
export function readExtensibleGrant(get: Get, id: Uint8Array, moment: Moment): ExtensibleGrant | undefined {
  const [grant, running] = [readGrant(get, id), readRunningGrant(get, id)];
  if (grant === undefined || running === undefined || grant.revokedHeight !== null) return undefined;
  const block = { rules: rulesAt(get, moment.height + 1), timeMs: moment.timeMs };
  if (grant.expiresAtMs <= moment.timeMs || !hasRoomForExtension(get, grant, block)) return undefined;
  const { patient, issuer } = grant;
  const delegate = readPerson(get, grant.delegate);
  const isServed = !isForFormerKeys(get, grant) && delegate?.status === 'active';
  const isTrusted = grant.height >= trustedSince(get, patient);
  const isBacked = equalBytes(issuer, patient) || standing(get, patient, issuer, moment).scope === 'full';
  return isServed && isTrusted && isBacked ? { grant, running, delegate } : undefined;
}
