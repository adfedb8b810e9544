import type { Connection, StreamMuxerFactory } from '@libp2p/interface';
import { yamux, type YamuxMuxerInit } from '@libp2p/yamux';
import { NetworkError } from './network-error.ts';
import { Pacer } from './pacer.ts';
import { RateMeter } from './rate-meter.ts';

/** The traffic of one connection, across all its streams. */
export class Link {
  readonly sent = new RateMeter();
  readonly received = new RateMeter();
  readonly pacer: Pacer;
  /** Requests in progress, in both directions. */
  requests = 0;
  #hasReceived = false;
  #chunkAtMs = 0;

  constructor(ping: () => Promise<unknown>) {
    this.pacer = new Pacer({ ping, onSample: (bytes, ms) => this.sent.add(bytes, ms) });
  }

  /** Called for all bytes that arrive, even part of a yamux frame. */
  readonly onBytes = (): void => void (this.#hasReceived = true);

  /** Called for each chunk of a request or a response. The wait for a message's first chunk is not the line's. */
  onChunk(bytes: number, isFirst: boolean): void {
    const nowMs = performance.now();
    if (!isFirst) this.received.add(bytes, nowMs - this.#chunkAtMs);
    this.#chunkAtMs = nowMs;
  }

  /** Whether any bytes have arrived since the last call. */
  hasReceived(): boolean {
    const hasReceived = this.#hasReceived;
    this.#hasReceived = false;
    return hasReceived;
  }
}

/** Gives each connection a `Link`. libp2p exposes neither a connection's muxer nor its bytes, so this wraps yamux. */
export class Links {
  /** Keyed by the muxer's array of streams, which is all that a connection shows of its muxer. */
  readonly #links = new WeakMap<object, Link>();

  muxer(init: YamuxMuxerInit): () => StreamMuxerFactory {
    return () => {
      // The pacer's ping would join a keep-alive that is under way, and measure too short a round trip.
      // `Reconnector` detects dead connections.
      const factory = yamux({ ...init, enableKeepAlive: false })();
      const create = factory.createStreamMuxer.bind(factory);
      factory.createStreamMuxer = (encrypted) => {
        const muxer = create(encrypted);
        // The ping gets no signal: yamux closes the connection if an abandoned ping is answered after all.
        const link = new Link(() => muxer.ping());
        encrypted.addEventListener('message', link.onBytes);
        encrypted.addEventListener('close', () => link.pacer.close());
        this.#links.set(muxer.streams, link);
        return muxer;
      };
      return factory;
    };
  }

  of(connection: Connection): Link {
    const link = this.#links.get(connection.streams);
    if (link === undefined) throw new NetworkError('not-connected');
    return link;
  }
}
