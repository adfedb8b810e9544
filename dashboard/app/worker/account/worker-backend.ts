/** The worker's cryptography. It starts in JavaScript, so that signing in needs no further download. */
import { nobleBackend, type Backend } from '#crypto';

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

/**
 * Switches to the WebAssembly group implementation that nodes use. The download is worthwhile when opening or
 * importing many records.
 */
export async function loadFastGroup(): Promise<void> {
  try {
    const { createLibsodiumGroup } = await import('#crypto/wasm');
    group = await createLibsodiumGroup();
  } catch {
    // The browser is offline or has WebAssembly turned off. JavaScript gives the same results.
  }
}
