/** When a card is not enough to name a home team. The rules decide with this function, and clients predict with it. */
import { equalBytes } from '#crypto';
import { periodsOfCarer } from './carers.ts';
import { hasLeftNetwork } from './moves.ts';
import { readCare, readTeam, RULES, rulesAt, STATE, type Get } from './schema/index.ts';
import type { Moment } from './standing.ts';

/**
 * Whether `care.home` applies to a patient: she was enrolled for one stay, and that team's institution is still a member. The
 * team then holds her keys, so nothing is lost if nobody approves.
 */
export function needsHomeApproval(get: Get, patient: Uint8Array, moment: Moment): boolean {
  const dormant = STATE.dormantTeam.read(get, patient);
  const institution = dormant && readTeam(get, dormant)?.home;
  const hasRule = rulesAt(get, moment.height + 1) >= RULES.homeByApproval;
  return hasRule && institution !== undefined && !hasLeftNetwork(get, institution, moment);
}

/**
 * Whether a carer's team has cared for the patient ever since it enrolled her. It needs no approval, because it could have
 * enrolled her as its own patient.
 */
export function isInFirstStay(get: Get, patient: Uint8Array, carer: Uint8Array, timeMs: number): boolean {
  const dormant = STATE.dormantTeam.read(get, patient);
  const enrolledMs = readCare(get, patient).enrolment?.timeMs;
  return periodsOfCarer(get, patient, carer, timeMs).some(
    ({ team, sinceMs }) => dormant !== undefined && equalBytes(dormant, team) && sinceMs === enrolledMs,
  );
}
