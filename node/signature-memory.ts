import type { Backend, SignatureKeyPair } from '#crypto';

/** The newest so many at least, and twice that at most: the votes of a height and the transactions of a large block. */
export const SIGNATURES_REMEMBERED = 1024;
const MESSAGE_BYTES = 32;

/**
 * The same backend, which does not check again what it found good lately, or made itself with the key `own`: votes come back
 * in the certificate of their block, in the next proposal and in its block. Whole signature, message and key must be the same.
 * What was refused is checked anew.
 */
export function rememberingSignatures(backend: Backend, own?: SignatureKeyPair): Backend {
  // Two generations: taking the oldest out of one set walks over the places of all that were taken out before.
  let [newer, older] = [new Set<string>(), new Set<string>()];
  const remember = (name: string | undefined): void => {
    if (name === undefined) return;
    if (newer.size >= SIGNATURES_REMEMBERED) [newer, older] = [new Set(), newer];
    newer.add(name);
  };
  const { signatures } = backend;
  return {
    ...backend,
    signatures: {
      keyPair: (seed) => signatures.keyPair(seed),
      sign: (message, secretKey) => {
        const signature = signatures.sign(message, secretKey);
        if (secretKey === own?.secretKey) remember(nameOf(signature, message, own.publicKey));
        return signature;
      },
      verify: (signature, message, publicKey) => {
        const name = nameOf(signature, message, publicKey);
        if (name !== undefined && (newer.has(name) || older.has(name))) return true;
        if (!signatures.verify(signature, message, publicKey)) return false;
        remember(name);
        return true;
      },
    },
  };
}

const joined = Buffer.alloc(64 + MESSAGE_BYTES + 32);

/** Undefined for other sizes than those of a signed hash. */
function nameOf(signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): string | undefined {
  if (signature.length !== 64 || message.length !== MESSAGE_BYTES || publicKey.length !== 32)
    return undefined;
  joined.set(signature, 0);
  joined.set(message, 64);
  joined.set(publicKey, 64 + MESSAGE_BYTES);
  return joined.toString('latin1');
}
