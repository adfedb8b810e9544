import { createHmac, timingSafeEqual } from 'node:crypto';
import { concatBytes, toHex, type Backend } from '#crypto';
import { monotonicTime, type Clock } from '#node/services';

export const CHALLENGE_BYTES = 32;
export const CHALLENGE_LIFETIME_MS = 60_000;
export const SPENT_CHALLENGES_MAX = 10_000;

const EXPIRY_BYTES = 6;
const NONCE_BYTES = 10;
const MAC_BYTES = CHALLENGE_BYTES - EXPIRY_BYTES - NONCE_BYTES;

export type Redemption = 'redeemed' | 'invalid' | 'full';

/**
 * Sign-in challenges of 32 bytes: `expiry (6 bytes, monotonic ms) | nonce (10) | MAC (16)`. Issuing one is
 * stateless: the MAC, under a per-process key, binds it to the person and the expiry. So strangers cannot
 * fill a table or lock anybody out. Only challenges that were answered with a valid signature are remembered,
 * until they expire, so that each works once.
 */
export class Challenges {
  readonly #backend: Backend;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #key: Uint8Array;
  readonly #spentMax: number;
  readonly #spent = new Map<string, number>();

  constructor(backend: Backend, clock: Pick<Clock, 'now'>, spentMax = SPENT_CHALLENGES_MAX) {
    this.#backend = backend;
    this.#clock = clock;
    this.#spentMax = spentMax;
    this.#key = backend.random(32);
  }

  issue(person: Uint8Array): { challenge: Uint8Array; expiresAtMs: number } {
    const expiresAtMs = this.#clock.now() + CHALLENGE_LIFETIME_MS;
    const expiry = Buffer.alloc(EXPIRY_BYTES);
    expiry.writeUIntBE(monotonicTime(this.#clock) + CHALLENGE_LIFETIME_MS, 0, EXPIRY_BYTES);
    const head = concatBytes(expiry, this.#backend.random(NONCE_BYTES));
    return { challenge: concatBytes(head, this.#mac(person, head)), expiresAtMs };
  }

  /** Whether the challenge was issued to this person by this node, has not expired, and has not been used. */
  isOpen(person: Uint8Array, challenge: Uint8Array): boolean {
    if (challenge.length !== CHALLENGE_BYTES) return false;
    const head = challenge.subarray(0, EXPIRY_BYTES + NONCE_BYTES);
    const mac = challenge.subarray(EXPIRY_BYTES + NONCE_BYTES);
    if (!timingSafeEqual(mac, this.#mac(person, head))) return false;
    return this.#expiryOf(challenge) > monotonicTime(this.#clock) && !this.#spent.has(toHex(challenge));
  }

  /**
   * Marks an open challenge as used. Call it after verifying the signature. Anybody can register, so
   * unapproved accounts may fill only half of the table.
   */
  redeem(person: Uint8Array, challenge: Uint8Array, isApproved = true): Redemption {
    if (!this.isOpen(person, challenge)) return 'invalid';
    const nowMs = monotonicTime(this.#clock);
    for (const [spent, expiresAtMs] of this.#spent) {
      if (expiresAtMs <= nowMs) this.#spent.delete(spent);
    }
    if (this.#spent.size >= this.#spentMax / (isApproved ? 1 : 2)) return 'full';
    this.#spent.set(toHex(challenge), this.#expiryOf(challenge));
    return 'redeemed';
  }

  #expiryOf(challenge: Uint8Array): number {
    return Buffer.from(challenge.subarray(0, EXPIRY_BYTES)).readUIntBE(0, EXPIRY_BYTES);
  }

  #mac(person: Uint8Array, head: Uint8Array): Uint8Array {
    return createHmac('sha256', this.#key).update(person).update(head).digest().subarray(0, MAC_BYTES);
  }
}
