import { CodedError } from '#base';

/** The gateway's error codes. docs/ERRORS.md describes each. */
export const GATEWAY_ERROR_CODES = [
  /** The message's secret or authentication code is wrong. */
  'forged',
  /** No enrolment of this gateway has this name, or it was withdrawn. */
  'source-unknown',
  /** The message names a patient other than the one whose lane the source writes to. */
  'other-patient',
  /** The source has exceeded its rate limit. The fact `retryMs` says when to retry. */
  'too-fast',
  /** The queue is more than half full, and this source has used up its share of the space. */
  'share-full',
  /** The message has too many bytes or too many readings. */
  'message-too-large',
  /** The message is not a valid list of readings. */
  'message-malformed',
  /** The gateway has no unit or bounds for the reading's code. */
  'code-unknown',
  /** The unit of a reading is not that of its code. */
  'unit-mismatch',
  /**
   * The counter was already used, so these readings are already stored. The fact `next` is the counter to
   * continue with.
   */
  'replayed',
  /** The counters within a message do not increase. */
  'out-of-order',
  /** The gateway has reached its limit of sources or enrolments. */
  'sources-full',
  /** The queue on disk is full. The device should keep its readings and retry later. */
  'queue-full',
  /** The queue cannot be written; nothing was accepted. */
  'queue-failed',
  /** Another process uses this directory. */
  'already-running',
  /** The enrolment does not exist in the directory, or already exists. */
  'not-enrolled',
  'already-enrolled',
  /** The enrolment code is for a different network than the node's. */
  'other-network',
  /** Data on disk cannot be decrypted, because the key is wrong or the file is damaged. */
  'disk-damaged',
  /** Readings or the gateway's session would cross a network in the clear. */
  'transport-insecure',
  /** An app sends hourly or daily averages instead of readings. */
  'readings-averaged',
  /** The node does not name this account as its gateway, or the account is not approved staff outside every team. */
  'account-unfit',
  /** An app's times disagree with the gateway's clock, and the ledger cannot say which is right. */
  'clock-unsettled',
] as const;
export type GatewayErrorCode = (typeof GATEWAY_ERROR_CODES)[number];

/** The gateway's error class. Facts hold counters, limits and ids, never measured values. */
export class GatewayError extends CodedError<GatewayErrorCode, Readonly<Record<string, string | number>>> {
  override readonly name = 'GatewayError';
  constructor(code: GatewayErrorCode, facts: Record<string, string | number> = {}, options?: ErrorOptions) {
    super(code, { facts, cause: options?.cause });
  }
}
