import { CodedError } from '#base';

/**
 * Reasons why a node refuses to convert a record or release a key share. Only the code is sent to the caller.
 */
export const PROXY_REFUSAL_CODES = [
  'malformed',
  'stale-view',
  'ledger-forked',
  'not-a-proxy',
  'access-unknown',
  'access-too-old',
  'grant-unknown',
  'grant-revoked',
  'grant-expired',
  'delegate-not-active',
  'record-unknown',
  'record-withheld',
  'other-patient',
  'header-mismatch',
  'header-unproven',
  'slot-unknown',
  'rekey-unknown',
  'no-share',
  'share-invalid',
  'emergency-unknown',
  'not-countersigned',
  'emergency-over',
  'sharing-off',
  'not-recoverable',
  'not-unlockable',
] as const;
export type ProxyRefusalCode = (typeof PROXY_REFUSAL_CODES)[number];

/** A proxy's refusal, with the reason as a code. The proxy fails closed. */
export class ProxyRefusal extends CodedError<ProxyRefusalCode> {
  override readonly name = 'ProxyRefusal';
  constructor(code: ProxyRefusalCode, options?: ErrorOptions) {
    super(code, { cause: options?.cause });
  }
}
