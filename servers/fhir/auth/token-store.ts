import { randomBytes } from 'node:crypto';

/**
 * Maximum stored tokens, well above what a hospital's systems and apps need. Beyond it, the oldest token is
 * evicted.
 */
const TOKENS_MAX = 10_000;

/** Issues random, expiring tokens. They are kept only in memory, so a restart invalidates them all. */
export class TokenStore<T> {
  readonly #lifetimeMs: number;
  readonly #kept = new Map<string, { readonly value: T; readonly untilMs: number }>();
  readonly #sizeMax: number;

  constructor(lifetimeMs: number, sizeMax = TOKENS_MAX) {
    this.#sizeMax = sizeMax;
    this.#lifetimeMs = lifetimeMs;
  }

  /** @param endMs an expiry time that applies if it is earlier than the end of the default lifetime */
  issue(value: T, endMs?: number): string {
    const token = randomBytes(32).toString('base64url');
    this.keep(token, value, endMs);
    return token;
  }

  keep(name: string, value: T, endMs = Number.POSITIVE_INFINITY): void {
    const nowMs = Date.now();
    // Entries can expire out of order, and a valid one must not be evicted before an expired one.
    if (this.#kept.size >= this.#sizeMax)
      for (const [old, { untilMs }] of this.#kept) if (untilMs <= nowMs) this.#kept.delete(old);
    for (const [old, { untilMs }] of this.#kept) {
      if (untilMs > nowMs && this.#kept.size < this.#sizeMax) break;
      this.#kept.delete(old);
    }
    this.#kept.set(name, { value, untilMs: Math.min(nowMs + this.#lifetimeMs, endMs) });
  }

  find(token: string): T | undefined {
    const kept = this.#kept.get(token);
    return kept !== undefined && kept.untilMs > Date.now() ? kept.value : undefined;
  }

  expiryMs(token: string): number | undefined {
    return this.#kept.get(token)?.untilMs;
  }

  values(): T[] {
    return [...this.#kept.values()].filter(({ untilMs }) => untilMs > Date.now()).map(({ value }) => value);
  }

  /** Returns a token's value and invalidates the token. */
  take(token: string): T | undefined {
    const value = this.find(token);
    this.#kept.delete(token);
    return value;
  }
}
