import { Page } from './page.ts';
import { PageWriter, type Ends } from './page-writer.ts';
import { bitOf, END_BYTES, KEY_BITS, Leaf, PAGE_WEIGHT_MAX, type Change } from './tree.ts';
import { hashBranch, setWords, zeroWords, type Words } from './tree-hash.ts';

/**
 * Fast path for the most common change in a large state: sets one key within a range of a page's items, by
 * copying their bytes and rehashing only the branches above the key. Returns undefined if the change is a
 * removal or changes nothing, if the page has child pages, or if the result does not fit into a page.
 */
export function changedPage({ page, from, to }: Ends, { key, value }: Change): Page | undefined {
  if (value === null || page.hasPages) return undefined;
  const apart = page.difference(page.beside(key, from, to, KEY_BITS).from, key);
  // Find the subtree from which the key branches off, at bit `apart`. A new key is inserted directly before
  // or after that subtree.
  const beside = page.beside(key, from, to, apart);
  const isPresent = apart === KEY_BITS;
  if (isPresent && page.value(beside.from) === value) return undefined;
  const at = isPresent || bitOf(key, apart) === 0 ? beside.from : beside.to;
  const after = isPresent ? at + 1 : at;
  const size = to - from + 1 - (after - at);
  const payload = page.payloadAt(to) - page.payloadAt(after) + page.payloadAt(at) - page.payloadAt(from);
  if (END_BYTES * size + payload + value.length > PAGE_WEIGHT_MAX) return undefined;
  const leaf = new Leaf(key, value);
  const writer = new PageWriter(size, payload + value.length, false);
  writer.ends({ page, from, to: at });
  writer.leaf(leaf);
  writer.ends({ page, from: after, to });
  const changed = new Page(page.source, writer.bytes);
  hashAbove(writer, changed, 0, size, at - from, leaf);
  return changed;
}

/** Scratch space for one branch at a time, to avoid allocating an object for each hash. */
const above = zeroWords();
const other = zeroWords();

/**
 * Recomputes the branch hashes from a changed `leaf`, which is the page's item at index `end`, up to the root
 * of the subtree of items [from, to). Returns the hash of that root.
 */
function hashAbove(writer: PageWriter, page: Page, from: number, to: number, end: number, leaf: Leaf): Words {
  if (to - from === 1) return leaf;
  const bit = page.branchBit(from, to);
  const middle = page.middle(from, to, bit);
  if (end < middle) {
    const left = hashAbove(writer, page, from, middle, end, leaf);
    hashBranch(above, bit, left, hashOf(page, middle, to));
  } else {
    const right = hashAbove(writer, page, middle, to, end, leaf);
    hashBranch(above, bit, hashOf(page, from, middle), right);
  }
  writer.branch(above, middle);
  return above;
}

function hashOf(page: Page, from: number, to: number): Words {
  if (to - from === 1) return new Leaf(page.key(from), page.value(from));
  setWords(other, page.bytes, page.hashAt(page.middle(from, to, page.branchBit(from, to)) - 1));
  return other;
}
