import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

export interface LinkQuality {
  /** One-way latency. */
  readonly delayMs?: number;
  readonly bytesPerSecond?: number;
  /** One packet in this many is lost, and later packets wait for its retransmission. */
  readonly lostEach?: number;
}

const PIECE_BYTES = 1_400;
const SENT_AGAIN_MS = 250;

/**
 * A TCP proxy that simulates a poor hospital connection, with latency, limited bandwidth and retransmissions.
 */
export class SimulatedLink {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #unheard = new WeakSet<Socket>();
  readonly #quality: LinkQuality;
  #pieces = 0;

  private constructor(server: Server, quality: LinkQuality) {
    this.#server = server;
    this.#quality = quality;
  }

  /** `port` returns the target's port for each new connection, or undefined for a link that never answers. */
  static async to(port: () => number | undefined, quality: LinkQuality = {}): Promise<SimulatedLink> {
    const server = createServer({ allowHalfOpen: true });
    const line = new SimulatedLink(server, quality);
    server.on('connection', (near) => {
      line.#watch(near);
      const behind = port();
      if (behind === undefined) return;
      const far = connect({ port: behind, host: '127.0.0.1', allowHalfOpen: true });
      line.#watch(far);
      void line.#carry(near, far);
      void line.#carry(far, near);
    });
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    return line;
  }

  get address(): string {
    return `/ip4/127.0.0.1/tcp/${(this.#server.address() as AddressInfo).port}`;
  }

  /** Closes the current connections. New ones still get through. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Silently drops what one or both ends send on the current connections. New ones still get through. */
  mute(whom: 'dialler' | 'both'): void {
    const { port } = this.#server.address() as AddressInfo;
    for (const socket of this.#sockets)
      if (whom === 'both' || socket.localPort === port) this.#unheard.add(socket);
  }

  close(): void {
    this.#server.close();
    this.cut();
  }

  #watch(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#sockets.delete(socket));
  }

  async #carry(from: Socket, to: Socket): Promise<void> {
    const { delayMs = 0, bytesPerSecond = Number.POSITIVE_INFINITY, lostEach } = this.#quality;
    try {
      for await (const chunk of from as AsyncIterable<Buffer>) {
        if (this.#unheard.has(from)) continue;
        for (let at = 0; at < chunk.length; at += PIECE_BYTES) {
          const piece = chunk.subarray(at, at + PIECE_BYTES);
          await delay((piece.length / bytesPerSecond) * 1_000);
          if (lostEach !== undefined && ++this.#pieces % lostEach === 0) await delay(SENT_AGAIN_MS);
          setTimeout(() => to.write(piece), delayMs);
        }
      }
      setTimeout(() => to.end(), delayMs);
    } catch {
      to.destroy();
    }
  }
}
