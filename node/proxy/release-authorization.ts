import {
  emergencyPhase,
  isServed,
  readEmergency,
  readPerson,
  readRecoverable,
  readReleasable,
  readSharing,
  type Emergency,
  type EmergencySharing,
} from '#consensus/ledger';
import { equalBytes, personIdOf } from '#crypto';
import { ProxyRefusal } from './proxy-refusal.ts';

type Get = (key: Uint8Array) => Uint8Array | undefined;

/** Authorizes the release of a part: its recipient, and the ledger entry that it is bound to. */
export interface ReleaseAuthorization {
  readonly patient: Uint8Array;
  readonly sharing: EmergencySharing;
  readonly requester: { readonly id: Uint8Array; readonly seal: Uint8Array };
  /** Id of the committed emergency or recovery. */
  readonly accessId: Uint8Array;
  /** The height at which the emergency was countersigned or the recovery started. */
  readonly height: number;
}

/** Time and height of the newest certified block. */
interface Now {
  readonly timeMs: number;
  readonly height: number;
}

/**
 * Authorizes a release for an emergency, as of the newest certified block.
 * @throws ProxyRefusal
 */
export function authorizeEmergencyRelease(get: Get, id: Uint8Array, now: Now): ReleaseAuthorization {
  const emergency = readReleasable(get, id, now);
  if (emergency === undefined) throw new ProxyRefusal(refusalReason(get, id, now));
  const sharing = readSharing(get, emergency.patient);
  const doctor = readPerson(get, emergency.doctor);
  const { countersignedHeight: height } = emergency;
  if (sharing === undefined || doctor === undefined || height === null)
    throw new ProxyRefusal('emergency-unknown');
  return {
    patient: emergency.patient,
    sharing,
    requester: { id: doctor.id, seal: doctor.keys.seal },
    accessId: emergency.id,
    height,
  };
}

/**
 * Authorizes the release of a deposit to the new keys of a recovery that nobody vetoed.
 * @throws ProxyRefusal
 */
export function authorizeRecoveryRelease(get: Get, id: Uint8Array): ReleaseAuthorization {
  const found = readRecoverable(get, id);
  if (found === undefined) throw new ProxyRefusal('not-recoverable');
  const { person, recovery, sharing } = found;
  return {
    patient: person.id,
    sharing,
    requester: { id: person.id, seal: person.keys.seal },
    accessId: personIdOf(recovery.keys),
    height: recovery.startedHeight,
  };
}

/** Explains why `readReleasable` refused. Any reason not recognized here is reported as `emergency-over`. */
function refusalReason(get: Get, id: Uint8Array, { timeMs, height }: Now): ProxyRefusal['code'] {
  const emergency = readEmergency(get, id);
  if (emergency === undefined) return 'emergency-unknown';
  const phase = emergencyPhase(emergency, timeMs);
  if (phase === 'waiting' || phase === 'lapsed') return 'not-countersigned';
  if (phase === 'over') return 'emergency-over';
  if (!isDeposited(get, emergency)) return 'sharing-off';
  const { doctor } = emergency;
  const isActive = readPerson(get, doctor)?.status === 'active' && isServed(get, doctor, height);
  return isActive ? 'emergency-over' : 'delegate-not-active';
}

function isDeposited(get: Get, emergency: Emergency): boolean {
  const sharing = readSharing(get, emergency.patient);
  return sharing !== undefined && sharing.endedHeight === null && equalBytes(sharing.id, emergency.sharing);
}
