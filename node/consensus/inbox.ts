import type { BlockBody, Event } from '#consensus/pbft';
import type { GossipedBlock } from './block-gossip.ts';
import type { CertifiedBytes } from './messages.ts';

/** What of one peer may wait to be handled; more is dropped, and repeated by whoever needs it. */
export const INBOX_MESSAGES_MAX = 1_024;
export const INBOX_BYTES_MAX = 32 * 1024 * 1024;

export type DriverInput =
  | { readonly kind: 'event'; readonly event: Event<BlockBody> }
  | { readonly kind: 'wire'; readonly from: number; readonly bytes: Uint8Array }
  | { readonly kind: 'range'; readonly from: number; readonly blocks: readonly CertifiedBytes[] }
  | { readonly kind: 'gossip'; readonly block: GossipedBlock }
  | { readonly kind: 'tick' };

/** What waits for the driver, in the order in which it came; bounded for each peer. */
export class DriverInbox {
  readonly #waiting = new Map<number, { messages: number; bytes: number }>();
  #inputs: DriverInput[] = [];

  get isEmpty(): boolean {
    return this.#inputs.length === 0;
  }

  /** Whether blocks of others are being taken one by one. */
  get isInRange(): boolean {
    return this.#inputs[0]?.kind === 'range';
  }

  push(input: DriverInput): void {
    if (input.kind === 'wire') {
      const waiting = this.#waiting.get(input.from) ?? { messages: 0, bytes: 0 };
      this.#waiting.set(input.from, waiting);
      if (waiting.messages >= INBOX_MESSAGES_MAX) return;
      if (waiting.bytes + input.bytes.length > INBOX_BYTES_MAX) return;
      waiting.messages++;
      waiting.bytes += input.bytes.length;
    }
    this.#inputs.push(input);
  }

  /** The rest of a range goes on before anything else. */
  putBack(rest: DriverInput & { kind: 'range' }): void {
    this.#inputs.unshift(rest);
  }

  shift(): DriverInput | undefined {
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
