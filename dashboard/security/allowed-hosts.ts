import type { IncomingHttpHeaders } from 'node:http';
import { isIPv6 } from 'node:net';

/**
 * The host names that the node answers to, and the origins that may make changes through it. Another site can
 * point its own name at 127.0.0.1 (DNS rebinding). Its requests then carry that name in the Host header, and
 * are rejected here before anything else is examined.
 */
export class AllowedHosts {
  readonly #origins = new Map<string, string>();

  /**
   * @param init.host the listening address. It is safe to allow as a host name, because no foreign page can
   * be served from that address.
   */
  constructor(init: {
    name: string;
    host?: string | undefined;
    port: number;
    publicOrigin?: string | undefined;
  }) {
    const { host: own = '127.0.0.1' } = init;
    const names = ['127.0.0.1', 'localhost', `${init.name}.localhost`, isIPv6(own) ? `[${own}]` : own];
    for (const host of names) {
      this.#origins.set(`${host}:${init.port}`, `http://${host}:${init.port}`);
      // A browser leaves the default port out.
      if (init.port === 80) this.#origins.set(host, `http://${host}`);
    }
    if (init.publicOrigin !== undefined) {
      const { host, port } = new URL(init.publicOrigin);
      this.#origins.set(host, init.publicOrigin);
      // Some proxies and programs spell the default port out.
      if (port === '') this.#origins.set(`${host}:443`, init.publicOrigin);
    }
  }

  /** The origin for a Host header, or undefined if that host name is not allowed. */
  originOf(host: string | undefined): string | undefined {
    return host === undefined ? undefined : this.#origins.get(host.toLowerCase());
  }
}

/**
 * Who sent a request: one of the node's own pages, whose session is a cookie that no script can read; an application in a
 * browser, on an origin in `api.allowedOrigins`; or a program outside a browser. The last two use bearer tokens.
 */
export type ClientKind = 'page' | 'application' | 'program';

/** Methods that may change something. */
export function isUnsafeMethod(method: string): boolean {
  return method !== 'GET' && method !== 'HEAD';
}

/** Whether a request has headers that only browsers send. */
export function isFromBrowser(headers: IncomingHttpHeaders): boolean {
  return headers.origin !== undefined || headers['sec-fetch-site'] !== undefined;
}

/**
 * Whether a browser sent this request on behalf of a foreign page. Unsafe methods must come from a page of
 * the same origin, and so must API reads, as far as the browser reports it. A page itself may be opened from
 * anywhere, such as a link or a bookmark. Other clients send neither header, and are allowed.
 */
export function isCrossOriginRequest(init: {
  headers: IncomingHttpHeaders;
  method: string;
  isPage: boolean;
  origin: string;
}): boolean {
  const { headers } = init;
  const site = headers['sec-fetch-site'];
  if (isUnsafeMethod(init.method)) {
    if (headers.origin !== undefined && headers.origin !== init.origin) return true;
    return site !== undefined && site !== 'same-origin';
  }
  if (init.isPage) return false;
  if (headers.origin !== undefined && headers.origin !== init.origin) return true;
  return site !== undefined && site !== 'same-origin' && site !== 'none';
}
