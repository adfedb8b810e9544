import type { PersonRole } from '#consensus/ledger';
import type { ClientErrorReason } from '#client/sdk';

/** Who is signed in, as the page may know it: no key ever leaves the worker. */
export type SessionView =
  | { kind: 'signed-out' }
  /** The page was just loaded, and what another one kept is being opened. */
  | { kind: 'returning' }
  | { kind: 'locked'; name: string; reason: LockReason }
  | { kind: 'signed-in'; person: SessionPerson };

/**
 * Nobody touched it; the node ended the session; the account is closed, or has other keys; somebody else signed in, in
 * another tab of this browser; the person chose "Switch user".
 */
export type LockReason = 'idle' | 'ended' | 'closed' | 'other-person' | 'switch';

export interface SessionPerson {
  /** Hex. */
  id: string;
  role: PersonRole;
  /** State of the account on the ledger: `pending`, `active`, `refused`, `suspended`. */
  state: string;
  /** The person's own name, or the account name if there is no profile to read. */
  name: string;
  /** The account name that goes with the passphrase; undefined when it is not known. */
  account?: string | undefined;
  /** Her job in every one of her teams was receptionist when she signed in. */
  isReceptionist?: true;
}

/** One step of a long work: `done` of `total` units of `what`. */
export interface ProgressStep {
  done: number;
  total: number;
  what: string;
  /** Institutions that hold what is stored so far, of how many. */
  holders?: number;
  institutions?: number;
  /** Hex: the file that is on its way. */
  file?: string;
}

export type ErrorDetails = Readonly<Record<string, string | number | boolean | null>>;

/** An error on its way out of the worker. `api` holds the words of the node when it was the node that refused. */
export interface SerializedError {
  code: string;
  reason?: ClientErrorReason;
  facts: ErrorDetails;
  api?: { code: string; message: string; safe: string; action: string };
}

export type ToWorker =
  | { kind: 'call'; id: number; name: string; input: unknown }
  | { kind: 'abort'; id: number };

export type FromWorker =
  | { kind: 'done'; id: number; output: unknown }
  | { kind: 'failed'; id: number; error: SerializedError }
  /** What there is of an answer so far. */
  | { kind: 'part'; id: number; output: unknown }
  | { kind: 'progress'; id: number; step: ProgressStep }
  | { kind: 'session'; session: SessionView };
