/**
 * Collections that drop their oldest entry when they are full. Reading or replacing an entry does not change
 * its position, so eviction depends only on insertion order; delete and re-add an entry to make it the
 * newest. Dropped values are not zeroed.
 */

export class BoundedMap<K, V> extends Map<K, V> {
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    super();
    this.#sizeMax = sizeMax;
  }

  override set(key: K, value: V): this {
    super.set(key, value);
    if (this.size > this.#sizeMax) dropOldest(this);
    return this;
  }
}

export class BoundedSet<T> extends Set<T> {
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    super();
    this.#sizeMax = sizeMax;
  }

  override add(value: T): this {
    super.add(value);
    if (this.size > this.#sizeMax) dropOldest(this);
    return this;
  }
}

function dropOldest<K>(collection: Map<K, unknown> | Set<K>): void {
  const oldest = collection.keys().next();
  if (!oldest.done) collection.delete(oldest.value);
}
