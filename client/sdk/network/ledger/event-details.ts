import type {
  Bodies,
  LedgerEvent,
  Transaction,
  TransactionKind,
  UnknownTransaction,
} from '#consensus/ledger';

/** A ledger event, with details from its transaction. */
export interface ReplayedEvent extends LedgerEvent {
  /** The person, doctor, device or delegate concerned, if the transaction names one. */
  readonly subject: Uint8Array | null;
  readonly grant: Uint8Array | null;
  readonly emergency: Uint8Array | null;
  /** The number of records that the transaction names. */
  readonly records: number;
  /** A code from the transaction: a role, an emergency's reason, a verdict or a reported action. */
  readonly code: string | null;
}

type EventDetails = Pick<ReplayedEvent, 'subject' | 'grant' | 'emergency' | 'records' | 'code'>;

/** Extracts the ids, codes and counts that an audit shows from a transaction of any kind. */
export function eventDetails({ kind, body }: Transaction | UnknownTransaction['transaction']): EventDetails {
  const fields = body as Partial<Bodies[TransactionKind]> & Readonly<Record<string, unknown>>;
  const idOf = (...names: string[]): Uint8Array | null => {
    const found = names.map((name) => fields[name]).find((value) => value instanceof Uint8Array);
    return found instanceof Uint8Array && found.length === 32 ? found : null;
  };
  const codeOf = (...names: string[]): string | null => {
    const found = names.map((name) => fields[name]).find((value) => typeof value === 'string');
    return typeof found === 'string' ? found : null;
  };
  const records = fields['records'] ?? (kind === 'access.request' ? fields['items'] : undefined);
  return {
    subject: idOf('person', 'doctor', 'delegate', 'device', 'guardian', 'to', 'recipient'),
    grant: idOf('grant'),
    emergency: idOf('emergency'),
    records: Array.isArray(records) ? records.length : 0,
    code: codeOf('role', 'reason', 'verdict', 'action'),
  };
}
