/**
 * A value for each of the last few heights. Not a map: V8 links the table that a map has outgrown, or was cleared of, to its
 * next one, with all that was in it. Once one such table is old, everything that passes through the map outlives the young
 * collections. For the same reason, maps that are emptied with each block are made anew.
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

  /** Gives the value that makes room for it. */
  put(height: number, value: T): T | undefined {
    const place = height % this.#slots.length;
    const former = this.#slots[place];
    this.#slots[place] = { height, value };
    return former?.value;
  }
}
