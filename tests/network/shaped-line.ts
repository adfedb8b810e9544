import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

const PIECE_BYTES = 8_192;
/** Unused time that a line keeps, so that late timers do not lower its rate. */
const BURST_MS = 50;

/** A member's internet line. All its connections share the upload, and nothing limits the download. */
export class ShapedLine {
  mbitPerSecond = Number.POSITIVE_INFINITY;
  /** One-way latency. */
  delayMs = 0;
  /** Bytes sent, for each line at the other end. */
  readonly #sent = new Map<ShapedLine, number>();
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  /** The sockets of the connections that this member has opened, for each line at the other end. */
  readonly #links = new Map<ShapedLine, Socket[]>();
  readonly #cut = new Set<ShapedLine>();
  #freeAtMs = 0;

  sentTo(other: ShapedLine): number {
    return this.#sent.get(other) ?? 0;
  }

  /** Opens a relay on loopback, through which this member reaches another's port. Returns its address. */
  async relayTo(other: ShapedLine, port: number): Promise<string> {
    const server = createServer({ noDelay: true }, (near) => {
      if (this.#cut.has(other) || other.#cut.has(this)) return void near.destroy();
      const far = connect({ port, host: '127.0.0.1', noDelay: true });
      for (const socket of [near, far]) this.#sockets.add(socket.on('error', () => socket.destroy()));
      this.#links.set(other, [...(this.#links.get(other) ?? []), near, far]);
      void this.#carry(near, far, other);
      void other.#carry(far, near, this);
    });
    this.#servers.push(server);
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    return `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`;
  }

  /** Ends and refuses all connections between the two members, until `mend`. */
  cutFrom(other: ShapedLine): void {
    this.#cut.add(other);
    for (const socket of [...(this.#links.get(other) ?? []), ...(other.#links.get(this) ?? [])])
      socket.destroy();
  }

  mend(): void {
    this.#cut.clear();
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #carry(from: Socket, to: Socket, other: ShapedLine): Promise<void> {
    try {
      for await (const chunk of from as AsyncIterable<Buffer>)
        for (let at = 0; at < chunk.length; at += PIECE_BYTES) {
          const piece = chunk.subarray(at, at + PIECE_BYTES);
          const startMs = Math.max(this.#freeAtMs, performance.now() - BURST_MS);
          this.#freeAtMs = startMs + piece.length / (125 * this.mbitPerSecond);
          const waitMs = this.#freeAtMs - performance.now();
          if (waitMs > 0) await delay(waitMs);
          this.#sent.set(other, this.sentTo(other) + piece.length);
          if (this.delayMs === 0) to.write(piece);
          else setTimeout(() => to.write(piece), this.delayMs);
        }
    } catch {
      // The connection has broken, which the other end learns below.
    }
    setTimeout(() => to.end(), this.delayMs);
  }
}
