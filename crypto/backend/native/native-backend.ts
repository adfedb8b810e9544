import type { Backend } from '../backend.ts';
import { systemRandom } from '../random.ts';
import { usePrimitives } from '../use-primitives.ts';
import { findNodeArgon2id } from './node-argon2.ts';
import { nodeBodies } from './node-bodies.ts';
import { nodeSha256 } from './node-digest.ts';
import { createLibsodiumGroup } from '../libsodium-group.ts';
import { sodiumSignatures } from './sodium-signatures.ts';
import { sodiumXWing } from './sodium-x-wing.ts';

/**
 * The backend for Node, which gives the same bytes as `nobleBackend` (SCHEME 1). It uses libsodium for the
 * group (WebAssembly) and for signatures and X25519 (native addon), and OpenSSL for bodies, SHA-256 and, if this
 * Node has it, Argon2id. It installs SHA-256, X25519 and Argon2id for the whole process. Throws if a module does
 * not load.
 */
export async function createNativeBackend(): Promise<Backend> {
  const backend: Backend = {
    name: 'native',
    group: await createLibsodiumGroup(),
    signatures: sodiumSignatures,
    bodies: nodeBodies,
    sha256: nodeSha256,
    xWing: sodiumXWing,
    argon2id: await findNodeArgon2id(),
    random: systemRandom,
  };
  usePrimitives(backend);
  return backend;
}
