import { BoundedSet } from '#base';
import { toHex, type Backend } from '#crypto';
import { goodSignatures, type SignatureCheck } from '#crypto/words';

/**
 * Maximum number of cached signatures. It exceeds the number in one log response, so that none is evicted
 * before its head is verified.
 */
const REMEMBERED_MAX = 65_536;

/**
 * Verifies signatures ahead of time with the platform's implementation, because in JavaScript each costs a
 * browser two milliseconds. It does not check what was signed. Callers still verify through `backend`, which
 * remembers the valid signatures.
 */
export class SignaturePreverifier {
  readonly backend: Backend;
  /** False for a backend whose own verification is fast. */
  readonly isEnabled: boolean;
  /** Cache keys of valid signatures, the newest last. */
  readonly #valid = new BoundedSet<string>(REMEMBERED_MAX);

  constructor(backend: Backend) {
    const { signatures } = backend;
    this.isEnabled = backend.name === 'noble';
    this.backend = {
      ...backend,
      signatures: {
        ...signatures,
        verify: (signature, message, publicKey) =>
          (this.isEnabled && this.#valid.has(cacheKey({ signature, message, publicKey }))) ||
          signatures.verify(signature, message, publicKey),
      },
    };
  }

  async expect(checks: readonly SignatureCheck[]): Promise<void> {
    if (!this.isEnabled) return;
    const open = new Map(checks.map((check) => [cacheKey(check), check]));
    for (const name of open.keys()) if (this.#valid.has(name)) open.delete(name);
    for (const one of await goodSignatures([...open.values()])) this.#valid.add(cacheKey(one));
  }
}

const cacheKey = ({ signature, message, publicKey }: SignatureCheck): string =>
  [signature, message, publicKey].map(toHex).join('/');
