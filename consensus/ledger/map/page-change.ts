import { Page } from './page.ts';
import { PageWriter, type Ends } from './page-writer.ts';
import { bitOf, END_BYTES, KEY_BITS, Leaf, PAGE_WEIGHT_MAX, type Change } from './tree.ts';
import { hashBranch, setWords, zeroWords, type Words } from './tree-hash.ts';

/**
 * What a new value under a key makes of several ends: their bytes in one copy, and only the hashes above the key anew. That is
 * what most changes of a large state are. Undefined where it is more, or nothing.
 */
export function changedPage({ page, from, to }: Ends, { key, value }: Change): Page | undefined {
  if (value === null || page.hasPages) return undefined;
  const apart = page.difference(page.beside(key, from, to, KEY_BITS).from, key);
  // A new key goes before or after everything that has more in common than with it.
  const beside = page.beside(key, from, to, apart);
  const isThere = apart === KEY_BITS;
  if (isThere && page.value(beside.from) === value) return undefined;
  const at = isThere || bitOf(key, apart) === 0 ? beside.from : beside.to;
  const after = isThere ? at + 1 : at;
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

/** Of one branch at a time: no object is made for a hash. */
const above = zeroWords();
const other = zeroWords();

/** Makes the hashes of all branches over the ends [from, to) anew that have this leaf, at this end, below. */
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
