/**
 * Holds a value for each of the last few heights. It avoids a Map, because V8 links a map's outgrown or
 * cleared table, with all its contents, to the next table. Once one such table is in the old generation,
 * everything that passes through the map survives the young collections. For the same reason, maps that are
 * emptied with each block are replaced instead.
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
