import { MINUTE_MS } from '#base';
import {
  CryptoError,
  fromBase64Url,
  openAccountBox,
  sealAccountBox,
  toBase64Url,
  utf8,
  type AccountSecrets,
  type Backend,
} from '#crypto';
import type { PendingSignIn } from '#node/api/openid.ts';
import { monotonicTime, type Clock } from '#node/services';
import { SESSION_ABSOLUTE_MS } from '../security/sessions.ts';

export const OPENID_COOKIE = '__Host-phr-openid';
const ATTRIBUTES = 'Path=/; Secure; HttpOnly; SameSite=Strict';
export const CLEARED_OPENID_COOKIE = `${OPENID_COOKIE}=; Max-Age=0; ${ATTRIBUTES}`;

const LIFETIME_MS = { pending: 10 * MINUTE_MS, 'signed-in': SESSION_ABSOLUTE_MS };
const CONTENT_BYTES_MAX = 2048;

type Content =
  | { kind: 'pending'; pending: PendingSignIn }
  | { kind: 'signed-in'; login: string; name: string };

type Issued = Content & { atMs: number; monotonicMs: number };

/**
 * Stores a browser's pending or completed provider sign-in in an encrypted cookie. Anybody can start a
 * sign-in, so the node keeps no table of them. Like sessions, the cookies become invalid when the node
 * restarts.
 */
export class OpenIdCookies {
  readonly #secrets: AccountSecrets;
  readonly #clock: Pick<Clock, 'now'>;

  constructor(backend: Backend, clock: Pick<Clock, 'now'>) {
    this.#secrets = { lookup: backend.random(32), key: backend.random(32) };
    this.#clock = clock;
  }

  /** Returns a `Set-Cookie` header. */
  issue(content: Content): string {
    const bytes = utf8(
      JSON.stringify({ ...content, atMs: this.#clock.now(), monotonicMs: monotonicTime(this.#clock) }),
    );
    const value = toBase64Url(sealAccountBox(this.#secrets, bytes, CONTENT_BYTES_MAX));
    return `${OPENID_COOKIE}=${value}; ${ATTRIBUTES}`;
  }

  /** Undefined for a cookie that is missing, altered or expired. */
  read(value: string | undefined): Issued | undefined {
    if (value === undefined) return undefined;
    try {
      const bytes = openAccountBox(this.#secrets, fromBase64Url(value), CONTENT_BYTES_MAX);
      const content = JSON.parse(new TextDecoder().decode(bytes)) as Issued;
      const ageMs = Math.max(
        this.#clock.now() - content.atMs,
        monotonicTime(this.#clock) - content.monotonicMs,
      );
      return ageMs < LIFETIME_MS[content.kind] ? content : undefined;
    } catch (error) {
      if (error instanceof CryptoError) return undefined;
      throw error;
    }
  }
}
