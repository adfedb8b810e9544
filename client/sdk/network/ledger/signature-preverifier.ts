import { BoundedSet } from '#base';
import { toHex, type Backend } from '#crypto';
import { goodSignatures, type SignatureCheck } from '#crypto/words';

/**
 * Maximum number of cached signatures. It exceeds the number in one log response, so that none is evicted
 * before its head is verified.
 */
const REMEMBERED_MAX = 65_536;
/** A verified message is remembered only if it is a digest, since a longer one may be plaintext. */
const DIGEST_BYTES = 32;

/**
 * Verifies signatures ahead of time with the platform's implementation, because in JavaScript each costs a
 * browser two milliseconds. It does not check what was signed. Callers still verify through `backend`, which
 * remembers the valid signatures.
 */
export class SignaturePreverifier {
  readonly backend: Backend;
  /** False for a backend whose own verification is fast. */
  readonly isEnabled: boolean;
  /** Cache keys of valid signatures, the newest last. A receipt, for one, checks the proxies' answers again. */
  readonly #valid = new BoundedSet<string>(REMEMBERED_MAX);

  constructor(backend: Backend) {
    const { signatures } = backend;
    this.isEnabled = backend.name === 'noble';
    this.backend = {
      ...backend,
      signatures: {
        ...signatures,
        verify: (signature, message, publicKey) => {
          if (!this.isEnabled) return signatures.verify(signature, message, publicKey);
          const name = cacheKey({ signature, message, publicKey });
          if (this.#valid.has(name)) return true;
          const isValid = signatures.verify(signature, message, publicKey);
          if (isValid && message.length === DIGEST_BYTES) this.#valid.add(name);
          return isValid;
        },
      },
    };
  }

  async expect(checks: readonly SignatureCheck[]): Promise<void> {
    if (!this.isEnabled) return;
    const open = new Map(checks.map((check) => [cacheKey(check), check]));
    for (const name of open.keys()) if (this.#valid.has(name)) open.delete(name);
    const good = new Set(await goodSignatures([...open.values()]));
    for (const [name, check] of open) if (good.has(check)) this.#valid.add(name);
  }
}

const cacheKey = ({ signature, message, publicKey }: SignatureCheck): string =>
  [signature, message, publicKey].map(toHex).join('/');
