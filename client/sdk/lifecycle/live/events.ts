import type { RestartReport } from '../restart/restarts.ts';

/**
 * An event of a started client. Every change that it reports is proven.
 *
 * - `patients`: something other than a read was committed for the caller's own record, a ward, a patient in her
 *   care or one shared with her. Without a list, any of them may have changed, as in the first event.
 * - `audit`: only the audit log may have grown, of her own record, a ward, a share or a watched chart.
 * - `account`: her account, teams or received shares changed, or the approvals that await her.
 * - `time`: something may have expired, fallen due or been held by an HL7 server, without a transaction. It comes at least every five minutes.
 * - `connection`: checks fail (`lost`), the node's newest block is over five minutes old (`stale`), or both are over.
 * - `outbox`: these queued entries are now stored.
 * - `restart`: the network was restored from backups; see `restarts.check`.
 * - `error`: a task failed, and will be tried again.
 */
export type ClientEvent =
  | {
      readonly kind: 'patients';
      readonly patients: readonly Uint8Array[] | undefined;
      readonly timeMs: number;
    }
  | { readonly kind: 'audit'; readonly patients: readonly Uint8Array[] }
  | { readonly kind: 'account' }
  | { readonly kind: 'time' }
  | { readonly kind: 'connection'; readonly state: 'live' | 'lost' | 'stale' }
  | { readonly kind: 'outbox'; readonly stored: readonly string[] }
  | { readonly kind: 'restart'; readonly report: RestartReport }
  | {
      readonly kind: 'error';
      readonly task:
        | 'check'
        | 'listener'
        | 'outbox'
        | 'reports'
        | 'keys'
        | 'shares'
        | 'merges'
        | 'identities'
        | 'details'
        | 'referrals'
        | 'restart';
      readonly error: unknown;
    };
