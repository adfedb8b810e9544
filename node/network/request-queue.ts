import { abortCause } from './frame-stream.ts';

/** The waiting requests: how to start each one, and how to tell it of progress. */
type Waiting = Map<() => void, ((bytes: number) => void) | undefined>;

/**
 * Limits this node's concurrent requests of one protocol to the number that each peer accepts. Further
 * requests wait in FIFO order.
 */
export class RequestQueue {
  readonly #max: number;
  readonly #peers = new Map<string, { running: number; waiting: Waiting }>();

  constructor(maxOfPeer: number) {
    this.#max = maxOfPeer;
  }

  /** Tells the waiting requests that those before them have moved bytes. */
  advance(peer: string, bytes: number): void {
    for (const onProgress of this.#peers.get(peer)?.waiting.values() ?? []) onProgress?.(bytes);
  }

  /**
   * @param onProgress called by `advance` while the request waits
   * @throws NetworkError `aborted` | `timeout` if the signal fires while the request waits, and whatever `send` throws
   */
  async run<T>(
    peer: string,
    signal: AbortSignal,
    send: () => Promise<T>,
    onProgress?: (bytes: number) => void,
  ): Promise<T> {
    if (signal.aborted) throw abortCause(signal);
    const line = this.#peers.get(peer) ?? { running: 0, waiting: new Map() as Waiting };
    this.#peers.set(peer, line);
    if (line.running < this.#max) line.running += 1;
    else await turnIn(line.waiting, signal, onProgress);
    try {
      return await send();
    } finally {
      // Hand the slot directly to the next waiting request, so that a new one cannot jump the queue.
      const [next] = line.waiting.keys();
      if (next !== undefined) next();
      else if (--line.running === 0) this.#peers.delete(peer);
    }
  }
}

function turnIn(waiting: Waiting, signal: AbortSignal, onProgress?: (bytes: number) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    const start = (): void => {
      waiting.delete(start);
      signal.removeEventListener('abort', leave);
      resolve();
    };
    const leave = (): void => {
      waiting.delete(start);
      reject(abortCause(signal));
    };
    waiting.set(start, onProgress);
    signal.addEventListener('abort', leave, { once: true });
  });
}
