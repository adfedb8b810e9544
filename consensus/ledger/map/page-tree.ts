import type { Page, PageSource } from './page.ts';
import { changedPage } from './page-change.ts';
import type { Ends } from './page-writer.ts';
import { Branch, Folded, Leaf, type Change } from './tree.ts';
import { setWords, zeroWords } from './tree-hash.ts';

/** The subtree formed by a range of a page's items. */
export class PagePart extends Folded {
  readonly from: number;
  readonly to: number;
  #page: Page | undefined;
  #stored: StoredPage | undefined;
  readonly #bit: number;
  readonly #middle: number;
  #sample: string | undefined;
  #weight: number | undefined;

  constructor(page: Page, from: number, to: number) {
    super();
    this.#page = page;
    this.from = from;
    this.to = to;
    this.#bit = page.branchBit(from, to);
    this.#middle = page.middle(from, to, this.#bit);
    setWords(this, page.bytes, page.hashAt(this.#middle - 1));
  }

  get page(): Page {
    return this.#page ?? (this.#stored as StoredPage).page;
  }

  /** Whether this part covers its whole page. */
  get isWhole(): boolean {
    return this.to - this.from === this.page.size;
  }

  /** The stored page that holds exactly this subtree, if any. */
  get stored(): StoredPage | undefined {
    return this.#stored;
  }

  set stored(stored: StoredPage | undefined) {
    const { page } = this;
    // Once the same bytes are on disk, the copy in memory can be dropped.
    this.#page = stored !== undefined && this.isWhole ? undefined : page;
    this.#stored = stored;
  }

  get sample(): string {
    this.#sample ??= this.page.key(this.from);
    return this.#sample;
  }

  get weight(): number {
    this.#weight ??= this.page.weight(this.from, this.to);
    return this.#weight;
  }

  open(): Branch {
    const { page, from, to } = this;
    return new Branch(this.#bit, subtree(page, from, this.#middle), subtree(page, this.#middle, to), this);
  }

  find(key: string): string | undefined {
    return this.page.find(key, this.from, this.to);
  }

  changed(change: Change): Folded | undefined {
    return changed(this, change);
  }
}

/** A reference to a subtree that has its own page, as the parent page stores it: with its hash and one of its keys. */
export class StoredPage extends Folded {
  readonly source: PageSource;
  readonly number: number;
  readonly weight: number;
  readonly sample: string;
  #released: Page | undefined;

  /** The caller must set the hash. */
  constructor(source: PageSource, number: number, weight: number, sample: string) {
    super();
    this.source = source;
    this.number = number;
    this.weight = weight;
    this.sample = sample;
  }

  get page(): Page {
    return this.#released ?? this.source.page(this.number, this.h0);
  }

  get isReleased(): boolean {
    return this.#released !== undefined;
  }

  /**
   * Call this when the subtree moves into another page. Trees that still hold this reference then read a copy
   * in memory.
   */
  release(): void {
    this.#released = this.page;
  }

  open(): Leaf | Branch {
    const { page } = this;
    const top = subtree(page, 0, page.size);
    if (!(top instanceof Folded)) return top;
    const branch = top.open();
    if (branch instanceof Branch && !this.isReleased) branch.stored = this;
    return branch;
  }

  /** Loads the whole subtree into memory. */
  whole(): Leaf | Branch {
    const { page } = this;
    const tree = whole(page, 0, page.size);
    if (tree instanceof Branch) tree.stored = this;
    return tree;
  }

  find(key: string): string | undefined {
    const { page } = this;
    return page.find(key, 0, page.size);
  }

  changed(change: Change): Folded | undefined {
    const { page } = this;
    return page.size > 1 ? changed({ page, from: 0, to: page.size }, change) : undefined;
  }
}

/** Returns the child page that the item at index `end` refers to. */
export function below(page: Page, end: number): StoredPage {
  const stored = new StoredPage(page.source, page.numberOf(end), page.weightOf(end), page.key(end));
  setWords(stored, page.bytes, page.payloadAt(end) + 16);
  return stored;
}

/** Returns the subtree formed by a page's items [from, to). */
function subtree(page: Page, from: number, to: number): Leaf | Folded {
  if (to - from > 1) return new PagePart(page, from, to);
  return page.isPage(from) ? below(page, from) : new Leaf(page.key(from), page.value(from));
}

/** Like `subtree`, but loads all of it into memory. */
function whole(page: Page, from: number, to: number): Leaf | Branch {
  if (to - from === 1)
    return page.isPage(from) ? below(page, from).whole() : new Leaf(page.key(from), page.value(from));
  const bit = page.branchBit(from, to);
  const middle = page.middle(from, to, bit);
  const hash = zeroWords();
  setWords(hash, page.bytes, page.hashAt(middle - 1));
  return new Branch(bit, whole(page, from, middle), whole(page, middle, to), hash);
}

function changed(ends: Ends, change: Change): Folded | undefined {
  const page = changedPage(ends, change);
  return page && new PagePart(page, 0, page.size);
}
