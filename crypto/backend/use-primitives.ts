import { useSha256 } from '../digest.ts';
import { useArgon2id } from '../keystore/keystore.ts';
import { useXWing } from '../x-wing.ts';
import type { Backend } from './backend.ts';

/**
 * Installs a backend's faster SHA-256, X-Wing and Argon2id for the whole process, because many of their callers
 * have no backend. They give the same bytes (SCHEME 1). A primitive that the backend lacks stays as it is.
 *
 * @throws Error if its SHA-256 is faulty
 */
export function usePrimitives(backend: Backend): void {
  const { sha256, xWing, argon2id } = backend;
  if (sha256) useSha256(sha256);
  if (xWing) useXWing(xWing);
  if (argon2id) useArgon2id(argon2id);
}
