import { sha256 } from '@noble/hashes/sha2.js';
import { ml_kem768_x25519 } from '@noble/post-quantum/hybrid.js';
import { usePrimitives, useSha256, type Backend } from '#crypto';
import { useArgon2id } from '../../../crypto/keystore/keystore.ts';
import { useXWing } from '../../../crypto/x-wing.ts';
import { nativeBackend } from './fixtures.ts';

/**
 * Runs `work` as a process that has only this backend would. The native backend installs its SHA-256, X-Wing and
 * Argon2id for the whole process, so passing `nobleBackend` alone does not test what a browser runs.
 */
export async function withPrimitivesOf<T>(backend: Backend, work: () => T | Promise<T>): Promise<T> {
  useSha256(backend.sha256 ?? sha256);
  useXWing(backend.xWing ?? ml_kem768_x25519);
  useArgon2id(backend.argon2id);
  try {
    return await work();
  } finally {
    usePrimitives(nativeBackend);
  }
}
