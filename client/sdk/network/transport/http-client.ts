import type * as z from 'zod/mini';
import { sleep } from '#base';
import {
  API_PREFIX,
  IN_PROGRESS_STATUS,
  PROGRESS_MEDIA_TYPE,
  RULES_MEDIA_TYPE,
  ClientError,
  errorSchema,
  parseAnswer,
  type ClientFacts,
} from '#node/api';
import { toNetworkError, type CallOptions } from './call-options.ts';
import { startDeadline, waitWithinDeadline } from './request-deadline.ts';
import { withRetry } from './retry.ts';

/** Maximum size of a JSON response: a proof of STATE_KEYS_MAX keys, or a whole ledger block, in base64url. */
export const ANSWER_BYTES_MAX = 24 * 1024 * 1024;
/** How long a call waits for a node that is rate-limiting it. */
const RATE_LIMIT_WAIT_MS_MAX = 60_000;
/** How often a request is repeated because the node reports progress. The node does so every five seconds at most. */
const REPEATS_MAX = 720;
const ERROR_BYTES_MAX = 64 * 1024;
const REQUEST_TIMEOUT = 408;
/** Without the API's error body, these statuses come from the HTTP server or from a proxy in front of a stopped node. */
const UNREACHABLE_STATUSES: ReadonlySet<number> = new Set([REQUEST_TIMEOUT, 502, 503, 504]);
const UTF8 = new TextDecoder('utf-8', { fatal: true });

/**
 * `renewing` signs in and retries once if the node requires a session; `no-session` sends no token at all.
 */
export type SessionUse = 'renewing' | 'no-renewal' | 'no-session';

interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly json?: unknown;
  /** A further media type for `Accept`, in a request whose answer is JSON. */
  readonly accept?: string | undefined;
  readonly body?: { readonly type: string; readonly bytes: Uint8Array };
  /** The expected maximum size of a large response, which extends the timeout. */
  readonly lineBytes?: number;
}

/**
 * The HTTP client for one node. It handles size limits, timeouts, the session token and response schemas, but
 * no proofs.
 */
export class NodeHttpClient {
  readonly #base: string;
  readonly #fetch: typeof fetch;
  #token: string | undefined;
  #hasSession = false;
  #sessionsStarted = 0;
  /** Resolves when the running renewal ends, whatever its outcome. */
  #renewal: Promise<unknown> | undefined;
  /** Signs in again; resolves to false when that is not possible. Set by the connection. */
  onUnauthorized: ((options: CallOptions) => Promise<boolean>) | undefined;

  constructor(baseUrl: string, fetchFunction?: typeof fetch) {
    this.#base = `${baseUrl.replace(/\/+$/, '')}${API_PREFIX}`;
    // Wrap `fetch`, because browsers throw "Illegal invocation" if it is called as a method of another
    // object.
    this.#fetch = fetchFunction ?? ((input, init) => globalThis.fetch(input, init));
  }

  get hasSession(): boolean {
    return this.#hasSession;
  }

  /** An empty token means that the browser keeps the session in a cookie which no script can read. */
  startSession(token: string): void {
    this.#token = token === '' ? undefined : token;
    this.#hasSession = true;
    this.#sessionsStarted += 1;
  }

  endSession(): void {
    this.#token = undefined;
    this.#hasSession = false;
  }

  get<T>(path: string, schema: z.ZodMiniType<T>, options: CallOptions, use?: SessionUse): Promise<T> {
    return this.json({ method: 'GET', path }, schema, options, use);
  }

  post<T>(
    path: string,
    json: unknown,
    schema: z.ZodMiniType<T>,
    options: CallOptions,
    use?: SessionUse,
  ): Promise<T> {
    return this.json({ method: 'POST', path, json }, schema, options, use);
  }

