/** Patients who were enrolled for one stay. After the discharge the enrolling team is dormant: it has a box but no rights. */
import {
  CARE_LIFETIME_MS_MAX,
  isSameId,
  readAudit,
  readCare,
  runningPeriods,
  STATE,
  type Get,
} from '#consensus/ledger';
import { ClientError, isLedgerRefusal } from '#node/api';
import type { Connection } from '../connection.ts';
import { followState } from '../ledger/follow-state.ts';
import type { CallOptions } from '../transport/call-options.ts';

export interface Stay {
  /** The team that enrolled her. */
  readonly team: Uint8Array;
  /** False while the team cares for her with the full record. */
  readonly isDormant: boolean;
}

/** Undefined once she has a home team or keys of her own, and for everybody who was not enrolled for a stay. */
export function readStay(get: Get, patient: Uint8Array, timeMs: number): Stay | undefined {
  const team = STATE.dormantTeam.read(get, patient);
  const isCaring = runningPeriods(readCare(get, patient), timeMs).some(
    (period) => period.scope === 'full' && isSameId(team, period.team),
  );
  return team && { team, isDormant: !isCaring };
}

/** Whether her enrolment was for a stay, whatever has happened since. */
export function wasEnrolledForStay(get: Get, patient: Uint8Array): boolean {
  const first = readAudit(get, patient, 0);
  return first !== undefined && STATE.auditDetail.read(get, first.transaction)?.act === 'person.enrol-stay';
}

/** The latest end of a stay that begins now. */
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
  // For a team that is awake, the same transaction would ask to extend its care.
  if (!stay.isDormant) return stay;
  try {
    await submission.submit('care.extend', { patient, team: stay.team }, options);
  } catch (error) {
    if (!isLedgerRefusal(error, 'already-decided-by-sender')) throw error;
  }
  return await read();
}
