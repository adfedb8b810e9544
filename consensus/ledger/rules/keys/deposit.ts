import { equalBytes, sharingIdOf } from '#crypto';
import { epochAt, grantThresholdLeast } from '../../membership.ts';
import { DEPOSIT_THRESHOLD_LEAST } from '../../resharing.ts';
import {
  CONSORTIUM,
  readSharing,
  STATE,
  type EmergencyShareBody,
  type EmergencySharing,
} from '../../schema/index.ts';
import type { Given } from '../../shape.ts';
import { hasShareForEach } from '../sharing/grant.ts';
import { append, require, type Run } from '../rule.ts';

export type DepositKind = 'emergency' | 'recovery';

/** The number of shared scalars: r, and for an emergency also b (SCHEME 7). */
const SCALARS = { emergency: 2, recovery: 1 } as const;

/**
 * Stores a deposit with a box for every member of the block's epoch, replacing the previous deposit. Each node checks
 * its own share against the commitments.
 * @throws Refused
 */
export function makeDeposit(run: Run, kind: DepositKind, body: EmergencyShareBody): void {
  const { backend, state, sender, context } = run;
  const { genesis, height, timeMs } = context;
  const { number: epoch, members } = epochAt(state.get, height);
  const { threshold, commitments } = body;
  const most = members.length;
  const least = Math.max(DEPOSIT_THRESHOLD_LEAST, grantThresholdLeast(genesis, most));
  require(threshold >= least && threshold <= most, 'threshold-wrong', { least, most });
  const isValid =
    commitments.length === SCALARS[kind] &&
    commitments.every((list) => list.length === threshold) &&
    commitments.flat().every((point) => backend.group.isElement(point));
  require(isValid, 'commitments-wrong', { threshold });
  require(hasShareForEach(members, body.shares), 'shares-wrong', { institutions: most });
  const id = sharingIdOf(sender.id, body.patient, body.nonce);
  // If two deposits had the same id, a share of one could be passed off as a share of the other.
  require(STATE.depositor.read(state.get, id) === undefined, 'sharing-exists');
  STATE.depositor.write(state, id, body.patient);
  append(state, 'held', CONSORTIUM, id);
  putDeposit(run, kind, {
    ...body,
    shares: body.shares.map(({ node, box }) => ({ node, boxes: [box] })),
    dealers: [],
    epoch,
    sharesHeight: height,
    id,
    issuer: sender.id,
    height,
    timeMs,
    endedHeight: null,
  });
}

/** Whether this is its owner's emergency deposit or recovery deposit. */
export function depositKind({ state }: Run, { id, patient }: EmergencySharing): DepositKind {
  const emergency = readSharing(state.get, patient);
  return emergency !== undefined && equalBytes(emergency.id, id) ? 'emergency' : 'recovery';
}

/** Withdraws a person's deposit, if there is one. */
export function endDeposit(run: Run, kind: DepositKind, person: Uint8Array): void {
  const deposit = (kind === 'emergency' ? STATE.sharing : STATE.recoverySharing).read(run.state.get, person);
  if (deposit?.endedHeight === null) putDeposit(run, kind, { ...deposit, endedHeight: run.context.height });
}

export function putDeposit({ state }: Run, kind: DepositKind, deposit: Given<EmergencySharing>): void {
  (kind === 'emergency' ? STATE.sharing : STATE.recoverySharing).write(state, deposit.patient, deposit);
}
