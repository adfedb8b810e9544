/** The Minimal Lower Layer Protocol, release 1: each message is framed as 0x0B, its bytes, 0x1C, 0x0D. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type BlockList, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import { MESSAGE_BYTES_MAX } from '#client/clinical/hl7';

const [START, END, CR] = [0x0b, 0x1c, 0x0d];
const CONNECTIONS_MAX = 32;
/** Senders keep a connection open for days, so only an unfinished frame has a deadline. */
const FRAME_MS_MAX = 120_000;
const KEEP_ALIVE_MS = 60_000;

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
        .subarray(0, MESSAGE_BYTES_MAX + 1 - this.#length);
      const length = this.#length + part.length;
      if (length > this.#buffer.length)
        this.#buffer = Buffer.concat([this.#buffer], Math.min(2 * length, MESSAGE_BYTES_MAX + 1));
      this.#buffer.set(part, this.#length);
      this.#length = length;
      if (end < 0) return;
      const frame = this.#buffer.subarray(0, length);
      // A sender that gave up on one message and began another must not have them joined.
      if (frame.includes('\vMSH')) throw new RangeError('an unfinished MLLP frame');
      this.#buffer = undefined;
      at = end;
      yield frame;
    }
  }
}

export interface MllpServerInit {
  readonly host: string;
  /** 0 for any. */
  readonly port: number;
  /** The addresses that may connect; by default all that can reach the host. */
  readonly senders?: BlockList | undefined;
  /** @returns the acknowledgement, if the sender wants one */
  receive(message: Uint8Array): Uint8Array | undefined;
  onDropped(address: string | undefined, reason: 'not-allowed' | 'too-many' | 'not-mllp' | 'timed-out'): void;
}

export class MllpServer {
  readonly #init: MllpServerInit;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer({
    allowHalfOpen: true,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: KEEP_ALIVE_MS,
  });

  constructor(init: MllpServerInit) {
    this.#init = init;
    this.#server.maxConnections = CONNECTIONS_MAX;
    this.#server.on('drop', (peer) => init.onDropped(peer?.remoteAddress, 'too-many'));
    this.#server.on('connection', (socket) => void this.#serve(socket));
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

  async #serve(socket: Socket): Promise<void> {
    const { senders, receive, onDropped } = this.#init;
    const { remoteAddress = '', remoteFamily } = socket;
    const drop = (reason: Parameters<typeof onDropped>[1]): void => {
      onDropped(remoteAddress, reason);
      socket.destroy();
    };
    if (senders?.check(remoteAddress, remoteFamily === 'IPv6' ? 'ipv6' : 'ipv4') === false)
      return drop('not-allowed');
    const reader = new FrameReader();
    const deadline = setTimeout(() => reader.isInFrame && drop('timed-out'), FRAME_MS_MAX);
    async function* answers(): AsyncGenerator<Uint8Array> {
      for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
        if (!reader.isInFrame) deadline.refresh();
        for (const frame of reader.read(chunk as Buffer)) {
          if (socket.destroyed) return;
          deadline.refresh();
          const answer = receive(frame);
          if (answer !== undefined)
            yield Buffer.concat([Uint8Array.of(START), answer, Uint8Array.of(END, CR)]);
          // Each message waits for the disk, and a burst of them must not stall the FHIR server.
          await setImmediate();
        }
      }
    }
    this.#sockets.add(socket);
    try {
      await pipeline(answers, socket);
    } catch (error) {
      // After any other failure the sender reconnects, and repeats what was not acknowledged.
      if (error instanceof RangeError) drop('not-mllp');
    } finally {
      clearTimeout(deadline);
      this.#sockets.delete(socket);
      socket.destroy();
    }
  }
}
