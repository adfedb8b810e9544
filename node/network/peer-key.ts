/** A node's libp2p identity. It is apart from the host, so that commands can derive it without loading libp2p. */
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys';
import type { PrivateKey } from '@libp2p/interface';
import { peerIdFromPrivateKey } from '@libp2p/peer-id';

/** Derives the peer id, as text, from a 32-byte `peerSeed`. */
export async function peerIdFromSeed(peerSeed: Uint8Array): Promise<string> {
  return peerIdFromPrivateKey(await privateKeyFromSeed(peerSeed)).toString();
}

/** The libp2p Ed25519 key of a 32-byte seed. */
export async function privateKeyFromSeed(peerSeed: Uint8Array): Promise<PrivateKey> {
  return generateKeyPairFromSeed('Ed25519', peerSeed);
}
