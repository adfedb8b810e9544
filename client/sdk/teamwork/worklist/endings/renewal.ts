/** Reads how a team's care can go on. */
import { encode, fromHex } from '#crypto';
import {
  CONSORTIUM,
  JOINT_ACT_LIFETIME_MS,
  findMember,
  jointActId,
  readCare,
  readPerson,
  readTeam,
  STATE,
  type Bodies,
  type Get,
} from '#consensus/ledger';
import type { CareRenewal } from '../items.ts';
import type { LimitedCare } from './lapsed-care.ts';

/** Undefined for a closed record. */
export function readRenewal(get: Get, care: LimitedCare, nowMs: number): CareRenewal | undefined {
  const [patient, team] = [fromHex(care.patient), fromHex(care.team)];
  const { card, closure } = readCare(get, patient);
  if (closure !== null) return undefined;
  const missingApprovals = nowMs < care.untilMs ? readMissingApprovals(get, { patient, team }, nowMs) : [];
  return { team, hasCard: card !== null, missingApprovals };
}

function readMissingApprovals(
  get: Get,
  body: Bodies['care.extend'],
  nowMs: number,
): CareRenewal['missingApprovals'] {
  const { needsOutsideApproval } = readCare(get, body.patient);
  const approver = needsOutsideApproval ? 'outside-administrator' : 'administrator';
  const listedAt = needsOutsideApproval ? CONSORTIUM : readTeam(get, body.team)?.home;
  const request = listedAt && STATE.jointAct.read(get, jointActId(listedAt, 'care.extend', encode(body)));
  const sender =
    request && nowMs < request.timeMs + JOINT_ACT_LIFETIME_MS ? readPerson(get, request.by) : undefined;
  if (sender?.status !== 'active') return ['doctor', approver];
  if (sender.role === 'administrator') return ['doctor'];
  return findMember(get, body.team, sender.id) ? [approver] : ['doctor', approver];
}
