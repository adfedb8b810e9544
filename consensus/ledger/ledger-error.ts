import { CodedError } from '#base';

/** Details of an error: ids and hashes in hex, numbers and field names. Never plaintext, keys or people's names. */
export type Facts = Readonly<Record<string, string | number | boolean | null>>;

/** Every code with which the ledger refuses a transaction. docs/ERRORS.md explains each of them. */
export const REFUSAL_CODES = [
  'malformed',
  'other-chain',
  'expired',
  'expiry-too-far',
  'sender-unknown',
  'already-registered',
  'nonce-used',
  'nonce-ahead',
  'signature-invalid',
  'sender-not-keys',
  'keys-invalid',
  'sender-not-active',
  'role-not-allowed',
  'institution-unknown',
  'person-unknown',
  'other-institution',
  'own-case',
  'wrong-status',
  'already-decided-by-sender',
  'device-unknown',
  'other-patient',
  'not-a-patient',
  'not-a-doctor',
  'person-not-active',
  'not-permitted',
  'assignment-exists',
  'assignment-unknown',
  'too-many-custodians',
  'recipient-not-allowed',
  'not-a-reader',
  'duplicate',
  'receipt-invalid',
  'receipts-too-few',
  'record-exists',
  'record-unknown',
  'previous-amended',
  'sequence-wrong',
  'tag-taken',
  'provisional-wrong',
  'too-many-writers',
  'request-open',
  'request-unknown',
  'delegate-not-allowed',
  'grant-exists',
  'grant-unknown',
  'grant-revoked',
  'grant-expired',
  'too-many-grants',
  'threshold-wrong',
  'commitments-wrong',
  'shares-wrong',
  'expiry-wrong',
  'rekey-unknown',
  'record-erased',
  'readers-changed',
  'capsule-invalid',
  'box-unknown',
  'too-many-boxes',
  'too-many-generations',
  'team-unknown',
  'team-too-small',
  'team-full',
  'team-barred',
  'team-key-outdated',
  'not-in-team',
  'not-a-lead',
  'has-recovery-deposit',
  'not-in-care',
  'scope-too-wide',
  'too-many-teams',
  'home-team-needed',
  'card-blocked',
  'card-on-hold',
  'consent-invalid',
  'consent-needed',
  'record-closed',
  'kit-serial-wrong',
  'kit-superseded',
  'identifier-taken',
  'identifier-not-allowed',
  'identity-key-exists',
  'identity-key-invalid',
  'keys-used',
  'too-many-key-changes',
  'recovery-open',
  'recovery-unknown',
  'recovery-disputed',
  'window-open',
  'erasure-not-requested',
  'too-many-erasure-requests',
  'too-many-covers',
  'cover-unknown',
  'guardian-not-allowed',
  'guardianship-exists',
  'guardianship-unknown',
  'too-many-guardians',
  'sharing-exists',
  'sharing-off',
  'emergency-open',
  'emergency-unknown',
  'emergency-expired',
  'too-many-reviews',
  'move-unknown',
  'evidence-invalid',
  'evidence-known',
  'institution-not-member',
  'institution-known',
  'admission-invalid',
  'height-wrong',
  'proposal-open',
  'proposal-unknown',
  'proposal-over',
  'votes-missing',
  'change-scheduled',
  'too-few-members',
  'too-many-members',
  'reshare-not-due',
  'reshare-unknown',
  'not-a-holder',
  'shares-waiting',
  'no-network-key',
  'holders-too-few',
  'rules-not-in-force',
  'rules-settled',
  'restart-outdated',
  'rules-not-ready',
  'rules-unknown',
] as const;
export type RefusalCode = (typeof REFUSAL_CODES)[number];

/**
 * Why a transaction was refused. With `nonce-ahead` it may apply later; with any other code, only if the state changes.
 */
export interface Refusal {
  readonly ok: false;
  readonly code: RefusalCode;
  readonly facts: Facts;
}

/** The codes of `LedgerError`. */
export const LEDGER_ERROR_CODES = [
  'transaction-malformed',
  'genesis-malformed',
  'state-malformed',
  'proof-invalid',
  'head-invalid',
  'inclusion-invalid',
] as const;
export type LedgerErrorCode = (typeof LEDGER_ERROR_CODES)[number];

/** The error that `consensus/ledger/` throws for malformed or invalid bytes. */
export class LedgerError extends CodedError<LedgerErrorCode, Facts> {
  override readonly name = 'LedgerError';

  constructor(code: LedgerErrorCode, facts: Facts = {}, cause?: unknown) {
    super(code, {
      message: `${code}${facts['field'] === undefined ? '' : `: ${String(facts['field'])}`}`,
      facts,
      cause,
    });
  }
}
