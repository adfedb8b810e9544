import { CryptoError, openBox, sealBox, type Backend, type NodeKeys } from '#crypto';

/** Seals data that only this node can open, for its own disk or for other members to store. */
export interface SelfSealer {
  /** @param context binds the box to its location, so that it cannot be swapped with another */
  seal(context: Uint8Array, plaintext: Uint8Array): Uint8Array;
  /**
   * @param keys `current` if the box is to prove who sent it, because a replaced key may have been stolen
   * @throws CryptoError `open-failed`, including for a box that somebody else sealed
   */
  open(context: Uint8Array, box: Uint8Array, keys?: 'any' | 'current'): Uint8Array;
}

export const createSelfSealer = ({
  backend,
  keys,
  formerKeys = [],
}: {
  backend: Backend;
  keys: NodeKeys;
  formerKeys?: readonly NodeKeys[];
}): SelfSealer => ({
  seal: (context, plaintext) =>
    sealBox(backend, {
      sender: { id: keys.id, secretKey: keys.validator.secretKey },
      recipientSeal: keys.seal.publicKey,
      context,
      plaintext,
    }),
  open: (context, box, accepted = 'any') => {
    const openWith = ({ id, validator, seal }: NodeKeys): Uint8Array =>
      openBox(backend, { senderPublicKey: validator.publicKey, senderId: id, recipient: seal, context, box });
    for (const former of accepted === 'any' ? formerKeys : []) {
      try {
        return openWith(former);
      } catch (error) {
        if (!(error instanceof CryptoError)) throw error;
      }
    }
    return openWith(keys);
  },
});
