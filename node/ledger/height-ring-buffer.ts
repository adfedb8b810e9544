/**
 * Holds a value for each of the last few heights. It avoids a Map because V8 links a map's outgrown or
 * cleared hash table, with all its contents, to the table that replaces it. Once one such table is in the old
 * generation, every value that passes through the map survives minor garbage collections. For the same
 * reason, maps that are emptied with each block are replaced instead of cleared.
 */
export class HeightRingBuffer<T> {
  readonly #slots: ({ readonly height: number; readonly value: T } | undefined)[];

  constructor(count: number) {
    this.#slots = Array.from({ length: count }, () => undefined);
  }

  at(height: number): T | undefined {
    const slot = this.#slots[height % this.#slots.length];
    return slot?.height === height ? slot.value : undefined;
  }

  /** Stores a value, and returns the one that it evicts. */
  put(height: number, value: T): T | undefined {
    const place = height % this.#slots.length;
    const former = this.#slots[place];
    this.#slots[place] = { height, value };
    return former?.value;
  }
}
