import { setTimeout as sleep } from 'node:timers/promises';

export interface TrafficCounts {
  requests: number;
  /** Length of the longest chain of requests in which each was sent after the previous one was answered. */
  inSequence: number;
  upBytes: number;
  downBytes: number;
  readonly byRoute: Record<string, number>;
}

const noTraffic = (): TrafficCounts => ({
  requests: 0,
  inSequence: 0,
  upBytes: 0,
  downBytes: 0,
  byRoute: {},
});

/** Counts a client's requests. */
export class Traffic {
  #counts = noTraffic();

  /** Returns the counts since the last call. */
  take(): TrafficCounts {
    const counts = this.#counts;
    this.#counts = noTraffic();
    return counts;
  }

  async count<T>(route: string, request: () => Promise<T>): Promise<T> {
    const counts = this.#counts;
    const depth = counts.inSequence + 1;
    const answer = await request();
    counts.requests += 1;
    counts.byRoute[route] = (counts.byRoute[route] ?? 0) + 1;
    counts.inSequence = Math.max(counts.inSequence, depth);
    return answer;
  }

  /** Wraps the runtime's `fetch` to count requests and add latency. */
  fetch(rttMs: number): typeof fetch {
    return (url, init = {}) => {
      const path = new URL(url as string).pathname
        .replace(/^\/api\/v\d+/, '')
        .replaceAll(/\/(\w{40,}|\d+)/g, '/*');
      return this.count(`${init.method} ${path}`, async () => {
        if (rttMs > 0) await sleep(rttMs);
        const response = await fetch(url, init);
        const bytes = new Uint8Array(await response.arrayBuffer());
        this.#counts.upBytes += Buffer.byteLength((init.body ?? '') as string);
        this.#counts.downBytes += bytes.length;
        // Use a stub reader, because constructing a second Response would be measured as the client's work.
        const parts = [bytes].values();
        const reader = { read: () => Promise.resolve(parts.next()), cancel: () => Promise.resolve() };
        const { ok, status, headers } = response;
        return { ok, status, headers, body: { getReader: () => reader } } as unknown as Response;
      });
    };
  }
}
