import { openBox, sealBox, type Backend, type NodeKeys } from '#crypto';

/** What a node seals so that it alone can read it again: for its disk, or for others to keep. */
export interface SelfSealer {
  /** @param context what the box must not be moved away from */
  seal(context: Uint8Array, plaintext: Uint8Array): Uint8Array;
  /** @throws CryptoError `open-failed`, also for a box that somebody else made */
  open(context: Uint8Array, box: Uint8Array): Uint8Array;
}

export const createSelfSealer = ({ backend, keys }: { backend: Backend; keys: NodeKeys }): SelfSealer => ({
  seal: (context, plaintext) =>
    sealBox(backend, {
      sender: { id: keys.id, secretKey: keys.validator.secretKey },
      recipientSeal: keys.seal.publicKey,
      context,
      plaintext,
    }),
  open: (context, box) =>
    openBox(backend, {
      senderPublicKey: keys.validator.publicKey,
      senderId: keys.id,
      recipient: keys.seal,
      context,
      box,
    }),
});
