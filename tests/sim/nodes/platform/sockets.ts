/** TCP and `fetch` in virtual time. No real socket is ever opened. */
import http from 'node:http';
import net from 'node:net';
import { Duplex } from 'node:stream';
import { Timer } from './clocks.ts';
import { after, currentProcess, loop, type Host, type Process } from './event-loop.ts';

const SEGMENT_BYTES = 16 * 1024;
const WINDOW_BYTES = 256 * 1024;
/** 100 Mbit/s. */
const BYTES_PER_MS = 12_500;
const RETRANSMIT_MS = 200;
const RETRANSMIT_MS_MAX = 30_000;

/** One direction between two hosts. While it is cut, segments wait, as TCP would retransmit them. */
export interface Link {
  cuts: number;
  delayMs: number;
  busyUntilMs: number;
}

type Segment = Buffer | 'syn' | 'syn-ack' | 'fin' | 'rst';

class Network {
  readonly hostsByPort = new Map<number, Host>();
  readonly listeners = new Map<number, { server: net.Server; owner: Process }>();
  /** A checksum of the size and time of every delivered segment. */
  traffic = 0;
  readonly #links = new Map<string, Link>();

  reset(): void {
    for (const map of [this.hostsByPort, this.listeners, this.#links]) map.clear();
    this.traffic = 0;
  }

  link(from: Host, to: Host): Link {
    const key = `${from.name} ${to.name}`;
    if (!this.#links.has(key))
      this.#links.set(key, { cuts: 0, delayMs: loop.random.logUniform(1, 40), busyUntilMs: 0 });
    return this.#links.get(key)!;
  }
}

export const network = new Network();

const socketError = (code: string): Error => Object.assign(new Error(code), { code });

export class Socket extends Duplex {
  readonly localAddress = '127.0.0.1';
  readonly remoteAddress: string;
  readonly localPort: number;
  readonly remotePort: number;
  readonly #owner: Process;
  readonly #remoteHost: Host;
  readonly #outgoing: { segment: Segment; readonly atMs: number; readonly event: number }[] = [];
  #peer: Socket | undefined;
  #bytesInFlight = 0;
  #onWindowOpen: (() => void) | undefined;
  #idleTimer: Timer | undefined;
  /** What the peer is told when this socket is destroyed. */
  #farewell: 'fin' | 'rst' | undefined = 'fin';

  static connect(port: number): Socket {
    const host = network.hostsByPort.get(port);
    if (host === undefined) throw socketError('EHOSTUNREACH');
    const socket = new Socket(currentProcess()!, host, loop.random.between(32_768, 60_999), port);
    socket.#send('syn');
    return socket;
  }

  constructor(owner: Process, remoteHost: Host, localPort: number, remotePort: number) {
    super({ allowHalfOpen: false });
    this.#owner = owner;
    this.#remoteHost = remoteHost;
    this.remoteAddress = remoteHost.address;
    this.localPort = localPort;
    this.remotePort = remotePort;
    owner.cleanups.set(this, () => owner.host.isOn && this.#transmit('rst'));
  }

  /** Breaks the connection at both ends, as a firewall might. */
  interrupt(): void {
    this.#farewell = 'rst';
    after(0, () => this.destroy(socketError('ECONNRESET')), this.#owner);
  }

  override _read(): void {}

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.#idleTimer?.refresh();
    for (let at = 0; at < bytes.length; at += SEGMENT_BYTES)
      this.#send(bytes.subarray(at, at + SEGMENT_BYTES));
    this.#bytesInFlight += bytes.length;
    if (this.#bytesInFlight < WINDOW_BYTES) done();
    else this.#onWindowOpen = done;
  }

  override _final(done: () => void): void {
    this.#farewell = undefined;
    this.#send('fin');
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#idleTimer?.close();
    this.#owner.cleanups.delete(this);
    if (this.#farewell) this.#send(this.#farewell);
    done(error);
  }

  destroySoon(): void {
    if (this.writable) this.end();
    if (this.writableFinished) this.destroy();
    else this.once('finish', () => this.destroy());
  }

  resetAndDestroy(): this {
    this.#farewell = 'rst';
    return this.destroy();
  }

  setTimeout(ms: number): this {
    this.#idleTimer?.close();
    this.#idleTimer = ms > 0 ? this.#owner.run(() => new Timer(() => this.emit('timeout'), ms)) : undefined;
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  #send(segment: Segment): void {
    if (this.#owner.isAlive) this.#transmit(segment);
  }

  #transmit(segment: Segment): void {
    const link = network.link(this.#owner.host, this.#remoteHost);
    const bytes = typeof segment === 'string' ? 0 : segment.length;
    link.busyUntilMs = Math.max(link.busyUntilMs, this.#owner.nowMs) + bytes / BYTES_PER_MS;
    const atMs = link.busyUntilMs + link.delayMs * (1 + loop.random.fraction() / 2);
    const last = this.#outgoing.at(-1);
    // What one event writes travels together, which saves events, unless a slow sync came between.
    const isJoined =
      last?.event === loop.events &&
      this.#owner.nowMs < last.atMs &&
      last.segment.length + bytes <= SEGMENT_BYTES;
    if (isJoined && typeof last.segment !== 'string' && typeof segment !== 'string')
      last.segment = Buffer.concat([last.segment, segment]);
    else if (this.#outgoing.push({ segment, atMs, event: loop.events }) === 1)
      loop.at(atMs, () => this.#deliver());
  }

  #deliver(retransmitMs = RETRANSMIT_MS): void {
    if (network.link(this.#owner.host, this.#remoteHost).cuts > 0 || !this.#remoteHost.isOn) {
      const nextMs = Math.min(2 * retransmitMs, RETRANSMIT_MS_MAX);
      if (!this.destroyed && this.#owner.isAlive)
        loop.at(loop.nowMs + retransmitMs, () => this.#deliver(nextMs));
      return;
    }
    const outgoing = this.#outgoing;
    while (outgoing[0] && outgoing[0].atMs <= loop.nowMs) this.#arrive(outgoing.shift()!.segment);
    if (outgoing[0]) loop.at(outgoing[0].atMs, () => this.#deliver());
  }

  /** Does the work of the remote host's system for a segment of this socket. */
  #arrive(segment: Segment): void {
    const peer = this.#peer;
    if (segment === 'syn') this.#accept();
    else if (peer && peer.#owner.isAlive && !peer.destroyed)
      loop.at(loop.nowMs, () => peer.#receive(segment, this), peer.#owner);
    else if (segment !== 'rst' && segment !== 'fin') this.#refuse('ECONNRESET');
  }

  #accept(): void {
    const listener = network.listeners.get(this.remotePort);
    if (!listener?.owner.isAlive) return this.#refuse('ECONNREFUSED');
    const peer = new Socket(listener.owner, this.#owner.host, this.remotePort, this.localPort);
    this.#peer = peer;
    peer.#peer = this;
    peer.#send('syn-ack');
    loop.at(loop.nowMs, () => listener.server.emit('connection', peer), listener.owner);
  }

  #refuse(code: string): void {
    loop.at(loop.nowMs + 1, () => this.destroy(socketError(code)), this.#owner);
  }

  #receive(segment: Exclude<Segment, 'syn'>, sender: Socket): void {
    if (this.destroyed) return;
    this.#idleTimer?.refresh();
    if (segment === 'syn-ack') this.emit('connect');
    else if (segment === 'rst') this.destroy(socketError('ECONNRESET'));
    else if (segment === 'fin') this.push(null);
    else {
      network.traffic =
        (Math.imul(network.traffic, 31) + segment.length + Math.round(loop.nowMs * 1000)) >>> 0;
      sender.#acknowledge(segment.length);
      this.push(segment);
    }
  }

  #acknowledge(bytes: number): void {
    this.#bytesInFlight -= bytes;
    if (this.#onWindowOpen === undefined || this.#bytesInFlight >= WINDOW_BYTES) return;
    after(1, this.#onWindowOpen, this.#owner);
    this.#onWindowOpen = undefined;
  }
}

const connect = ({ port }: { port?: unknown }): Socket => Socket.connect(Number(port));

export function installSockets(): void {
  const ports = new WeakMap<net.Server, number>();
  Object.assign(net, { connect, createConnection: connect });
  Object.defineProperty(net.Server.prototype, 'listening', {
    get(this: net.Server) {
      return ports.has(this);
    },
  });
  Object.assign(net.Server.prototype, {
    listen(this: net.Server, { port }: { port: unknown }, done?: () => void) {
      ports.set(this, Number(port));
      network.listeners.set(Number(port), { server: this, owner: currentProcess()! });
      // An HTTP server's own listener would start one of Node's real timers.
      for (const listener of this.listeners('listening'))
        if (listener.name === 'setupConnectionsTracking') this.off('listening', listener as () => void);
      after(0.1, () => {
        this.emit('listening');
        done?.();
      });
      return this;
    },
    address(this: net.Server) {
      return ports.has(this) ? { address: '127.0.0.1', family: 'IPv4', port: ports.get(this) } : null;
    },
    close(this: net.Server, done?: () => void) {
      network.listeners.delete(ports.get(this) ?? 0);
      ports.delete(this);
      after(0.1, () => {
        this.emit('close');
        done?.();
      });
      return this;
    },
  });
  Object.assign(globalThis, { fetch });
}

interface FetchInit extends Pick<RequestInit, 'method' | 'headers'> {
  readonly body?: string | Uint8Array;
  readonly signal?: AbortSignal;
}

/** `fetch` over the simulated sockets, with Node's real HTTP parser at both ends. */
function fetch(
  url: string | URL,
  { method = 'GET', headers, body, signal }: FetchInit = {},
): Promise<Response> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const length = body === undefined ? {} : { 'content-length': Buffer.byteLength(body) };
    const request = http.request(url, {
      method,
      headers: { ...Object.fromEntries(new Headers(headers)), ...length },
      createConnection: connect,
    });
    const fail = (cause: unknown): void => reject(new TypeError('fetch failed', { cause }));
    const abort = (): void => {
      reject(signal?.reason);
      request.destroy();
    };
    signal?.addEventListener('abort', abort, { once: true });
    request.on('error', fail).on('close', () => signal?.removeEventListener('abort', abort));
    request.on('response', (response) => {
      const chunks: Buffer[] = [];
      const init = { status: response.statusCode!, headers: response.headers as Record<string, string> };
      response.on('error', fail).on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => resolve(new Response(chunks.length > 0 ? Buffer.concat(chunks) : null, init)));
    });
    request.end(body);
  });
}