  /** Sends a request and validates the JSON response against a schema. @throws ClientError */
  async json<T>(
    request: ApiRequest,
    schema: z.ZodMiniType<T>,
    options: CallOptions,
    use: SessionUse = 'renewing',
  ): Promise<T> {
    const bytes = await this.bytes(request, ANSWER_BYTES_MAX, options, use);
    return parseAnswer(schema, parseJson(bytes), request.path.split('/')[1] ?? '');
  }

  /** Returns the body of a successful response, up to `bytesMax` bytes. @throws ClientError */
  async bytes(
    request: ApiRequest,
    bytesMax: number,
    options: CallOptions,
    use: SessionUse = 'renewing',
  ): Promise<Uint8Array> {
    const send = (): Promise<Uint8Array> => this.#renewing(request, bytesMax, options, use);
    try {
      if (options.patienceMs === undefined) return await send();
    } catch (error) {
      if (use !== 'renewing' || !isRateLimited(error)) throw error;
      // Reading or writing many records can exceed the node's rate limit. The response says when to retry.
      const { onProgress: _, ...quiet } = options;
      return await withRetry({ ...quiet, patienceMs: RATE_LIMIT_WAIT_MS_MAX }, send, isRateLimited);
    }
    return await withRetry(options, send);
  }

  async #renewing(
    request: ApiRequest,
    bytesMax: number,
    options: CallOptions,
    use: SessionUse,
  ): Promise<Uint8Array> {
    const session = this.#sessionsStarted;
    try {
      return await this.#send(request, bytesMax, options, use);
    } catch (error) {
      const wantsSession = error instanceof ClientError && error.api?.code === 'unauthorized';
      if (use !== 'renewing' || !wantsSession || !(await this.#renew(session, options))) throw error;
      return await this.#send(request, bytesMax, options, use);
    }
  }

  /**
   * Signs in once for all requests that were refused under one session. A node keeps few sessions for an account, so
   * one for each request would end those of the person's other devices.
   */
  async #renew(refusedSession: number, options: CallOptions): Promise<boolean> {
    while (this.#renewal) await waitWithinDeadline(this.#renewal, options);
    if (this.#sessionsStarted !== refusedSession) return true;
    if (!this.onUnauthorized) return false;
    // Each caller retries its whole request, so that none waits for another's retries.
    const renewal = this.onUnauthorized({ ...options, patienceMs: 0 }).finally(() => {
      this.#renewal = undefined;
    });
    this.#renewal = renewal.catch(() => undefined);
    return await renewal;
  }

  /** Repeats the request for as long as the node reports that a transfer between members advances. */
  async #send(
    request: ApiRequest,
    bytesMax: number,
    options: CallOptions,
    use: SessionUse,
  ): Promise<Uint8Array> {
    for (let repeats = 0; repeats <= REPEATS_MAX; repeats += 1) {
      const answer = await this.#sendOnce(request, bytesMax, options, use);
      if (answer !== undefined) return answer;
    }
    throw new ClientError('timed-out', { repeats: REPEATS_MAX });
  }

  async #sendOnce(
    request: ApiRequest,
    bytesMax: number,
    options: CallOptions,
    use: SessionUse,
  ): Promise<Uint8Array | undefined> {
    const headers: Record<string, string> = {
      // Without spaces, because browsers need CORS permission for more than 128 bytes.
      accept: `application/json,${request.accept ?? 'application/octet-stream'},${RULES_MEDIA_TYPE},${PROGRESS_MEDIA_TYPE}`,
    };
    let body: Uint8Array | string | undefined;
    if (request.json !== undefined) {
      headers['content-type'] = 'application/json';
      body = JSON.stringify(request.json);
    } else if (request.body) {
      headers['content-type'] = request.body.type;
      body = request.body.bytes;
    }
    if (this.#token !== undefined && use !== 'no-session') headers['authorization'] = `Bearer ${this.#token}`;
    const pageOrigin = foreignPageOrigin(this.#base);
    // With `no-store`, Chromium repeats the preflight for every request. The node's answers forbid caching anyway.
    const cache = pageOrigin === undefined ? 'no-store' : 'default';
    const deadline = startDeadline(options, (body?.length ?? 0) + (request.lineBytes ?? 0));
    const { signal } = deadline;
    const init = { method: request.method, headers, signal, redirect: 'error', cache } as const;
    try {
      const url = `${this.#base}${request.path}`;
      const whole = body === undefined ? init : { ...init, body: body as BodyInit };
      let response = await this.#fetch(url, whole).catch(async (error: unknown) => {
        if (!isClosedConnection(error)) throw error;
        // Wait one turn of the event loop, so that the runtime notices any other connections that were closed
        // meanwhile.
        await sleep(0);
        return await this.#fetch(url, whole);
      });
      // The node timed out a connection that this client had opened but was too busy to use (RFC 9110,
      // 15.5.9).
      if (response.status === REQUEST_TIMEOUT) {
        await response.body?.cancel();
        response = await this.#fetch(url, whole);
      }
      if (!response.ok) throw await toApiError(response);
      const answer = await readBounded(response, bytesMax, deadline.onReceived);
      return response.status === IN_PROGRESS_STATUS ? undefined : answer;
    } catch (error) {
      throw error instanceof ClientError
        ? error
        : toNetworkError(error, options, signal, corsHint(pageOrigin));
    } finally {
      deadline.end();
    }
  }
}

