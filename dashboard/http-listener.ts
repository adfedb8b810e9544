import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { SecureContextOptions } from 'node:tls';
import type { Clock } from '#node/services';
import type { DashboardLimits } from './options.ts';

const HEADER_BYTES_MAX = 16 * 1024;
const HEADERS_MAX = 64;
const STOP_GRACE_MS = 1_000;

/**
 * Creates a server that limits connections and headers, and rejects malformed requests.
 *
 * @param headers added to every response, including those that no handler produces
 */
export function createHttpServer(
  handle: RequestListener,
  limits: DashboardLimits,
  headers: Readonly<Record<string, string>>,
): Server {
  return bounded(createServer(boundsOf(limits), handle), limits, headers);
}

/** Like `createHttpServer`, over TLS. */
export function createHttpsServer(
  handle: RequestListener,
  limits: DashboardLimits,
  headers: Readonly<Record<string, string>>,
  tls: SecureContextOptions,
): TlsServer {
  const init = { ...boundsOf(limits), ...tls, handshakeTimeout: limits.headersTimeoutMs };
  const server = bounded(createTlsServer(init, handle), limits, headers);
  // A client that does not speak TLS could not read a response.
  return server.on('tlsClientError', (_, socket) => void socket.destroy());
}

const boundsOf = (limits: DashboardLimits) => ({
  maxHeaderSize: HEADER_BYTES_MAX,
  headersTimeout: limits.headersTimeoutMs,
  requestTimeout: limits.requestTimeoutMs,
  connectionsCheckingInterval: Math.min(limits.headersTimeoutMs, 5_000),
  keepAliveTimeout: limits.keepAliveMs,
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
    if (socket.writable) socket.end(`HTTP/1.1 ${statusFor(error)}\r\n${lines}\r\n`, () => socket.destroy());
    else socket.destroy();
  });
  // During shutdown, close a keep-alive connection as soon as its response ends, or it would delay the stop.
  server.on('request', (_request, response) => {
    response.once('close', () => void (server.listening || server.closeIdleConnections()));
  });
  // Reject `Expect` headers, protocol upgrades and tunnels.
  server.on('checkExpectation', (_request, response) => void response.writeHead(417, headers).end());
  server.on('connect', (_request, socket) => void socket.destroy());
  return server;
}

/** The status line for a malformed, oversized or slow request, after which the connection is closed. */
function statusFor({ code }: NodeJS.ErrnoException): string {
  if (code === 'HPE_HEADER_OVERFLOW') return '431 Request Header Fields Too Large';
  return code === 'ERR_HTTP_REQUEST_TIMEOUT' ? '408 Request Timeout' : '400 Bad Request';
}

/** Returns the port. It may be called again, after a failure or a success. */
export async function startListening(server: Server, host: string, port: number): Promise<number> {
  if (!server.listening) await once(server.listen({ host, port }), 'listening');
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : port;
}

/**
 * Gives running requests one second to finish. A request that waits for a block might never end if the whole
 * network is stopping.
 */
export async function closeGracefully(server: Server, clock: Clock): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  server.close(() => resolve());
  server.closeIdleConnections();
  const cancel = clock.setTimeout(() => server.closeAllConnections(), STOP_GRACE_MS);
  await promise;
  cancel();
}
