import type { PageCache } from './page-cache.ts';
import { PageContent } from './page-content.ts';
import { below, PagePart, StoredPage } from './page-tree.ts';
import { Branch, Folded, Leaf, PAGE_WEIGHT_MAX, type Tree } from './tree.ts';
import { copyWords } from './tree-hash.ts';

/** A page of pages holds a subtree of up to so many times the weight of those in a page below it. */
const FANOUT = 64;
/** What weighs less has no page of its own where it lies beside pages. */
const ALONE_WEIGHT_MIN = PAGE_WEIGHT_MAX / 8;

/**
 * Writes a tree as pages, some at a time: those that are there stay, and only what has changed is written. Where a page begins
 * follows from the weights alone: on layer 0 with each largest subtree that fits into a page, on a layer above with each
 * largest one of FANOUT times that weight.
 */
export class Folder {
  readonly #pages: PageCache;
  readonly #tree: Tree | null;
  /** What is to be written, and how much of it is. */
  readonly #changed: Tree[] = [];
  #written = 0;
  /** Numbers of the pages that stay. */
  readonly #kept = new Set<number>();

  /** The page with the top, once all are there; null for the empty tree. */
  top: StoredPage | null = null;

  constructor(pages: PageCache, tree: Tree | null) {
    this.#pages = pages;
    this.#tree = tree;
    this.#find(tree, Number.POSITIVE_INFINITY);
  }

  /** Writes up to so many pages. @returns whether all are there */
  write(pagesMax: number): boolean {
    const end = Math.min(this.#written + pagesMax, this.#changed.length);
    for (; this.#written < end; this.#written++) this.#store(this.#changed[this.#written] as Tree);
    if (end < this.#changed.length) return false;
    this.top = this.#tree && this.#store(this.#tree);
    return true;
  }

  /** Numbers of the pages of a former tree that the written one does without. */
  obsoleteOf(former: StoredPage): number[] {
    const obsolete: number[] = [];
    if (!this.#kept.has(former.number)) this.#addObsolete(former, obsolete);
    return obsolete;
  }

  #addObsolete(former: StoredPage, obsolete: number[]): void {
    obsolete.push(former.number);
    if (layerOf(former) === 0) return;
    const { page } = former;
    for (let end = 0; end < page.size; end++) {
      if (page.isPage(end) && !this.#kept.has(page.numberOf(end)))
        this.#addObsolete(below(page, end), obsolete);
    }
  }

  /** Finds what has no page yet and is to have one below one of this layer: subtrees before what they are part of. */
  #find(tree: Tree | null, layer: number): void {
    if (!(tree instanceof Branch || tree instanceof PagePart) || tree.stored !== undefined) return;
    const own = layerOf(tree);
    const isPage = hasPage(tree, layer);
    if (own > 0 && tree instanceof Branch) {
      this.#find(tree.left, isPage ? own : layer);
      this.#find(tree.right, isPage ? own : layer);
    }
    if (isPage) this.#changed.push(tree);
  }

  #store(tree: Tree): StoredPage {
    const there = tree instanceof Branch || tree instanceof PagePart ? tree.stored : tree;
    if (there instanceof StoredPage && !there.isReleased) {
      this.#kept.add(there.number);
      return there;
    }
    const number = this.#pages.add(this.#bytesOf(tree), tree.h0);
    const sample = tree instanceof Leaf ? tree.key : tree.sample;
    const stored = new StoredPage(this.#pages, number, tree.weight, sample);
    copyWords(stored, tree);
    if (tree instanceof Branch || tree instanceof PagePart) tree.stored = stored;
    return stored;
  }

  #bytesOf(tree: Tree): Uint8Array {
    // As a change has made it.
    if (tree instanceof PagePart && tree.isWhole && !tree.page.hasPages) return tree.page.bytes;
    const content = new PageContent();
    this.#gather(tree, layerOf(tree), content);
    return content.bytes();
  }

  /** Adds a subtree to a page of this layer: as a reference where it has a page of its own. */
  #gather(tree: Tree, layer: number, content: PageContent): void {
    if (hasPage(tree, layer)) content.add(this.#store(tree));
    else if (tree instanceof Leaf) content.add(tree);
    else if (tree instanceof PagePart) {
      // Its ends lie in a page of this layer or a higher one, so they are not heavy enough to be more, nor light enough to be less.
      tree.stored = undefined;
      for (const number of tree.page.numbers(tree.from, tree.to)) this.#kept.add(number);
      content.add(tree);
    } else if (tree instanceof Folded) {
      // It had a page of its own, and has none any more.
      if (tree instanceof StoredPage) tree.release();
      this.#gather(tree.open(), layer, content);
    } else {
      tree.stored = undefined;
      this.#gather(tree.left, layer, content);
      content.join(tree);
      this.#gather(tree.right, layer, content);
    }
  }
}

/** The same tree, with nothing in memory of what is in pages. */
export function folded(tree: Tree): Tree {
  if (tree instanceof PagePart) return tree.stored ?? tree;
  if (!(tree instanceof Branch)) return tree;
  if (tree.stored !== undefined) return tree.stored;
  const [left, right] = [folded(tree.left), folded(tree.right)];
  return left === tree.left && right === tree.right ? tree : new Branch(tree.bit, left, right, tree);
}

/** Has a subtree a page of its own below one of this layer? */
const hasPage = (tree: Tree, layer: number): boolean =>
  layerOf(tree) < layer && tree.weight >= ALONE_WEIGHT_MIN;

function layerOf({ weight }: Tree): number {
  let layer = 0;
  for (let max = PAGE_WEIGHT_MAX; weight > max; max *= FANOUT) layer++;
  return layer;
}
