import type { BlockBody, Event } from '#consensus/pbft';
import type { CertifiedBytes } from './messages.ts';

/** What of one peer may wait to be handled; more is dropped, and repeated by whoever needs it. */
export const WAITING_MESSAGES_MAX = 1_024;
export const WAITING_BYTES_MAX = 32 * 1024 * 1024;

export type Input =
  | { readonly kind: 'event'; readonly event: Event<BlockBody> }
  | { readonly kind: 'wire'; readonly from: number; readonly bytes: Uint8Array }
  | { readonly kind: 'range'; readonly from: number; readonly blocks: readonly CertifiedBytes[] }
  | { readonly kind: 'tick' };

/** What waits for the driver, in the order in which it came; bounded for each peer. */
export class Inbox {
  readonly #waiting = new Map<number, { messages: number; bytes: number }>();
  #inputs: Input[] = [];

  get isEmpty(): boolean {
    return this.#inputs.length === 0;
  }

  /** Whether blocks of others are being taken one by one. */
  get isInRange(): boolean {
    return this.#inputs[0]?.kind === 'range';
  }

  push(input: Input): void {
    if (input.kind === 'wire') {
      const waiting = this.#waiting.get(input.from) ?? { messages: 0, bytes: 0 };
      this.#waiting.set(input.from, waiting);
      if (waiting.messages >= WAITING_MESSAGES_MAX) return;
      if (waiting.bytes + input.bytes.length > WAITING_BYTES_MAX) return;
      waiting.messages++;
      waiting.bytes += input.bytes.length;
    }
    this.#inputs.push(input);
  }

  /** The rest of a range goes on before anything else. */
  putBack(rest: Input & { kind: 'range' }): void {
    this.#inputs.unshift(rest);
  }

  shift(): Input | undefined {
    const input = this.#inputs.shift();
    const waiting = input?.kind === 'wire' ? this.#waiting.get(input.from) : undefined;
    if (input?.kind === 'wire' && waiting !== undefined) {
      waiting.messages--;
      waiting.bytes -= input.bytes.length;
    }
    return input;
  }

  clear(): void {
    this.#inputs = [];
    this.#waiting.clear();
  }
}
