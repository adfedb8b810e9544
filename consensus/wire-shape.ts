/**
 * Shape checks for decoded values, which are `unknown` until they pass one. Everything that a peer sends has a limit,
 * and a value outside it throws `ConsensusError('malformed')`.
 */
import { CodedError } from '#base';

/** The stable codes of `ConsensusError`. */
export const CONSENSUS_ERROR_CODES = [
  'malformed',
  'too-large',
  'version-unknown',
  'state-diverged',
  'journal-foreign',
  'branch-abandoned',
  'stopped',
] as const;

export type ConsensusErrorCode = (typeof CONSENSUS_ERROR_CODES)[number];

/** The error of `consensus/`. It has a stable code and the name of the field or step, but never the field's content. */
export class ConsensusError extends CodedError<ConsensusErrorCode> {
  constructor(code: ConsensusErrorCode, what: string, cause?: unknown) {
    super(code, { message: `${code}: ${what}`, cause });
    this.name = 'ConsensusError';
  }
}

/** An array of `lengthMin..lengthMax` elements, or `malformed`. */
export function asArray(value: unknown, lengthMin: number, lengthMax: number, what: string): unknown[] {
  if (!Array.isArray(value) || value.length < lengthMin || value.length > lengthMax) {
    throw new ConsensusError('malformed', what);
  }
  return value as unknown[];
}

/** A byte string of `lengthMin..lengthMax` bytes, or `malformed`. */
export function asBytes(value: unknown, lengthMin: number, lengthMax: number, what: string): Uint8Array {
  if (!(value instanceof Uint8Array) || value.length < lengthMin || value.length > lengthMax) {
    throw new ConsensusError('malformed', what);
  }
  return value;
}

/** 32 bytes, or `malformed`. */
export function asHash(value: unknown, what: string): Uint8Array {
  return asBytes(value, 32, 32, what);
}

/** A safe integer in `min..max`, or `malformed`. */
export function asInteger(value: unknown, min: number, max: number, what: string): number {
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < min || value > max) {
    throw new ConsensusError('malformed', what);
  }
  return value;
}
