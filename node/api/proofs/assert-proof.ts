import { ClientError } from '../client-error.ts';

/** Fails a proof with what does not hold. */
export function assertProof(holds: boolean, what: string): asserts holds {
  if (!holds) throw new ClientError('proof-invalid', { what });
}

export function expectProofBytes(value: unknown): Uint8Array {
  assertProof(value instanceof Uint8Array, 'bytes');
  return value;
}
