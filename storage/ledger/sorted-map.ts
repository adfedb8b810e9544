/** Maximum keys in a run, which bounds how many an insertion has to shift. */
const RUN_KEYS_MAX = 512;
/** New keys are inserted in batches, because each single insertion would load the runs from memory again. */
const UNSORTED_MAX = 256;

/** A map with string keys that can be iterated in key order from any key. */
export class SortedMap<V> {
  readonly #values = new Map<string, V>();
  /** The keys in order, split into non-empty runs. */
  readonly #runs: string[][] = [];
  /** Keys that are not in a run yet. */
  #unsorted: string[] = [];

  get(key: string): V | undefined {
    return this.#values.get(key);
  }

  set(key: string, value: V): void {
    const { size } = this.#values;
    const isNew = this.#values.set(key, value).size > size;
    if (isNew && this.#unsorted.push(key) >= UNSORTED_MAX) this.#sort();
  }

  delete(key: string): void {
    if (!this.#values.delete(key)) return;
    this.#sort();
    const at = this.#runOf(key);
    const run = this.#runs[at] ?? [];
    run.splice(placeIn(run, key), 1);
    if (run.length === 0) this.#runs.splice(at, 1);
  }

  /** The entries from `key` on. The map must not change during the iteration. */
  *from(key: string): Generator<[key: string, value: V]> {
    this.#sort();
    for (let at = this.#runOf(key); at < this.#runs.length; at += 1) {
      const run = this.#runs[at] ?? [];
      for (let i = placeIn(run, key); i < run.length; i += 1) {
        const found = run[i] ?? '';
        yield [found, this.#values.get(found) as V];
      }
    }
  }

  #sort(): void {
    if (this.#unsorted.length === 0) return;
    for (const key of this.#unsorted) this.#insert(key);
    this.#unsorted = [];
  }

  #insert(key: string): void {
    const at = this.#runOf(key);
    const run = this.#runs[at];
    if (run === undefined) {
      this.#runs.push([key]);
      return;
    }
    run.splice(placeIn(run, key), 0, key);
    if (run.length > RUN_KEYS_MAX) this.#runs.splice(at + 1, 0, run.splice(RUN_KEYS_MAX / 2));
  }

  /** The last run that starts at or before `key`, or else the first run. */
  #runOf(key: string): number {
    let [low, high] = [0, this.#runs.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#runs[middle]?.[0] ?? '') <= key) low = middle + 1;
      else high = middle;
    }
    return Math.max(0, low - 1);
  }
}

/** The key's index in a run, or where it would be inserted. */
function placeIn(run: readonly string[], key: string): number {
  let [low, high] = [0, run.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((run[middle] ?? '') < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
