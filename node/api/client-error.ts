import { CodedError } from '#base';
import type { ApiErrorBody } from './schemas/error.ts';
import { CLIENT_ERROR_REASONS, type ClientErrorReason, type SdkReason } from './client-error-reasons.ts';
import { messageOf } from './client-error-sentences.ts';
import { OUTSIDE_SCOPE } from './error-texts.ts';

/** Every `code` of a `ClientError`. docs/ERRORS.md explains each. */
export const CLIENT_ERROR_CODES = [
  /** The node could not be reached, or the connection was lost. */
  'unreachable',
  /** The call timed out, either through the caller's signal or through its own timeout. */
  'timed-out',
  'aborted',
  /** The node returned an error; `api` has its code and message. */
  'refused',
  /** The response does not match the API's schema, or is larger than requested. */
  'answer-malformed',
  /** A certificate, proof, block hash or signature in the response is invalid. Do not trust this node. */
  'proof-invalid',
  /**
   * The network uses newer rules or formats than this program supports. The response itself is not invalid.
   */
  'rules-unknown',
  /** The node shows an older state than this client has already seen. */
  'stale-head',
  'network-restarted',
  /** A quorum certified two blocks at one height, so the client has stopped. See `client.evidence`. */
  'ledger-forked',
  /**
   * The members changed while this client was offline for over 30 days, and the `members` option is missing
   * or does not match `facts.fingerprint`.
   */
  'members-unconfirmed',
  /** The call needs the person's keys, but the client was created without them. */
  'no-keys',
  /** This client has no key for the requested category, period or record. */
  'no-access',
  /** A record, grant, person or keyring entry does not exist (proven absent). */
  'not-found',
  /** A block or box cannot be decrypted, or does not match its anchor. */
  'record-invalid',
  /**
   * Fewer valid conversions than the grant's threshold; `facts.liars` counts the provably invalid answers.
   */
  'not-enough-conversions',
  /** The input is invalid or exceeds a limit. Nothing was sent. */
  'input-invalid',
  /** The call lost several races against another writer. Nothing was lost; try again. */
  'contended',
  /** The file differs from the one that was read before: it has changed, or another file was chosen. */
  'file-changed',
] as const;
/** The `code` of a `ClientError`. */
export type ClientErrorCode = (typeof CLIENT_ERROR_CODES)[number];

export type ClientFacts = Readonly<Record<string, string | number | boolean | null>>;

/**
 * The error of a failed call. `code` says what went wrong and `facts` adds details. It never contains plaintext, keys,
 * keywords or names.
 */
export class ClientError extends CodedError<ClientErrorCode, ClientFacts> {
  override readonly name = 'ClientError';
  /**
   * The specific cause: the ledger's or the node's own code if one of them refused, and otherwise the SDK's. A later
   * release of the node may give one that this type lacks. Branch on this field, not on the message.
   */
  readonly reason: ClientErrorReason | undefined;
  /** The node's error body, when `code` is `refused`. */
  readonly api: ApiErrorBody | undefined;

  constructor(
    code: ClientErrorCode,
    facts: ClientFacts = {},
    options: { cause?: unknown; api?: ApiErrorBody; reason?: ClientErrorReason } = {},
  ) {
    const { api, cause, reason = api && reasonOf(api) } = options;
    super(code, { message: messageOf(code, { what: facts['what'], api, reason }), facts, cause });
    this.reason = reason;
    this.api = api;
  }
}

/** Applications log reasons, so a node's answer becomes one only if it has the form of a code. */
function reasonOf({ code, facts }: ApiErrorBody): ClientErrorReason | undefined {
  const reason = String(code === 'refused-by-ledger' ? (facts?.['refusal'] ?? code) : code);
  return /^[a-z\d-]{1,64}$/.test(reason) ? (reason as ClientErrorReason) : undefined;
}

/** Creates the error for a reason, with that reason's code. */
export function errorFor(
  reason: SdkReason,
  facts: ClientFacts = {},
  options: { cause?: unknown } = {},
): ClientError {
  const [code, what = reason]: readonly [ClientErrorCode, string?] = CLIENT_ERROR_REASONS[reason];
  return new ClientError(code, { what, ...facts }, { ...options, reason });
}

/** Whether a node refused to show a part of the ledger that is about other people. */
export const isOutsideScope = (error: unknown): boolean =>
  error instanceof ClientError &&
  error.api?.code === 'forbidden' &&
  error.api.facts?.['reason'] === OUTSIDE_SCOPE;

/** Whether the SDK itself found this reason. A node cannot make it true by answering with the same word. */
export const hasReason = (error: unknown, reason: SdkReason): boolean =>
  error instanceof ClientError && error.api === undefined && error.reason === reason;

/**
 * Wraps a failed verification. A newer format gives `rules-unknown`, and anything else `proof-invalid`. A
 * `ClientError` is returned unchanged.
 */
export function toProofError(what: string, cause: unknown): ClientError {
  if (cause instanceof ClientError) return cause;
  const facts = cause instanceof Error && 'facts' in cause ? (cause.facts as ClientFacts) : {};
  const code = facts['field'] === 'version' ? 'rules-unknown' : 'proof-invalid';
  return new ClientError(code, { what }, { cause });
}

/** The ledger's reason for refusing a transaction (see docs/ERRORS.md), or undefined for any other error. */
export function ledgerRefusalOf(error: unknown): string | undefined {
  if (!(error instanceof ClientError) || error.api?.code !== 'refused-by-ledger') return undefined;
  const code = error.api.facts?.['refusal'];
  return typeof code === 'string' ? code : undefined;
}

/** Whether the error is a transaction that the ledger refused with one of these codes. */
export function isLedgerRefusal(error: unknown, ...codes: string[]): boolean {
  const code = ledgerRefusalOf(error);
  return code !== undefined && codes.includes(code);
}
