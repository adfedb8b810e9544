/** Which journal entries revoke access or raise an objection. `revocations.ts` checks whether each is in force. */
import type { TransactionKind } from '#consensus/ledger';
import type { JournalEntry } from './journal-entry.ts';

const REVOCATION_KINDS = [
  'grant.revoke',
  'assignment.end',
  'cover.end',
  'guardianship.end',
  'device.revoke',
  'person.suspend',
  'team.remove',
  'team.assign',
  'care.end',
  'card.block',
  'emergency.unshare',
  'emergency.end',
  'recovery.unshare',
  'recovery.veto',
  'alert.consent',
  'erasure.cancel',
  'record.erase',
  'record.withhold',
  'person.erase',
] as const satisfies readonly TransactionKind[];
export type RevocationKind = (typeof REVOCATION_KINDS)[number];

/** Whether the entry can give rights to some people while it takes them from others. */
export const isJobChange = ({ kind }: Pick<JournalEntry, 'kind'>): boolean => kind === 'team.assign';

export const isRevocation = (entry: Pick<JournalEntry, 'kind' | 'body'>): boolean =>
  isJobChange(entry)
    ? entry.body['job'] === 'receptionist' || entry.body['job'] === 'program'
    : REVOCATION_KINDS.some((kind) => kind === entry.kind) &&
      entry.body['isOn'] !== true &&
      entry.body['isWithheld'] !== false;
