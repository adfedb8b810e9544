import { abortCause, untilAborted } from './frame-stream.ts';
import type { TransferOptions } from './network.ts';

/** How long a transfer goes on after its last caller has left, so that the caller's retry can join it. */
const LINGER_MS = 15_000;
/** A transfer that has moved fewer bytes ends with its last caller, because starting again loses nothing. */
const LINGER_BYTES_MIN = 16 * 1024;

interface Transfer<T> {
  readonly result: Promise<T>;
  readonly controller: AbortController;
  readonly callers: Set<TransferOptions>;
  readonly state: { bytes: number; linger?: NodeJS.Timeout };
}

/** Runs one transfer for each key. A second caller joins it, and gets its progress and its result. */
export class SharedTransfers<T> {
  readonly #running = new Map<string, Transfer<T>>();

  /** @throws NetworkError `aborted` | `timeout` if the caller's signal fires, and whatever `start` throws */
  async join(
    key: string,
    options: TransferOptions,
    start: (options: Required<TransferOptions>) => Promise<T>,
  ): Promise<T> {
    const { signal } = options;
    if (signal?.aborted) throw abortCause(signal);
    const transfer = this.#running.get(key) ?? this.#start(key, start);
    const caller = { ...options };
    transfer.callers.add(caller);
    clearTimeout(transfer.state.linger);
    try {
      return await (signal === undefined ? transfer.result : untilAborted(transfer.result, signal));
    } finally {
      transfer.callers.delete(caller);
      if (transfer.callers.size === 0 && this.#running.get(key) === transfer) this.#abandon(key, transfer);
    }
  }

  #start(key: string, start: (options: Required<TransferOptions>) => Promise<T>): Transfer<T> {
    const [controller, callers] = [new AbortController(), new Set<TransferOptions>()];
    const state: Transfer<T>['state'] = { bytes: 0 };
    const onProgress = (bytes: number): void => {
      state.bytes += bytes;
      for (const caller of callers) caller.onProgress?.(bytes);
    };
    const result = start({ signal: controller.signal, onProgress }).finally(() => {
      clearTimeout(state.linger);
      if (this.#running.get(key) === transfer) this.#running.delete(key);
    });
    // It may fail after its last caller has left.
    result.catch(() => undefined);
    const transfer = { result, controller, callers, state };
    this.#running.set(key, transfer);
    return transfer;
  }

  #abandon(key: string, { controller, state }: Transfer<T>): void {
    const end = (): void => {
      this.#running.delete(key);
      controller.abort();
    };
    if (state.bytes < LINGER_BYTES_MIN) end();
    else state.linger = setTimeout(end, LINGER_MS).unref();
  }
}
