import type { StateChange } from './ledger-state.ts';
import { bytesToText } from './map/tree.ts';
import type { Get } from './schema/index.ts';

/** Writes on top of a state that stays as it is. Overlays stack: one for the block, one for each transaction. */
export class Overlay {
  readonly #below: Get;
  readonly #writes = new Map<string, StateChange>();

  constructor(below: Get) {
    this.#below = below;
  }

  readonly get: Get = (key) => {
    // Rules read first and write last.
    const written = this.#writes.size === 0 ? undefined : this.#writes.get(bytesToText(key));
    return written === undefined ? this.#below(key) : (written[1] ?? undefined);
  };

  put(key: Uint8Array, value: Uint8Array): void {
    this.#writes.set(bytesToText(key), [key, value]);
  }

  remove(key: Uint8Array): void {
    this.#writes.set(bytesToText(key), [key, null]);
  }

  /** Takes over all writes of an overlay that was stacked on this one. */
  absorb(above: Overlay): void {
    above.#writes.forEach((change, name) => this.#writes.set(name, change));
  }

  /** All writes, sorted by key. */
  changes(): StateChange[] {
    return [...this.#writes.keys()].toSorted().map((name) => this.#writes.get(name) as StateChange);
  }
}
