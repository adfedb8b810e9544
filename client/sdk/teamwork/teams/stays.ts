/** Patients who were enrolled for one stay. After the discharge the enrolling team is dormant: it has a box but no rights. */
import {
  CARE_LIFETIME_MS_MAX,
  isSameId,
  readAudit,
  readCare,
  RULES,
  rulesAt,
  runningPeriods,
  STATE,
  type Get,
  type Moment,
} from '#consensus/ledger';
import { ClientError, errorFor, isLedgerRefusal } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export interface Stay {
  /** The team that enrolled the patient. */
  readonly team: Uint8Array;
  /** False while the team cares for the patient with the full scope. */
  readonly isDormant: boolean;
}

/**
 * Returns undefined once the patient has a home team or her own keys, and for a patient who was not enrolled
 * for a stay.
 */
export function readStay(get: Get, patient: Uint8Array, timeMs: number): Stay | undefined {
  const team = STATE.dormantTeam.read(get, patient);
  const isCaring = runningPeriods(readCare(get, patient), timeMs).some(
    (period) => period.scope === 'full' && isSameId(team, period.team),
  );
  return team && { team, isDormant: !isCaring };
}

/** Whether the patient was originally enrolled for a stay, regardless of later changes. */
export function wasEnrolledForStay(get: Get, patient: Uint8Array): boolean {
  const first = readAudit(get, patient, 0);
  return first !== undefined && STATE.auditDetail.read(get, first.transaction)?.act === 'person.enrol-stay';
}

/** The latest allowed end time of a stay that begins now. */
export const latestStayEnd = async ({ state }: Connection, options: CallOptions): Promise<number> =>
  ((await state.read([STATE.rules.key()], options)).header?.time ?? 0) + CARE_LIFETIME_MS_MAX;

export async function requestWaking(
  { state, submission }: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Stay> {
  const read = async (): Promise<Stay> => {
    const stay = await followState(state, (get, { timeMs }) => readStay(get, patient, timeMs), options);
    if (stay === undefined) throw new ClientError('not-found', { what: 'dormant team' });
    return stay;
  };
  const stay = await read();
  // If the team is not dormant, the same transaction would ask to extend its care instead.
  if (!stay.isDormant) return stay;
  try {
    await submission.submit('care.extend', { patient, team: stay.team }, options);
  } catch (error) {
    const needsVote = (get: Get, { height }: Moment): boolean =>
      rulesAt(get, height + 1) < RULES.reopening && readCare(get, patient).closure?.reason === 'duplicate';
    if (isLedgerRefusal(error, 'record-closed') && (await followState(state, needsVote, options)))
      throw errorFor('closed-needs-vote');
    if (!isLedgerRefusal(error, 'already-decided-by-sender')) throw error;
  }
  return await read();
}
