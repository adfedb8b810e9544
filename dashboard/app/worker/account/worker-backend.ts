/** The worker's cryptography. It starts in JavaScript, so that signing in needs no further download. */
import { nobleBackend, usePrimitives, type Backend } from '#crypto';

let { group } = nobleBackend;

export const workerBackend: Backend = {
  ...nobleBackend,
  group: {
    generator: group.generator,
    isElement: (bytes) => group.isElement(bytes),
    multiply: (scalar, point) => group.multiply(scalar, point),
    multiplyBase: (scalar) => group.multiplyBase(scalar),
    sum: (terms) => group.sum(terms),
  },
};

/** Switches to the WebAssembly group implementation that nodes use, and says whether it could. */
export async function loadFastGroup(): Promise<boolean> {
  try {
    const { createLibsodiumGroup } = await import('#crypto/wasm');
    group = await createLibsodiumGroup();
    return true;
  } catch {
    // The browser is offline or has WebAssembly turned off. JavaScript gives the same results.
    return false;
  }
}

/** Loads all the WebAssembly, and says whether it could. Argon2id comes first: it is small, and a sign-in needs it. */
export async function loadFastCrypto(): Promise<boolean> {
  const argon2 = await import('#crypto/wasm-argon2').catch(() => undefined);
  usePrimitives({ ...workerBackend, argon2id: argon2?.wasmArgon2id });
  return (await loadFastGroup()) && argon2 !== undefined;
}
