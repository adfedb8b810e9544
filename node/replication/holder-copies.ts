import type { CID } from '#crypto';
import { NetworkError } from '../network/network-error.ts';
import type { TransferOptions } from '../network/network.ts';

/**
 * Maximum copies to one holder that have been running for longer than `LATE_MS`. Uploads do not wait for every
 * holder, so copies to one with a slow line would otherwise pile up. Repair sends those that are refused.
 */
const LATE_COPIES_MAX = 64;
const LATE_MS = 30_000;

interface Copy {
  readonly startedAtMs: number;
  readonly onProgress: TransferOptions['onProgress'];
  readonly done: Promise<unknown>;
}

/** The copies that are on their way to one holder. */
export class HolderCopies {
  /** Oldest first. */
  readonly #running = new Set<Copy>();
  /** The newest copy of each link. */
  readonly #byLink = new Map<string, Copy>();

  /** Reports bytes to every copy, because a copy that waits for its turn advances with those before it. */
  readonly onProgress = (bytes: number): void => {
    for (const copy of this.#running) copy.onProgress?.(bytes);
  };

  /**
   * Runs `send` after the running copies of any of the same links. A retry or a repair then finds the blocks
   * at the holder, instead of sending them a second time.
   *
   * @throws NetworkError `busy`, and the error of `send` or of a copy that it waited for
   */
  async run<T>(cids: readonly CID[], { onProgress }: TransferOptions, send: () => Promise<T>): Promise<T> {
    const startedAtMs = performance.now();
    if (this.#countLate(startedAtMs) >= LATE_COPIES_MAX) throw new NetworkError('busy');
    const links = cids.map(String);
    const done = Promise.all(links.flatMap((link) => this.#byLink.get(link)?.done ?? [])).then(send);
    const copy = { startedAtMs, onProgress, done };
    this.#running.add(copy);
    for (const link of links) this.#byLink.set(link, copy);
    try {
      return await done;
    } finally {
      this.#running.delete(copy);
      for (const link of links) if (this.#byLink.get(link) === copy) this.#byLink.delete(link);
    }
  }

  #countLate(nowMs: number): number {
    let late = 0;
    for (const { startedAtMs } of this.#running) {
      if (nowMs - startedAtMs <= LATE_MS) break;
      late += 1;
    }
    return late;
  }
}
