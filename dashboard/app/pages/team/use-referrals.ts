import { useEffect, useRef } from 'preact/hooks';
import { useCall, type CallState } from '../../state/use-call.ts';
import { worklist } from '../../state/worklist.ts';
import type { ReferralRow } from '../../worker/team/referrals.ts';

/** The referrals to the user's teams. They are read again after each refresh of the worklist, which follows the ledger. */
export function useReferrals(): CallState<ReferralRow[]> {
  const state = useCall('team.listReferrals', undefined);
  const refreshed = worklist.value;
  const seen = useRef(refreshed);
  useEffect(() => {
    if (seen.current === refreshed) return;
    seen.current = refreshed;
    state.reload();
  }, [refreshed]);
  return state;
}
