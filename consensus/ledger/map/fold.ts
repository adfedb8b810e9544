import type { PageCache } from './page-cache.ts';
import { PageContent } from './page-content.ts';
import { below, PagePart, StoredPage } from './page-tree.ts';
import { Branch, Folded, Leaf, PAGE_WEIGHT_MAX, type Tree } from './tree.ts';
import { copyWords } from './tree-hash.ts';

/** The factor by which the maximum weight of a page's subtree grows from one layer to the next. */
const FANOUT = 64;
/** Minimum weight for a subtree to get its own page. Lighter ones are stored inline in the page above. */
const ALONE_WEIGHT_MIN = PAGE_WEIGHT_MAX / 8;

/**
 * Writes a tree to pages incrementally, reusing the pages of unchanged subtrees. Page boundaries depend only on
 * weights: on layer 0 a page holds a largest subtree that fits into one page, and each layer above holds subtrees of up
 * to FANOUT times the weight of the layer below.
 */
export class Folder {
  readonly #pages: PageCache;
  readonly #tree: Tree | null;
  /** The subtrees that need a new page. The first `#written` of them are done. */
  readonly #changed: Tree[] = [];
  #written = 0;
  /** The numbers of the existing pages that are reused. */
  readonly #kept = new Set<number>();

  /** The root page, once all pages are written; null for the empty tree. */
  top: StoredPage | null = null;

  constructor(pages: PageCache, tree: Tree | null) {
    this.#pages = pages;
    this.#tree = tree;
    this.#find(tree, Number.POSITIVE_INFINITY);
  }

  /** Writes up to `pagesMax` pages. @returns whether the whole tree is written */
  write(pagesMax: number): boolean {
    const end = Math.min(this.#written + pagesMax, this.#changed.length);
    for (; this.#written < end; this.#written++) this.#store(this.#changed[this.#written] as Tree);
    if (end < this.#changed.length) return false;
    this.top = this.#tree && this.#store(this.#tree);
    return true;
  }

  /** The numbers of a former tree's pages that the written tree no longer uses. */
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

  /** Collects the subtrees that need a new page below a page of `layer`, children before their parents. */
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
    // Reuse the page that `changedPage` has already serialized.
    if (tree instanceof PagePart && tree.isWhole && !tree.page.hasPages) return tree.page.bytes;
    const content = new PageContent();
    this.#gather(tree, layerOf(tree), content);
    return content.bytes();
  }

  /** Adds a subtree to a page of `layer`, as a reference if the subtree has its own page. */
  #gather(tree: Tree, layer: number, content: PageContent): void {
    if (hasPage(tree, layer)) content.add(this.#store(tree));
    else if (tree instanceof Leaf) content.add(tree);
    else if (tree instanceof PagePart) {
      // The part comes from a page of this layer or a higher one, so its items can be copied as they are.
      tree.stored = undefined;
      for (const number of tree.page.numbers(tree.from, tree.to)) this.#kept.add(number);
      content.add(tree);
    } else if (tree instanceof Folded) {
      // The subtree had its own page, and is now inlined into this one.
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

/** Returns the same tree with each stored subtree replaced by a reference to its page, which frees its memory. */
export function folded(tree: Tree): Tree {
  if (tree instanceof PagePart) return tree.stored ?? tree;
  if (!(tree instanceof Branch)) return tree;
  if (tree.stored !== undefined) return tree.stored;
  const [left, right] = [folded(tree.left), folded(tree.right)];
  return left === tree.left && right === tree.right ? tree : new Branch(tree.bit, left, right, tree);
}

/** Whether a subtree gets its own page when its parent page is on `layer`. */
const hasPage = (tree: Tree, layer: number): boolean =>
  layerOf(tree) < layer && tree.weight >= ALONE_WEIGHT_MIN;

function layerOf({ weight }: Tree): number {
  let layer = 0;
  for (let max = PAGE_WEIGHT_MAX; weight > max; max *= FANOUT) layer++;
  return layer;
}
