/** The items of the worklist for which another person is waiting. */
import type { GrantRequest } from '#consensus/ledger';
import type { Referral } from '../../referrals/referrals.ts';
import type { WorkItemBase } from '../items.ts';

/** A patient's unanswered messages, oldest first. `messages.send` or `messages.dismiss` closes it. */
interface WaitingMessages extends WorkItemBase {
  readonly kind: 'message';
  readonly records: readonly Uint8Array[];
}

/** Her correction of a clinician's entry. `chart.acceptCorrection` or `chart.rejectCorrection` closes it. */
interface Correction extends WorkItemBase {
  readonly kind: 'correction';
  readonly record: Uint8Array;
  readonly category: string;
}

/** A referral that waits for one of the clinician's teams, or that has returned. See `client.referrals`. */
interface OpenReferral extends WorkItemBase {
  readonly kind: 'referral';
  readonly referral: Referral;
}

/** A request for access. `chart.share` with its id, or `sharing.refuseRequest`, closes it. */
interface OpenRequest extends WorkItemBase {
  readonly kind: 'request';
  readonly request: GrantRequest;
}

export type TaskItem = WaitingMessages | Correction | OpenReferral | OpenRequest;
