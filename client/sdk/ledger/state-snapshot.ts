/**
 * One fresh proof that serves all the reads that prepare a write. A snapshot belongs to one call and is
 * requested after that call began. It serves only a read that it covers completely, so the values of a read
 * never come from two heights. It closes as soon as it may be outdated: when the client sends a transaction,
 * when any other response contradicts it, or after `SNAPSHOT_AGE_MS_MAX`. Reads then go to the node again.
 */
import { equalBytes } from '#crypto';
import type { Header } from '#consensus';
import type { CallOptions } from '../transport/call-options.ts';

/** Limits how long a write may wait behind others before it proves its keys again. */
export const SNAPSHOT_AGE_MS_MAX = 5_000;

type Values = ReadonlyMap<string, Uint8Array | undefined>;

interface Answer {
  readonly height: number;
  readonly header: Header | null;
  readonly values: Values;
}

export class StateSnapshot {
  /** The hex keys that were read while the snapshot was open, including those that it did not contain. */
  readonly asked = new Set<string>();
  readonly #expiresAtMs = performance.now() + SNAPSHOT_AGE_MS_MAX;
  #answer: Answer | undefined;
  #isClosed = false;

  fill(answer: Answer): void {
    this.#answer = answer;
  }

  get isOpen(): boolean {
    return !this.#isClosed && performance.now() <= this.#expiresAtMs;
  }

  covering(names: readonly string[]): Answer | undefined {
    if (!this.isOpen) return undefined;
    for (const name of names) this.asked.add(name);
    return names.every((name) => this.#answer?.values.has(name)) ? this.#answer : undefined;
  }

  closeIfContradicted(other: Values): void {
    for (const [name, mine] of this.#answer?.values ?? []) {
      if (!other.has(name)) continue;
      const theirs = other.get(name);
      if (mine && theirs ? !equalBytes(mine, theirs) : mine !== theirs) this.close();
    }
  }

  close(): void {
    this.#isClosed = true;
  }
}

/**
 * A symbol is used as the key because it survives object spread and does not appear in the public options
 * type.
 */
const SNAPSHOT = Symbol('snapshot');
type SnapshotOptions = CallOptions & { readonly [SNAPSHOT]?: StateSnapshot | undefined };

export const snapshotOf = (options: CallOptions): StateSnapshot | undefined =>
  (options as SnapshotOptions)[SNAPSHOT];

export function withSnapshot(options: CallOptions, snapshot: StateSnapshot | undefined): CallOptions {
  const extended: SnapshotOptions = { ...options, [SNAPSHOT]: snapshot };
  return extended;
}
