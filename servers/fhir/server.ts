import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import type { StoredFile } from '#client/sdk';
import { LocalServer } from '../local-server.ts';
import { AccessScopes } from './auth/access.ts';
import type { FhirRequest, FhirResponse } from './request-response.ts';
import { FhirError, fhirError, operationOutcome, toFhirError } from './fhir-error.ts';
import { FhirRouter } from './router.ts';
import { OAuthServer, type OAuthServerInit } from './auth/oauth-server.ts';
import { readRequestBody, withJsonBody } from './format/request-body.ts';
import { acceptsOnlyXml, encodeFhirXml } from './format/xml-encoder.ts';

/** Maximum request size: enough for several laboratory Bundles or one large document. */
export const FHIR_BODY_BYTES_MAX = 32 * 1024 * 1024;
/** The size limit for request bodies that are read before the caller is authenticated. */
const FORM_BYTES_MAX = 64 * 1024;
const CONNECTIONS_MAX = 256;
const REQUEST_TIMEOUT_MS = 60_000;
/** Proxies and containers send names with underscores. The host is repeated in links, so no other sign is allowed. */
const HOST = /^(?:[\w.~-]{1,253}|\[[0-9a-f:.]{2,45}\])(?::\d{1,5})?$/i;
/** The token may be part of the URL, for clients that can be configured with only a server address. */
const PATH = /^(?:\/([^/]{32,256}))?\/fhir(?:\/(.*))?$/;

/** Browser apps may call from any origin, since access depends only on the token. */
const CROSS_ORIGIN = {
  'access-control-allow-origin': '*',
  'access-control-allow-methods': 'GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS',
  'access-control-allow-headers':
    'accept, authorization, cache-control, content-type, if-match, if-none-exist, if-none-match, prefer, x-confirm-namesake, x-requested-with, x-security-context',
  'access-control-expose-headers': 'content-location, etag, last-modified, location, retry-after',
  'access-control-max-age': '86400',
};

export interface FhirServerInit extends OAuthServerInit {
  readonly router: FhirRouter;
  /** 0 selects any free port. */
  readonly port: number;
  /** Called with internal errors. They contain nothing from the request. */
  onFailure(error: unknown): void;
}

/** Serves the router over HTTP on this machine only. Remote clients connect through a TLS proxy. */
export class FhirServer extends LocalServer {
  readonly #init: FhirServerInit;
  readonly #signIn: OAuthServer;

  constructor(init: FhirServerInit) {
    super({ port: init.port, connectionsMax: CONNECTIONS_MAX, requestTimeoutMs: REQUEST_TIMEOUT_MS });
    this.#init = init;
    this.#signIn = new OAuthServer(init, init.router);
    init.router.startNotifying(this.#signIn);
  }

  protected async serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const gone = new AbortController();
    const isXml = acceptsOnlyXml(acceptedFormat(incoming));
    response.on('close', () => gone.abort());
    try {
      if (incoming.method === 'OPTIONS') return void response.writeHead(204, CROSS_ORIGIN).end();
      const request = await this.#requestOf(incoming, gone.signal);
      const answered = OAuthServer.isPublic(request)
        ? this.#signIn.answer(request)
        : this.#init.router.answer(request);
      const answer: FhirResponse = await answered;
      if (answer.file === undefined) send(response, { ...answer, isXml });
      else await sendFile(response, answer, answer.file);
    } catch (error) {
      if (gone.signal.aborted) return;
      const refused = toFhirError(error);
      if (refused.status >= 500) this.#init.onFailure(refused.cause ?? error);
      if (response.headersSent) return void response.destroy();
      const { status, issues, headers } = refused;
      send(response, { status, headers, resource: operationOutcome(issues), isXml });
      if (!incoming.complete) discardBody(incoming);
    }
  }

