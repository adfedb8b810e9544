import type {
  Bodies,
  LedgerEvent,
  Transaction,
  TransactionKind,
  UnknownTransaction,
} from '#consensus/ledger';

/** What happened, and what the transaction itself says of it. */
export interface ReplayedEvent extends LedgerEvent {
  /** Person, doctor, device or delegate whom it is about, when the transaction names one. */
  readonly subject: Uint8Array | null;
  readonly grant: Uint8Array | null;
  readonly emergency: Uint8Array | null;
  /** Records that it names. */
  readonly records: number;
  /** A code in it: role, reason of an emergency, verdict, what was reported. */
  readonly code: string | null;
}

type EventDetails = Pick<ReplayedEvent, 'subject' | 'grant' | 'emergency' | 'records' | 'code'>;

/** What of a body an audit names; every member of every kind that is an id, a code or a number. */
export function eventDetails({ kind, body }: Transaction | UnknownTransaction['transaction']): EventDetails {
  const said = body as Partial<Bodies[TransactionKind]> & Readonly<Record<string, unknown>>;
  const idOf = (...names: string[]): Uint8Array | null => {
    const found = names.map((name) => said[name]).find((value) => value instanceof Uint8Array);
    return found instanceof Uint8Array && found.length === 32 ? found : null;
  };
  const codeOf = (...names: string[]): string | null => {
    const found = names.map((name) => said[name]).find((value) => typeof value === 'string');
    return typeof found === 'string' ? found : null;
  };
  const records = said['records'] ?? (kind === 'access.request' ? said['items'] : undefined);
  return {
    subject: idOf('person', 'doctor', 'delegate', 'device', 'guardian', 'to'),
    grant: idOf('grant'),
    emergency: idOf('emergency'),
    records: Array.isArray(records) ? records.length : 0,
    code: codeOf('role', 'reason', 'verdict', 'action'),
  };
}
