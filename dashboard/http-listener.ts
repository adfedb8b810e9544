import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import type { Socket } from 'node:net';
import { TLS_1_2_CIPHERS, type Clock } from '#node/services';
import type { DashboardLimits } from './options.ts';

const HEADER_BYTES_MAX = 16 * 1024;
const HEADERS_MAX = 64;
/** Longer than a client is busy sealing a large batch: it must not come back to a connection that was just closed. */
const KEEP_ALIVE_MS = 20_000;
const STOP_GRACE_MS = 1_000;
const TLS_1_3_CIPHERS = 'TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256';

/**
 * A server that bounds connections and headers, and refuses what is no request.
 *
 * @param headers of every answer, those included that no handler makes
 */
export function createHttpServer(
  handle: RequestListener,
  limits: DashboardLimits,
  headers: Readonly<Record<string, string>>,
): Server {
  return bounded(createServer(boundsOf(limits), handle), limits, headers);
}

/** The same over TLS. */
export function createHttpsServer(
  handle: RequestListener,
  limits: DashboardLimits,
  headers: Readonly<Record<string, string>>,
  { cert, key }: { cert: string; key: string },
): TlsServer {
  const init = {
    ...boundsOf(limits),
    handshakeTimeout: limits.headersTimeoutMs,
    cert,
    key,
    minVersion: 'TLSv1.2',
    ciphers: `${TLS_1_3_CIPHERS}:${TLS_1_2_CIPHERS}`,
  } as const;
  const server = bounded(createTlsServer(init, handle), limits, headers);
  // Whoever speaks no TLS could not read an answer.
  return server.on('tlsClientError', (_, socket) => void socket.destroy());
}

const boundsOf = (limits: DashboardLimits) => ({
  maxHeaderSize: HEADER_BYTES_MAX,
  headersTimeout: limits.headersTimeoutMs,
  requestTimeout: limits.requestTimeoutMs,
  connectionsCheckingInterval: Math.min(limits.headersTimeoutMs, 5_000),
  keepAliveTimeout: KEEP_ALIVE_MS,
});

function bounded<S extends Server>(
  server: S,
  limits: DashboardLimits,
  headers: Readonly<Record<string, string>>,
): S {
  server.maxHeadersCount = HEADERS_MAX;
  server.maxConnections = limits.connectionsMax;
  const lines = Object.entries({ Connection: 'close', 'Content-Length': '0', ...headers })
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join('');
  server.on('clientError', (error: NodeJS.ErrnoException, socket: Socket) => {
    if (socket.writable) socket.end(`HTTP/1.1 ${statusFor(error)}\r\n${lines}\r\n`);
    else socket.destroy();
  });
  // A connection that is kept for a next request would hold up a stop that waited for the answer to this one.
  server.on('request', (_request, response) => {
    response.once('close', () => void (server.listening || server.closeIdleConnections()));
  });
  // Nobody is served who wants a body acknowledged first, another protocol, or a tunnel.
  server.on('checkExpectation', (_request, response) => void response.writeHead(417, headers).end());
  server.on('connect', (_request, socket) => void socket.destroy());
  return server;
}

/** What is no HTTP, too large or too slow: one line, and the connection ends. */
function statusFor({ code }: NodeJS.ErrnoException): string {
  if (code === 'HPE_HEADER_OVERFLOW') return '431 Request Header Fields Too Large';
  return code === 'ERR_HTTP_REQUEST_TIMEOUT' ? '408 Request Timeout' : '400 Bad Request';
}

export function startListening(server: Server, host: string, port: number): Promise<number> {
  const { promise, resolve, reject } = Promise.withResolvers<number>();
  server.once('error', reject);
  server.listen({ host, port }, () => {
    server.removeListener('error', reject);
    const address = server.address();
    resolve(typeof address === 'object' && address !== null ? address.port : port);
  });
  return promise;
}

/** Lets running requests finish for a second: what waits for a block may never have one when a whole network stops. */
export async function closeGracefully(server: Server, clock: Clock): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  server.close(() => resolve());
  server.closeIdleConnections();
  const cancel = clock.setTimeout(() => server.closeAllConnections(), STOP_GRACE_MS);
  await promise;
  cancel();
}
