/** The Minimal Lower Layer Protocol, release 1: each message is framed as 0x0B, its bytes, 0x1C, 0x0D. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type BlockList, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import { createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { followRenewals, type ServerCertificate } from '../server-certificate.ts';
import { FRAME_BYTES_MAX } from './large-files.ts';
import { trustAnchors } from './trust-anchors.ts';

const [START, END, CR] = [0x0b, 0x1c, 0x0d];
const CONNECTIONS_MAX = 32;
/**
 * Timeout for an unfinished frame. Idle connections have no timeout, because senders keep them open for days.
 */
const FRAME_MS_MAX = 120_000;
/** How long a connection must have been silent before it gives way to a new one. */
const IDLE_MS_MIN = 10_000;
const HANDSHAKE_MS_MAX = 10_000;
const SOCKET_OPTIONS = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 };

/** Cuts a byte stream into frames. An oversized frame is cut to one byte over the limit, so that it can be refused. */
export class FrameReader {
  #buffer: Buffer | undefined;
  #length = 0;

  get isInFrame(): boolean {
    return this.#buffer !== undefined;
  }

  /** @throws RangeError for text outside a frame. Skipping it would let a web page deliver a message in an HTTP request. */
  *read(chunk: Uint8Array): Generator<Uint8Array> {
    for (let at = 0; at < chunk.length; at += 1) {
      if (this.#buffer === undefined) {
        if ((chunk[at] ?? 0) > 0x20) throw new RangeError('text outside an MLLP frame');
        if (chunk[at] === START) [this.#buffer, this.#length] = [Buffer.alloc(0), 0];
        continue;
      }
      const end = chunk.indexOf(END, at);
      const part = chunk
        .subarray(at, end < 0 ? undefined : end)
        .subarray(0, FRAME_BYTES_MAX + 1 - this.#length);
      const length = this.#length + part.length;
      if (length > this.#buffer.length)
        this.#buffer = Buffer.concat([this.#buffer], Math.min(2 * length, FRAME_BYTES_MAX + 1));
      this.#buffer.set(part, this.#length);
      this.#length = length;
      if (end < 0) return;
      const frame = this.#buffer.subarray(0, length);
      // If a sender abandons one message and starts another, the two must not be joined.
      if (frame.includes('\vMSH')) throw new RangeError('an unfinished MLLP frame');
      this.#buffer = undefined;
      at = end;
      yield frame;
    }
  }
}

export const DROP_REASONS = ['not-allowed', 'too-many', 'not-mllp', 'timed-out', 'tls'] as const;
export type DropReason = (typeof DROP_REASONS)[number];

interface MllpTls {
  readonly certificate: ServerCertificate;
  /** With `ca`, a sender needs a client certificate from that authority. */
  readonly ca?: string | undefined;
}

export interface MllpServerInit {
  readonly host: string;
  /** 0 selects any free port. */
  readonly port: number;
  /** The addresses that may connect; by default all that can reach the host. */
  readonly senders?: BlockList | undefined;
  readonly tls?: MllpTls | undefined;
  /** @returns the acknowledgement, if the sender wants one */
  receive(message: Uint8Array): Uint8Array | undefined;
  onDropped(address: string | undefined, reason: DropReason): void;
}

export class MllpServer {
  readonly #init: MllpServerInit;
  readonly #sockets = new Set<Socket>();
  /** When each connection last sent anything, by `peerOf`. */
  readonly #heardMs = new Map<string, number>();
  readonly #server: Server;

  constructor(init: MllpServerInit) {
    this.#init = init;
    const serve = (socket: Socket): void => void this.#serve(socket);
    this.#server = init.tls ? secureServer(init.tls, init, serve) : createServer(SOCKET_OPTIONS, serve);
    this.#server.prependListener('connection', (socket) => this.#accept(socket));
  }

  /** @returns the port */
  async start(): Promise<number> {
    this.#server.listen(this.#init.port, this.#init.host);
    await once(this.#server, 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  async stop(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  /** At the limit, a sender that leaks connections loses its own quietest one, and so shuts nobody out. */
  #accept(socket: Socket): void {
    const { senders, onDropped } = this.#init;
    const open = [...this.#sockets].filter(({ destroyed }) => !destroyed);
    if (open.length >= CONNECTIONS_MAX) {
      const isAllowed = isListed(senders, socket);
      const [most = []] = [...Map.groupBy(open, ({ remoteAddress }) => remoteAddress).values()].toSorted(
        (a, b) => b.length - a.length,
      );
      const heardMs = (one: Socket): number => this.#heardMs.get(peerOf(one)) ?? Infinity;
      const [quietest] = most.toSorted((a, b) => heardMs(a) - heardMs(b));
      const isIdle = quietest && most.length > 1 && heardMs(quietest) < Date.now() - IDLE_MS_MIN;
      const dropped = isAllowed && isIdle ? quietest : socket;
      onDropped(dropped.remoteAddress, 'too-many');
      dropped.destroy();
      if (dropped === socket) return;
    }
    const peer = peerOf(socket);
    this.#sockets.add(socket);
    this.#heardMs.set(peer, Date.now());
    socket.once('close', () => {
      this.#sockets.delete(socket);
      this.#heardMs.delete(peer);
    });
  }

  async #serve(socket: Socket): Promise<void> {
    const { senders, receive, onDropped } = this.#init;
    if (socket.destroyed) return;
    const { remoteAddress = '' } = socket;
    const [heardMs, peer] = [this.#heardMs, peerOf(socket)];
    const drop = (reason: DropReason): void => {
      onDropped(remoteAddress, reason);
      socket.destroy();
    };
    if (!isListed(senders, socket)) return drop('not-allowed');
    const reader = new FrameReader();
    const deadline = setTimeout(() => reader.isInFrame && drop('timed-out'), FRAME_MS_MAX);
    async function* answers(): AsyncGenerator<Uint8Array> {
      for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
        if (heardMs.has(peer)) heardMs.set(peer, Date.now());
        if (!reader.isInFrame) deadline.refresh();
        for (const frame of reader.read(chunk as Buffer)) {
          if (socket.destroyed) return;
          deadline.refresh();
          const answer = receive(frame);
          if (answer !== undefined)
            yield Buffer.concat([Uint8Array.of(START), answer, Uint8Array.of(END, CR)]);
          // Yield to the event loop: each message blocks on an fsync, and a burst must not stall the FHIR
          // server.
          await setImmediate();
        }
      }
    }
    try {
      await pipeline(answers, socket);
    } catch (error) {
      // After any other failure, the sender reconnects and resends its unacknowledged messages.
      if (error instanceof RangeError) drop('not-mllp');
    } finally {
      clearTimeout(deadline);
      socket.destroy();
    }
  }
}

/** Names a connection. A TLS socket is another object than the one that was accepted. */
const peerOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`;

const isListed = (senders: BlockList | undefined, { remoteAddress = '', remoteFamily }: Socket): boolean =>
  senders?.check(remoteAddress, remoteFamily === 'IPv6' ? 'ipv6' : 'ipv4') !== false;

function secureServer(tls: MllpTls, { onDropped }: MllpServerInit, serve: (socket: Socket) => void): Server {
  const ca = tls.ca === undefined ? undefined : trustAnchors(tls.ca);
  const requestCert = ca !== undefined;
  const options = {
    ...SOCKET_OPTIONS,
    ...tls.certificate.options,
    ca,
    requestCert,
    handshakeTimeout: HANDSHAKE_MS_MAX,
  };
  const refuse = (socket: TLSSocket): void => {
    onDropped(socket.remoteAddress, 'tls');
    socket.destroy();
  };
  // Node's own rejection loses the sender's address. A resumed TLS 1.3 session is `authorized` even without a certificate.
  const admit = (socket: TLSSocket): void =>
    !requestCert || (socket.authorized && socket.getPeerX509Certificate()) ? serve(socket) : refuse(socket);
  const server = createTlsServer({ ...options, rejectUnauthorized: false }, admit);
  followRenewals(server, tls.certificate, ca);
  return server.on('tlsClientError', (_, socket) => refuse(socket));
}
