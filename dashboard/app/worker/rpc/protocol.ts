import type { PersonRole } from '#consensus/ledger';
import type { ClientErrorReason } from '#client/sdk';
import type { StoreAnswer, StoreQuestion } from '../browser-store/store-channel.ts';

/** The session state that is exposed to the page. No key ever leaves the worker. */
export type SessionView =
  | { kind: 'signed-out' }
  /** The page has just loaded, and is resuming another page's session. */
  | { kind: 'returning' }
  | { kind: 'locked'; name: string; reason: LockReason }
  | { kind: 'signed-in'; person: SessionPerson };

/**
 * Why the page locked: inactivity; the node ended the session; the account was closed or its keys changed;
 * somebody else signed in from another tab; or the user chose "Switch user".
 */
export type LockReason = 'idle' | 'ended' | 'closed' | 'other-person' | 'switch';

export interface SessionPerson {
  /** The user's hex id. */
  id: string;
  role: PersonRole;
  /** State of the account on the ledger: `pending`, `active`, `refused`, `suspended`. */
  state: string;
  /** The person's own name, or the account name if there is no profile to read. */
  name: string;
  /** The account name that goes with the passphrase; undefined when it is not known. */
  account?: string | undefined;
  /** Whether the user was a receptionist in all of their teams at sign-in. */
  isReceptionist?: true;
  /** Set for staff who have signed in at another institution's node. */
  guest?: Guest;
}

/** A guest's institution, and the keys of her rows in this browser's database. All are hex, and none decrypts anything. */
export interface Guest {
  home: string;
  draftOwner: string;
  prefixes: string[];
}

/** The progress of a long task: `done` of `total` units of `what`. */
export interface ProgressStep {
  done: number;
  total: number;
  what: string;
  /** The number of institutions that hold what has been stored so far. */
  holders?: number;
  institutions?: number;
  /** The hex id of the file being uploaded. */
  file?: string;
}

export type ErrorDetails = Readonly<Record<string, string | number | boolean | null>>;

/** An error as the worker sends it to the page. `api` holds the node's text if the node refused. */
export interface SerializedError {
  code: string;
  reason?: ClientErrorReason | 'institution-away';
  facts: ErrorDetails;
  api?: { code: string; message: string; safe: string; action: string };
}

export type ToWorker =
  | StoreAnswer
  | { kind: 'call'; id: number; name: string; input: unknown }
  | { kind: 'abort'; id: number };

export type FromWorker =
  | StoreQuestion
  | { kind: 'done'; id: number; output: unknown }
  | { kind: 'failed'; id: number; error: SerializedError }
  /** A partial result. */
  | { kind: 'part'; id: number; output: unknown }
  | { kind: 'progress'; id: number; step: ProgressStep }
  | { kind: 'session'; session: SessionView };