  async #requestOf(incoming: IncomingMessage, signal: AbortSignal): Promise<FhirRequest> {
    const { host = '' } = incoming.headers;
    const url = URL.parse(incoming.url ?? '', 'http://host');
    if (url === null || !HOST.test(host))
      throw fhirError(400, 'invalid', 'the URL or Host header is not valid');
    const [whole, inPath, rest = ''] = PATH.exec(url.pathname) ?? [];
    if (whole === undefined) throw fhirError(404, 'not-found', 'the base URL of this server ends with /fhir');
    const path = rest.replace(/^\/+|\/+$/g, '');
    const method = incoming.method ?? '';
    const header = (name: string): string | undefined => [incoming.headers[name]].flat()[0];
    const token = inPath ?? (header('authorization') ?? '').replace(/^Bearer +/i, '');
    const isPublic = FhirRouter.isPublic({ method, path }) || OAuthServer.isPublic({ path });
    const access = isPublic && inPath === undefined ? AccessScopes.none : await this.#accessOf(token);
    if (!path.startsWith('Binary/')) checkFormat(acceptedFormat(incoming));
    const publicBase = this.#init.url ?? `http://${host}/fhir`;
    const base = inPath === undefined ? publicBase : publicBase.replace(/\/fhir$/, `/${inPath}/fhir`);
    const bytesMax = isPublic ? FORM_BYTES_MAX : FHIR_BODY_BYTES_MAX;
    const body = await readRequestBody(incoming, bytesMax);
    const request = {
      method,
      path: decoded(path),
      query: url.searchParams,
      body,
      base,
      publicBase,
      signal,
      access,
      header,
    };
    return await withJsonBody(request);
  }

  async #accessOf(token: string): Promise<AccessScopes> {
    const access = await this.#signIn.accessOf(token);
    if (access !== undefined) return access;
    throw new FhirError(
      401,
      {
        code: 'login',
        diagnostics: 'the bearer token in the Authorization header is missing, invalid or expired',
      },
      { 'www-authenticate': 'Bearer' },
    );
  }
}

/** Reads a refused body up to the size limit, because a sender whose connection is reset may miss the answer. */
function discardBody(incoming: IncomingMessage): void {
  let bytes = 0;
  incoming.on('data', ({ length }: Buffer) => {
    bytes += length;
    if (bytes > FHIR_BODY_BYTES_MAX) incoming.destroy();
  });
}

function decoded(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    throw fhirError(400, 'invalid', 'the URL or Host header is not valid');
  }
}

/** The response format requested by `_format`, or else by the Accept header. */
const acceptedFormat = ({ url = '', headers }: IncomingMessage): string =>
  URL.parse(url, 'http://host')?.searchParams.get('_format') ?? headers.accept ?? '';

/** @throws FhirError 406 if the caller accepts no supported format */
function checkFormat(accepted: string): void {
  const isTaken = accepted === '' || /json|xml|\*\/\*|application\/\*|html/i.test(accepted);
  if (!isTaken)
    throw fhirError(
      406,
      'not-supported',
      'the requested format must be application/fhir+json or application/fhir+xml',
    );
}

/** A stored media type can have characters that a header cannot. */
const contentTypeOf = (mediaType: string): string =>
  /^[ -~]+$/.test(mediaType) ? mediaType : 'application/octet-stream';

function send(response: ServerResponse, answer: FhirResponse & { readonly isXml: boolean }): void {
  const { resource, isXml } = answer;
  const { mediaType, content: text } = answer.text ?? {
    mediaType: `application/fhir+${isXml ? 'xml' : 'json'}; charset=utf-8`,
    content: resource === undefined ? '' : isXml ? encodeFhirXml(resource) : JSON.stringify(resource),
  };
  response.writeHead(answer.status, {
    ...CROSS_ORIGIN,
    'cache-control': 'no-store',
    ...(text === '' ? {} : { 'content-type': contentTypeOf(mediaType) }),
    ...(answer.status === 304 ? {} : { 'content-length': Buffer.byteLength(text) }),
    ...answer.headers,
  });
  response.end(response.req.method === 'HEAD' ? undefined : text);
}

/** If a part cannot be read, the connection breaks before the announced length. */
async function sendFile(
  response: ServerResponse,
  { status, headers }: FhirResponse,
  file: StoredFile,
): Promise<void> {
  response.writeHead(status, {
    ...CROSS_ORIGIN,
    'cache-control': 'no-store',
    'content-type': contentTypeOf(file.mediaType),
    'content-length': file.size,
    ...headers,
  });
  if (response.req.method === 'HEAD') return void response.end();
  await pipeline(async function* () {
    // A piece's buffer is released when the next one is requested.
    for await (const piece of file.pieces()) yield Buffer.from(piece);
  }, response);
}
