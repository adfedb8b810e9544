import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';

interface LocalServerInit {
  /** By default 127.0.0.1. */
  readonly host?: string | undefined;
  /** 0 selects any free port. */
  readonly port: number;
  readonly connectionsMax: number;
  readonly requestTimeoutMs: number;
}

/** An HTTP server for this machine only. Remote clients connect through a TLS proxy. */
export abstract class LocalServer {
  readonly #host: string;
  readonly #port: number;
  readonly #server = createServer();

  constructor({ host = '127.0.0.1', port, connectionsMax, requestTimeoutMs }: LocalServerInit) {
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
