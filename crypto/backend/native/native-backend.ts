import { useSha256 } from '../../digest.ts';
import type { Backend } from '../backend.ts';
import { systemRandom } from '../random.ts';
import { nodeBodies } from './node-bodies.ts';
import { nodeSha256 } from './node-digest.ts';
import { createLibsodiumGroup } from '../libsodium-group.ts';
import { sodiumSignatures } from './sodium-signatures.ts';

/**
 * The backend for Node, which gives the same bytes as `nobleBackend` (SCHEME 1). It uses libsodium for the
 * group (WebAssembly) and for signatures (native addon), and OpenSSL for bodies. It also installs OpenSSL's
 * SHA-256 for the whole process. Throws if a module does not load.
 */
export async function createNativeBackend(): Promise<Backend> {
  const group = await createLibsodiumGroup();
  useSha256(nodeSha256);
  return {
    name: 'native',
    group,
    signatures: sodiumSignatures,
    bodies: nodeBodies,
    sha256: nodeSha256,
    random: systemRandom,
  };
}
