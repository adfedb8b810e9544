import type { Backend, SignatureKeyPair } from '#crypto';

/**
 * The number of slots in the direct-mapped cache. Votes are needed only until the next height, so collisions
 * are rare.
 */
export const SIGNATURE_CACHE_SIZE = 2048;
const [SIGNATURE_BYTES, MESSAGE_BYTES, KEY_BYTES] = [64, 32, 32];
/** Layout of a slot: a byte that marks it as used, then the signature, message and key. */
const [SIGNATURE_AT, MESSAGE_AT, KEY_AT, PLACE_BYTES] = [1, 65, 97, 129];

/**
 * Wraps a backend so that it skips signatures that it recently verified, or made with the key `own`. Votes
 * recur in their block's certificate, in the next proposal and in the next block. A hit needs the same
 * signature, message and key. Invalid and evicted signatures are verified again.
 */
export function withSignatureCache(backend: Backend, own?: SignatureKeyPair): Backend {
  const places = new Uint8Array(SIGNATURE_CACHE_SIZE * PLACE_BYTES);
  const isAt = (at: number, bytes: Uint8Array): boolean => {
    for (let i = 0; i < bytes.length; i++) if (places[at + i] !== bytes[i]) return false;
    return true;
  };
  const remember = (signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): void => {
    const at = cacheSlot(signature, message, publicKey);
    if (at === undefined) return;
    places[at] = 1;
    places.set(signature, at + SIGNATURE_AT);
    places.set(message, at + MESSAGE_AT);
    places.set(publicKey, at + KEY_AT);
  };
  const { signatures } = backend;
  return {
    ...backend,
    signatures: {
      keyPair: (seed) => signatures.keyPair(seed),
      sign: (message, secretKey) => {
        const signature = signatures.sign(message, secretKey);
        if (secretKey === own?.secretKey) remember(signature, message, own.publicKey);
        return signature;
      },
      verify: (signature, message, publicKey) => {
        const at = cacheSlot(signature, message, publicKey);
        const isKnown =
          at !== undefined &&
          places[at] === 1 &&
          isAt(at + SIGNATURE_AT, signature) &&
          isAt(at + MESSAGE_AT, message) &&
          isAt(at + KEY_AT, publicKey);
        if (isKnown) return true;
        if (!signatures.verify(signature, message, publicKey)) return false;
        remember(signature, message, publicKey);
        return true;
      },
    },
  };
}

/**
 * Picks a slot from the signature's first bytes, which look random. Undefined unless the sizes fit a signed
 * hash.
 */
function cacheSlot(signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): number | undefined {
  const fits =
    signature.length === SIGNATURE_BYTES &&
    message.length === MESSAGE_BYTES &&
    publicKey.length === KEY_BYTES;
  const number = ((signature[1] ?? 0) << 8) | (signature[0] ?? 0);
  return fits ? (number % SIGNATURE_CACHE_SIZE) * PLACE_BYTES : undefined;
}