/**
 * A node closes connections that are idle for some seconds. A client that was busy for that long, for example
 * with key derivation, has not noticed and sends on a closed one. A proxy also ends a busy HTTP/2 connection
 * after so many requests, which Node reports as `UND_ERR_INFO`. Browsers retry automatically, but Node does not.
 */
const isClosedConnection = (error: unknown): boolean =>
  error instanceof TypeError &&
  error.cause instanceof Error &&
  'code' in error.cause &&
  /^(?:UND_ERR_(?:SOCKET|INFO)|ECONNRESET)$/.test(String(error.cause.code));

/** The origin of the web page that runs this code, unless there is none or the node itself serves it. */
function foreignPageOrigin(base: string): string | undefined {
  const origin = (globalThis as { location?: { origin?: string } }).location?.origin;
  return base.startsWith('/') || base.startsWith(`${origin}/`) ? undefined : origin;
}

/** A browser hides from a page why a request to another origin failed, so the error has to name both likely causes. */
function corsHint(origin: string | undefined): ClientFacts {
  if (origin === undefined) return {};
  return { what: `the node is offline, or its setting api.allowedOrigins does not list ${origin}`, origin };
}

const isRateLimited = (error: unknown): boolean =>
  error instanceof ClientError &&
  error.api?.code === 'rate-limited' &&
  typeof error.api.facts?.['retryAfterMs'] === 'number';

function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(UTF8.decode(bytes));
  } catch (cause) {
    throw new ClientError('answer-malformed', { what: 'json' }, { cause });
  }
}

async function toApiError(response: Response): Promise<ClientError> {
  const facts = { status: response.status };
  try {
    const body = parseJson(await readBounded(response, ERROR_BYTES_MAX));
    return new ClientError('refused', facts, { api: parseAnswer(errorSchema, body, 'error').error });
  } catch (cause) {
    const code = UNREACHABLE_STATUSES.has(response.status) ? 'unreachable' : 'answer-malformed';
    return new ClientError(code, facts, { cause });
  }
}

/** Reads at most `bytesMax` bytes, whatever length the node claims. */
async function readBounded(
  response: Response,
  bytesMax: number,
  onReceived?: (bytes: number) => void,
): Promise<Uint8Array> {
  if (!response.body) return new Uint8Array();
  const parts: Uint8Array[] = [];
  let length = 0;
  const reader = response.body.getReader();
  for (;;) {
    const { done, value } = await reader.read();
    if (done) break;
    length += value.length;
    onReceived?.(value.length);
    if (length > bytesMax) {
      await reader.cancel();
      throw new ClientError('answer-malformed', { what: 'too-large', bytesMax });
    }
    parts.push(value);
  }
  const joined = new Uint8Array(length);
  let offset = 0;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
  }
  return joined;
}
