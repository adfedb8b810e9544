import { abortCause } from './frame-stream.ts';

/**
 * Limits this node's concurrent requests of one protocol to the number that each peer accepts. Further
 * requests wait in FIFO order.
 */
export class RequestQueue {
  readonly #max: number;
  readonly #peers = new Map<string, { running: number; waiting: Set<() => void> }>();

  constructor(maxOfPeer: number) {
    this.#max = maxOfPeer;
  }

  /** @throws NetworkError `aborted` | `timeout` if the signal fires while the request waits, and whatever `send` throws */
  async run<T>(peer: string, signal: AbortSignal, send: () => Promise<T>): Promise<T> {
    if (signal.aborted) throw abortCause(signal);
    const line = this.#peers.get(peer) ?? { running: 0, waiting: new Set() };
    this.#peers.set(peer, line);
    if (line.running < this.#max) line.running += 1;
    else await turnIn(line.waiting, signal);
    try {
      return await send();
    } finally {
      // Hand the slot directly to the next waiting request, so that a new one cannot jump the queue.
      const [next] = line.waiting;
      if (next !== undefined) next();
      else if (--line.running === 0) this.#peers.delete(peer);
    }
  }
}

function turnIn(waiting: Set<() => void>, signal: AbortSignal): Promise<void> {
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
    waiting.add(start);
    signal.addEventListener('abort', leave, { once: true });
  });
}
