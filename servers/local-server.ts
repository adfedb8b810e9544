import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { Server as TlsServer } from 'node:https';
import { PROXY_KEEP_ALIVE_MS } from '#base';
import { followRenewals, type ServerCertificate } from './server-certificate.ts';

const HANDSHAKE_TIMEOUT_MS = 10_000;

interface LocalServerInit {
  /** By default 127.0.0.1. */
  readonly host?: string | undefined;
  /** 0 selects any free port. */
  readonly port: number;
  readonly connectionsMax: number;
  readonly requestTimeoutMs: number;
  readonly tls?: ServerCertificate | undefined;
}

/** An HTTP server for this machine. Remote clients need `tls`, or a TLS proxy. */
export abstract class LocalServer {
  readonly #host: string;
  readonly #port: number;
  readonly #server: Server;

  constructor({ host = '127.0.0.1', port, connectionsMax, requestTimeoutMs, tls }: LocalServerInit) {
    this.#server =
      tls === undefined ? createServer({ keepAliveTimeout: PROXY_KEEP_ALIVE_MS }) : createTlsServer(tls);
    this.#host = host;
    this.#port = port;
    this.#server.requestTimeout = requestTimeoutMs;
    this.#server.headersTimeout = Math.min(requestTimeoutMs, this.#server.headersTimeout);
    this.#server.maxConnections = connectionsMax;
    this.#server.on('request', (request, response) => void this.serve(request, response));
  }

  /** Handles a request; never throws. */
  protected abstract serve(request: IncomingMessage, response: ServerResponse): Promise<void>;

  /** @returns the port */
  async start(): Promise<number> {
    this.#server.listen(this.#port, this.#host);
    await once(this.#server, 'listening');
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : this.#port;
  }

  async stop(): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#server.close();
    this.#server.closeAllConnections();
    await closed;
  }
}

function createTlsServer(certificate: ServerCertificate): TlsServer {
  const server = new TlsServer({ ...certificate.options, handshakeTimeout: HANDSHAKE_TIMEOUT_MS });
  followRenewals(server, certificate);
  return server.on('tlsClientError', (_, socket) => void socket.destroy());
}

/** Reads a request's body; returns undefined as soon as it exceeds the limit. */
export async function readBody(request: IncomingMessage, bytesMax: number): Promise<Uint8Array | undefined> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of request.iterator({ destroyOnReturn: false })) {
    const bytes: Uint8Array = part;
    length += bytes.length;
    if (length > bytesMax) return undefined;
    parts.push(bytes);
  }
  return Buffer.concat(parts);
}
