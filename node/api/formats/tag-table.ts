/**
 * Number of 32-bit words stored for each tag. Every anchor carries at least this many; see `SHORT_TAG_BYTES`.
 */
const TAG_WORDS = 2;
const FREE = -1;
const SLOTS_FIRST = 1 << 10;

/**
 * Maps the first 8 bytes of a writer's search tags to their records' sequences. It uses open addressing in
 * typed arrays, because a lifetime's chart has hundreds of thousands of tags. Tags are pseudorandom, so the
 * first word serves as the hash. The first entry for a tag wins, so padding that repeats a tag has no effect.
 */
export class TagTable {
  #tags = new Int32Array(SLOTS_FIRST * TAG_WORDS);
  #sequences = new Int32Array(SLOTS_FIRST).fill(FREE);
  #count = 0;

  get size(): number {
    return this.#count;
  }

  /** Adds the tag that starts at word `at`. */
  add(tags: Int32Array, at: number, sequence: number): void {
    if (this.#count * 2 >= this.#sequences.length) this.#grow();
    const slot = this.#slotOf(tags, at);
    if (this.#sequences[slot] !== FREE) return;
    for (let i = 0; i < TAG_WORDS; i++) this.#tags[slot * TAG_WORDS + i] = tags[at + i] as number;
    this.#sequences[slot] = sequence;
    this.#count += 1;
  }

  /** Returns a copy with only the tags whose sequence is below `end`. */
  before(end: number): TagTable {
    const left = new TagTable();
    left.#take(this.#tags, this.#sequences, end);
    return left;
  }

  /** Each tag's words followed by its sequence, for `TagTable.from`. */
  entries(): Int32Array {
    const entries = new Int32Array(this.#count * (TAG_WORDS + 1));
    let at = 0;
    for (const [slot, sequence] of this.#sequences.entries()) {
      if (sequence === FREE) continue;
      for (let i = 0; i < TAG_WORDS; i++) entries[at++] = this.#tags[slot * TAG_WORDS + i] as number;
      entries[at++] = sequence;
    }
    return entries;
  }

  static from(entries: Int32Array): TagTable {
    const table = new TagTable();
    for (let at = 0; at < entries.length; at += TAG_WORDS + 1)
      table.add(entries, at, entries[at + TAG_WORDS] as number);
    return table;
  }

  /** The sequence of the record with the tag at `at`; -1 when there is none. */
  find(tags: Int32Array, at: number): number {
    return this.#sequences[this.#slotOf(tags, at)] as number;
  }

  /** The slot that holds the tag, or the free slot where it would be inserted. */
  #slotOf(tags: Int32Array, at: number): number {
    const mask = this.#sequences.length - 1;
    let slot = (tags[at] as number) & mask;
    while (this.#sequences[slot] !== FREE && !this.#isAt(slot, tags, at)) slot = (slot + 1) & mask;
    return slot;
  }

  #isAt(slot: number, tags: Int32Array, at: number): boolean {
    const slotOffset = slot * TAG_WORDS;
    for (let i = 0; i < TAG_WORDS; i++) if (this.#tags[slotOffset + i] !== tags[at + i]) return false;
    return true;
  }

  #grow(): void {
    const [tags, sequences] = [this.#tags, this.#sequences];
    this.#tags = new Int32Array(tags.length * 2);
    this.#sequences = new Int32Array(sequences.length * 2).fill(FREE);
    this.#count = 0;
    this.#take(tags, sequences, Number.POSITIVE_INFINITY);
  }

  #take(tags: Int32Array, sequences: Int32Array, end: number): void {
    for (const [slot, sequence] of sequences.entries())
      if (sequence !== FREE && sequence < end) this.add(tags, slot * TAG_WORDS, sequence);
  }
}
