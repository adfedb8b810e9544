/** Asks for a home team where a card, which can be copied, is not enough. */
import { equalBytes } from '#crypto';
import {
  findMember,
  isInFirstStay,
  needsHomeApproval,
  readCare,
  standing,
  type Bodies,
  type Get,
  type Moment,
} from '#consensus/ledger';
import { errorFor, isLedgerRefusal } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** Whether this person's choice of a home team needs the approval of the patient's institution. */
export const isApprovalNeeded = (get: Get, patient: Uint8Array, person: Uint8Array, block: Moment): boolean =>
  needsHomeApproval(get, patient, block) &&
  !standing(get, patient, person, block).acts.has('choose-care') &&
  !isInFirstStay(get, patient, person, block.timeMs);

/**
 * Whether the caller must ask for this home team, instead of naming it.
 * @throws ClientError `no-access` (`home-team-asks`) if so, and the caller is no doctor of that team
 */
export async function mustAsk(
  { keys, state }: Connection,
  { patient, team }: { readonly patient: Uint8Array; readonly team: Uint8Array },
  options: CallOptions,
): Promise<boolean> {
  const { isNeeded, mayAsk } = await followState(
    state,
    (get, block) => ({
      isNeeded: isApprovalNeeded(get, patient, keys.id, block),
      mayAsk: findMember(get, team, keys.id)?.role === 'doctor',
    }),
    options,
  );
  if (isNeeded && !mayAsk) throw errorFor('home-team-asks');
  return isNeeded;
}

/** Sends the team's half of `care.home`. It is safe to repeat, and an administrator may have sent the other half first. */
export async function requestHomeTeam(
  { state, submission }: Connection,
  body: Bodies['care.home'],
  admission: Submitted,
  options: CallOptions,
): Promise<Submitted & { readonly awaitsApproval?: true }> {
  const submitted = await submission.submit('care.home', body, options).catch((error: unknown) => {
    if (!isLedgerRefusal(error, 'already-decided-by-sender')) throw error;
    return admission;
  });
  const { periods } = await followState(state, (get) => readCare(get, body.patient), options);
  const isHome = periods.some(({ team, untilMs }) => untilMs === null && equalBytes(team, body.team));
  return isHome ? submitted : { ...submitted, awaitsApproval: true };
}
