/** An HTTP client for one FHIR server. It contacts only the origins that the operator has named. */
import { setTimeout as delay } from 'node:timers/promises';
import { DAY_MS } from '#base';
import { at, isObject, objectsOf, textOf, type JsonObject } from '#client/clinical';

const ATTEMPTS_MAX = 8;
const REDIRECTS_MAX = 5;
const JSON_BYTES_MAX = 32 * 1024 * 1024;
const WAIT_MS_MIN = 1_000;
const BACKOFF_MS_MAX = 60_000;
const RETRY_AFTER_MS_MAX = DAY_MS;
const BUSY_STATUSES = new Set([408, 429, 502, 503, 504]);
const REDIRECT_STATUSES = new Set([301, 302, 303, 307, 308]);

/** Stops a pull. Everything stored so far stays, and the same command resumes. */
export class PullError extends Error {
  override readonly name = 'PullError';
}

/** Returns a bearer token. `isRejected` says that the server has refused the previous one. */
export type TokenSource = (server: RemoteServer, isRejected: boolean) => Promise<string>;

export interface RemoteServerInit {
  /** The FHIR base URL, without a trailing slash. */
  readonly base: string;
  readonly token?: TokenSource | undefined;
  /** Further origins that may be contacted, and may receive the token. */
  readonly origins?: readonly string[];
  readonly signal: AbortSignal;
  readonly sleep?: (ms: number) => Promise<void>;
}

interface RemoteRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Called for each attempt, because a client assertion can be used only once. */
  readonly body?: () => string | Promise<string>;
  readonly isAnonymous?: boolean;
  readonly attemptsMax?: number;
}

export class RemoteServer {
  readonly base: string;
  readonly #init: RemoteServerInit;
  #hasAnswered = false;

  constructor(init: RemoteServerInit) {
    this.base = init.base;
    this.#init = init;
  }

  /** Retries while the server is busy or down. @param address absolute, or relative to the base */
  async request(address: string, request: RemoteRequest = {}): Promise<Response> {
    const url = this.resolve(address);
    const { isAnonymous = false, attemptsMax = ATTEMPTS_MAX } = request;
    let isRejected = false;
    for (let attempt = 1; ; attempt += 1) {
      const token: string | undefined = isAnonymous ? undefined : await this.#init.token?.(this, isRejected);
      const response: Response | undefined = await this.#follow(url, request, token).catch(
        (cause: unknown) => {
          if (!(cause instanceof TypeError)) throw cause;
          // Do not retry a server that has never responded, since its address is probably mistyped.
          if (this.#hasAnswered && attempt < attemptsMax) return undefined;
          const reason =
            cause.cause instanceof Error && 'code' in cause.cause ? ` (${String(cause.cause.code)})` : '';
          throw new PullError(`${url.origin} cannot be reached${reason}`);
        },
      );
      this.#hasAnswered = true;
      isRejected = !isRejected && token !== undefined && response?.status === 401;
      if (response && (attempt >= attemptsMax || !(isRejected || BUSY_STATUSES.has(response.status))))
        return response;
      await response?.body?.cancel();
      if (!isRejected) await this.wait(attempt, response);
    }
  }

  /** Waits for `delayMs`. */
  async wait(attempt: number, response?: Response): Promise<void> {
    const { signal, sleep = (ms) => delay(ms, undefined, { signal }) } = this.#init;
    signal.throwIfAborted();
    await sleep(delayMs(attempt, response));
  }

  /** @throws PullError unless the address may be contacted */
  resolve(address: string, from = `${this.base}/`): URL {
    const url = URL.parse(address, from);
    if (url === null || !/^https?:$/.test(url.protocol) || url.username !== '' || url.password !== '')
      throw new PullError(`${this.base} sent an invalid address`);
    if (url.origin === new URL(this.base).origin || this.#init.origins?.includes(url.origin)) return url;
    throw new PullError(
      `${this.base} points to another origin; if you trust it, add --allow-origin ${url.origin}`,
    );
  }

  async #follow(
    first: URL,
    { method = 'GET', headers, body }: RemoteRequest,
    token?: string,
  ): Promise<Response> {
    let url = first;
    for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects += 1) {
      const response = await fetch(url, {
        method,
        headers: {
          accept: 'application/fhir+json',
          ...headers,
          ...(token !== undefined && url.origin === first.origin && { authorization: `Bearer ${token}` }),
        },
        ...(body && { body: await body() }),
        redirect: 'manual',
        signal: this.#init.signal,
      });
      const location = response.headers.get('location');
      if (method !== 'GET' || location === null || !REDIRECT_STATUSES.has(response.status)) return response;
      await response.body?.cancel();
      url = this.resolve(location, url.href);
    }
    throw new PullError(`${first.origin} redirects too often`);
  }
}

/** As long as `Retry-After` says, or else an exponential backoff. */
export function delayMs(attempt: number, response?: Response): number {
  const header = response?.headers.get('retry-after') ?? '';
  const askedMs = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - Date.now();
  const ms = Number.isNaN(askedMs) ? Math.min(WAIT_MS_MIN * 2 ** (attempt - 1), BACKOFF_MS_MAX) : askedMs;
  return Math.min(Math.max(ms, WAIT_MS_MIN), RETRY_AFTER_MS_MAX);
}

export async function readBytes({ body }: Response, bytesMax: number): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of body ?? []) {
    length += chunk.length;
    if (length > bytesMax) throw new PullError(`an answer is longer than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/**
 * Reads a JSON response. Returns an empty object if the body is not a JSON object, such as a proxy's error
 * page.
 */
export async function readJson(response: Response): Promise<JsonObject> {
  const bytes = await readBytes(response, JSON_BYTES_MAX).catch((cause: unknown) => {
    if (!(cause instanceof TypeError)) throw cause;
    throw new PullError(
      `the connection to ${new URL(response.url).origin} broke; run the same command again to resume`,
    );
  });
  const text = new TextDecoder().decode(bytes);
  try {
    const value: unknown = JSON.parse(text);
    return isObject(value) ? value : {};
  } catch {
    return {};
  }
}

/** The status, and the explanation in an OperationOutcome or an OAuth error. */
export function describeRefusal(status: number, body: unknown): string {
  const [issue] = objectsOf(at(body, 'issue'));
  const texts = [
    at(issue, 'diagnostics') ?? at(issue, 'details', 'text'),
    at(body, 'error'),
    at(body, 'error_description'),
  ];
  return [status, ...texts.flatMap((text) => textOf(text)?.slice(0, 300) ?? [])].join(': ');
}
