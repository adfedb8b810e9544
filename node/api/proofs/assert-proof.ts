import { ClientError } from '../client-error.ts';

/** Throws `proof-invalid` unless the condition holds. `what` names the failed check. */
export function assertProof(holds: boolean, what: string): asserts holds {
  if (!holds) throw new ClientError('proof-invalid', { what });
}

export function expectProofBytes(value: unknown): Uint8Array {
  assertProof(value instanceof Uint8Array, 'bytes');
  return value;
}
