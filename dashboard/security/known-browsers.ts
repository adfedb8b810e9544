import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Clock } from '#node/services';
import { readCookie } from './sessions.ts';

const COOKIE = '__Host-phr-browser';
const LIFETIME_SECONDS = 90 * 86_400;
const TAG_CHARS = 32;
const VALUE = /^([0-9a-f]{32})\.(\d{1,15})\.([0-9a-f]{32})$/;

/**
 * Recognizes browsers in which an approved account has signed in, by a signed cookie (OWASP's "device cookie"). The cookie
 * grants no access and does not reveal the account: it only selects the rate limit that a sign-in counts against.
 */
export class KnownBrowsers {
  readonly #key: Uint8Array;
  readonly #clock: Pick<Clock, 'now'>;

  /** @param key 32 secret bytes that survive a restart */
  constructor(key: Uint8Array, clock: Pick<Clock, 'now'>) {
    this.#key = key;
    this.#clock = clock;
  }

  /**
   * A pseudonym shared by all browsers of an account, so that collecting many cookies does not raise the rate
   * limit.
   */
  tagOf(account: Uint8Array): string {
    return this.#mac('account', account);
  }

  /** The `Set-Cookie` header for a browser in which this account is signed in. */
  cookieFor(account: Uint8Array): string {
    const value = `${this.tagOf(account)}.${this.#clock.now() + LIFETIME_SECONDS * 1000}`;
    const attributes = `Path=/; Max-Age=${LIFETIME_SECONDS}; Secure; HttpOnly; SameSite=Strict`;
    return `${COOKIE}=${value}.${this.#mac('cookie', value)}; ${attributes}`;
  }

  /** The tag in a request's cookie, if this node issued the cookie and it has not expired. */
  tagIn(header: string | undefined, init: { isPlain: boolean }): string | undefined {
    const [, tag, expiresAtMs, mac] = VALUE.exec(readCookie(header, COOKIE, init) ?? '') ?? [];
    if (mac === undefined || Number(expiresAtMs) <= this.#clock.now()) return undefined;
    const expected = this.#mac('cookie', `${tag}.${expiresAtMs}`);
    return timingSafeEqual(Buffer.from(mac), Buffer.from(expected)) ? tag : undefined;
  }

  #mac(purpose: 'account' | 'cookie', value: Uint8Array | string): string {
    return createHmac('sha256', this.#key).update(purpose).update(value).digest('hex').slice(0, TAG_CHARS);
  }
}
