import { randomBytes } from 'node:crypto';

/** More than a hospital's systems and apps have at a time; the oldest gives way. */
const TOKENS_MAX = 10_000;

/** Random names for what is good for a while. In memory alone: a restart ends them all. */
export class TokenStore<T> {
  readonly #lifetimeMs: number;
  readonly #kept = new Map<string, { readonly value: T; readonly untilMs: number }>();

  constructor(lifetimeMs: number) {
    this.#lifetimeMs = lifetimeMs;
  }

  /** @param endMs ends the token before its lifetime is over */
  issue(value: T, endMs?: number): string {
    const token = randomBytes(32).toString('base64url');
    this.keep(token, value, endMs);
    return token;
  }

  keep(name: string, value: T, endMs = Number.POSITIVE_INFINITY): void {
    const nowMs = Date.now();
    for (const [old, { untilMs }] of this.#kept) {
      if (untilMs > nowMs && this.#kept.size < TOKENS_MAX) break;
      this.#kept.delete(old);
    }
    this.#kept.set(name, { value, untilMs: Math.min(nowMs + this.#lifetimeMs, endMs) });
  }

  find(token: string): T | undefined {
    const kept = this.#kept.get(token);
    return kept !== undefined && kept.untilMs > Date.now() ? kept.value : undefined;
  }

  /** It is good for one use. */
  take(token: string): T | undefined {
    const value = this.find(token);
    this.#kept.delete(token);
    return value;
  }
}
