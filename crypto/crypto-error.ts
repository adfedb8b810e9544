/**
 * The stable error codes of this package. Messages contain only sizes and field names, never a key,
 * plaintext, keyword or person's name. The table in crypto/SCHEME.md says what to do about each.
 */
export const CRYPTO_ERROR_CODES = [
  'encoding',
  'input-invalid',
  'too-large',
  'point-invalid',
  'scalar-invalid',
  'key-invalid',
  'share-invalid',
  'conversion-invalid',
  'evaluation-invalid',
  'open-failed',
  'recovery-code-invalid',
] as const;

export type CryptoErrorCode = (typeof CRYPTO_ERROR_CODES)[number];

/**
 * The error of a failed cryptographic operation. `open-failed` deliberately does not reveal why decryption
 * failed.
 */
export class CryptoError extends Error {
  override readonly name = 'CryptoError';
  readonly code: CryptoErrorCode;

  constructor(code: CryptoErrorCode, message: string = code, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
