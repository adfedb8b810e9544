/**
 * Reads a patient's open urgent notices, and records on the ledger that the patient's doctors were emailed.
 */
import { equalBytes, type Backend, type NodeKeys } from '#crypto';
import {
  MAILED_DOCTORS_MAX,
  peopleWith,
  readGuardians,
  readNonce,
  readPerson,
  readRecord,
  respondersOf,
  signTransaction,
  standingNotices,
  type Get,
} from '#consensus/ledger';

/**
 * The number of blocks until a report expires: enough for a slow commit, but few enough that a lost report
 * cannot be committed much later.
 */
const EXPIRY_HEIGHTS = 200;

/** The notices of one patient that nobody has acknowledged. */
export interface OpenAlert {
  /** Heights of the oldest and the newest notice. */
  readonly firstHeight: number;
  readonly lastHeight: number;
  /** Block time of the oldest notice. */
  readonly sinceMs: number;
  /** The responders who belong to this node's institution. */
  readonly doctors: readonly Uint8Array[];
  /** The members of staff at this institution who may acknowledge the notices. */
  readonly nurses: readonly Uint8Array[];
  /** The patient and the patient's guardians, at any institution. */
  readonly family: readonly Uint8Array[];
  /** The author of the newest urgent record. */
  readonly writer: Uint8Array | undefined;
}

/** Undefined when the patient has no open notice, or has left. */
export function readOpenAlert(
  { get, nodeId, nowMs, height }: { get: Get; nodeId: Uint8Array; nowMs: number; height: number },
  patient: Uint8Array,
): OpenAlert | undefined {
  const { open } = standingNotices(get, patient);
  const [first, last] = [open[0], open.at(-1)];
  if (first === undefined || last === undefined || readPerson(get, patient)?.status === 'revoked')
    return undefined;
  const isHere = (id: Uint8Array): boolean => {
    const home = readPerson(get, id)?.home;
    return home !== undefined && equalBytes(home, nodeId);
  };
  return {
    firstHeight: first.height,
    lastHeight: last.height,
    sinceMs: first.timeMs,
    doctors: respondersOf(get, patient, { timeMs: nowMs, height }).filter(isHere),
    nurses: peopleWith(get, patient, 'acknowledge', { timeMs: nowMs, height }).filter(
      (id) => isHere(id) && readPerson(get, id)?.role === 'staff',
    ),
    family: [patient, ...readGuardians(get, patient, nowMs)],
    writer: readRecord(get, last.record)?.writer,
  };
}

/** Signs an `alert.mailed` transaction with the node's next nonce. */
export function signMailReport(
  { backend, keys, chainId }: { backend: Backend; keys: NodeKeys; chainId: Uint8Array },
  { get, height }: { get: Get; height: number },
  { patient, doctors }: { patient: Uint8Array; doctors: Uint8Array[] },
): Uint8Array {
  // A team may have more doctors than the ledger lists.
  const body = { patient, doctors: doctors.slice(0, MAILED_DOCTORS_MAX) };
  const [nonce, expiresAtHeight] = [readNonce(get, keys.id), height + EXPIRY_HEIGHTS];
  const envelope = { version: 1, chainId, sender: keys.id, nonce, expiresAtHeight } as const;
  return signTransaction(backend, { ...envelope, kind: 'alert.mailed', body }, keys.validator.secretKey);
}
