import type { BlockBody, Event } from '#consensus/pbft';
import type { GossipedBlock } from './block-gossip.ts';
import type { CertifiedBytes } from './messages.ts';

/**
 * Maximum pending messages from one peer. Further ones are dropped, and the protocol resends what is needed.
 */
export const INBOX_MESSAGES_MAX = 1_024;
export const INBOX_BYTES_MAX = 32 * 1024 * 1024;

export type DriverInput =
  | { readonly kind: 'event'; readonly event: Event<BlockBody> }
  | { readonly kind: 'wire'; readonly from: number; readonly bytes: Uint8Array }
  | { readonly kind: 'range'; readonly from: number; readonly blocks: readonly CertifiedBytes[] }
  | { readonly kind: 'gossip'; readonly block: GossipedBlock }
  | { readonly kind: 'tick' };

/** The driver's pending inputs in order of arrival, with a limit for each peer. */
export class DriverInbox {
  readonly #waiting = new Map<number, { messages: number; bytes: number }>();
  #inputs: DriverInput[] = [];

  get isEmpty(): boolean {
    return this.#inputs.length === 0;
  }

  /** Whether a range of blocks from a peer is being applied. */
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

  /** Queues the rest of a range ahead of all other inputs. */
  requeue(rest: DriverInput & { kind: 'range' }): void {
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
