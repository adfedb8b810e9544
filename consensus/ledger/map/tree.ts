import { sha256 } from '#crypto';
import { copyWords, hashBranch, hashLeaf, type Words } from './tree-hash.ts';

/**
 * A persistent crit-bit tree (D. J. Bernstein; "PATRICIA" without the skip counts): a binary radix tree in which
 * every branch has two children, so n keys have exactly n - 1 branches and every leaf lies at its shortest unique
 * prefix. A branch stands for the first bit in which its keys differ, and its hash commits to that bit. The shape
 * follows from the set of keys alone. Nodes are never changed after they were made: versions share structure.
 *
 * Keys are 32 bytes and kept, like values, as one-byte strings: 48 bytes of memory for a key, where a Uint8Array
 * would take about 200. A string is compared bytewise with `<`, since all its characters are below 256.
 */
export type Tree = Leaf | Branch | Folded;

export const KEY_BYTES = 32;
/**
 * The bytes that an entry takes in a page (`page.ts`) besides its value: the key, a hash and the value's end offset.
 */
export const END_BYTES = KEY_BYTES + 32 + 4;
/** Maximum weight of a subtree that fits into one page. A larger value gets a page to itself. */
export const PAGE_WEIGHT_MAX = 4000;
/** The number of bits in a key, which is greater than any bit index. */
export const KEY_BITS = 8 * KEY_BYTES;

export class Leaf {
  readonly key: string;
  readonly value: string;
  h0 = 0;
  h1 = 0;
  h2 = 0;
  h3 = 0;
  h4 = 0;
  h5 = 0;
  h6 = 0;
  h7 = 0;

  constructor(key: string, value: string) {
    this.key = key;
    this.value = value;
    hashLeaf(this, textToBytes(key), sha256(textToBytes(value)));
  }

  get weight(): number {
    return Math.min(END_BYTES + this.value.length, PAGE_WEIGHT_MAX);
  }
}

export class Branch {
  readonly bit: number;
  readonly left: Tree;
  readonly right: Tree;
  /** Any one of the subtree's keys, which supplies the prefix that they all share. */
  readonly sample: string;
  #weight = 0;
  /** The page that stores this subtree, if any. */
  stored: Folded | undefined = undefined;
  h0 = 0;
  h1 = 0;
  h2 = 0;
  h3 = 0;
  h4 = 0;
  h5 = 0;
  h6 = 0;
  h7 = 0;

  /** @param known the branch's hash, if it is already known */
  constructor(bit: number, left: Tree, right: Tree, known?: Words) {
    this.bit = bit;
    this.left = left;
    this.right = right;
    this.sample = left instanceof Leaf ? left.key : left.sample;
    if (known === undefined) hashBranch(this, bit, left, right);
    else copyWords(this, known);
  }

  /**
   * The total weight of the subtree's entries, which decides page boundaries (`fold.ts`). It is lazy, as most branches
   * never need it.
   */
  get weight(): number {
    if (this.#weight === 0) this.#weight = this.left.weight + this.right.weight;
    return this.#weight;
  }
}

/**
 * A subtree that is stored in a page (`page.ts`) rather than as nodes. Its hash is known, and `open` expands its root.
 */
export abstract class Folded {
  h0 = 0;
  h1 = 0;
  h2 = 0;
  h3 = 0;
  h4 = 0;
  h5 = 0;
  h6 = 0;
  h7 = 0;

  /** One of the subtree's keys. */
  abstract readonly sample: string;
  abstract readonly weight: number;
  abstract open(): Leaf | Branch;
  abstract find(key: string): string | undefined;
  /** Applies a change without expanding the subtree. Returns undefined if that is not possible. */
  abstract changed(change: Change): Folded | undefined;
}

/** A value to put under a key, or null to remove the key. */
export interface Change {
  readonly key: string;
  readonly value: string | null;
}

/** A reusable plain array, because engines spread arguments from one twice as fast as from a Uint8Array. */
const keyLetters = Array.from({ length: KEY_BYTES }, () => 0);

/** Converts bytes to a string with one character for each byte. */
export function bytesToText(bytes: Uint8Array): string {
  if (bytes.length === KEY_BYTES) {
    for (let i = 0; i < KEY_BYTES; i++) keyLetters[i] = bytes[i] as number;
    return String.fromCharCode.apply(undefined, keyLetters);
  }
  if (bytes.length <= 4096) return String.fromCharCode.apply(undefined, bytes as unknown as number[]);
  let text = '';
  for (let i = 0; i < bytes.length; i += 4096) text += bytesToText(bytes.subarray(i, i + 4096));
  return text;
}

/** Inverse of `bytesToText`: always a fresh array. */
export function textToBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Returns bit number `bit` of a key. Bit 0 is the most significant bit of the first byte. */
export function bitOf(key: string, bit: number): 0 | 1 {
  return ((key.charCodeAt(bit >> 3) >> (7 - (bit & 7))) & 1) as 0 | 1;
}

/** The value under a key. */
export function find(tree: Tree | null, key: string): string | undefined {
  if (tree === null) return undefined;
  let node = tree;
  while (node instanceof Branch) node = bitOf(key, node.bit) === 0 ? node.left : node.right;
  if (node instanceof Folded) return node.find(key);
  return node.key === key ? node.value : undefined;
}

/** All leaves in ascending order of key. */
export function* leavesOf(tree: Tree | null): Generator<Leaf> {
  const open: Tree[] = tree === null ? [] : [tree];
  for (let node = open.pop(); node !== undefined; node = open.pop()) {
    if (node instanceof Leaf) yield node;
    else if (node instanceof Folded) open.push(node.open());
    else open.push(node.right, node.left);
  }
}

/** The leaf with the greatest key. */
export function lastOf(tree: Tree | null): Leaf | null {
  let node = tree;
  while (node !== null && !(node instanceof Leaf)) node = node instanceof Folded ? node.open() : node.right;
  return node;
}

/**
 * Returns the tree after the changes, which must be sorted by key without duplicates. Every new node is
 * hashed once.
 */
export function update(tree: Tree | null, changes: readonly Change[]): Tree | null {
  return updateRange(tree, changes, 0, changes.length, 0);
}

/** @param same the number of leading bits that the tree's keys and the changes are known to share */
function updateRange(
  tree: Tree | null,
  changes: readonly Change[],
  from: number,
  to: number,
  same: number,
): Tree | null {
  if (from === to) return tree;
  if (tree === null) return newTree(changes, from, to);
  if (tree instanceof Leaf) return updateLeaf(tree, changes.slice(from, to));
  if (tree instanceof Folded) {
    const changed = to - from === 1 ? tree.changed(changes[from] as Change) : undefined;
    if (changed !== undefined) return changed;
    const opened = tree.open();
    const updated = updateRange(opened, changes, from, to, same);
    return updated === opened ? tree : updated;
  }
  // Most branches split on the bit right after their parent's, so their `sample` key need not be loaded.
  const apart = tree.bit === same ? same : firstApart(tree.sample, changes, from, to);
  if (apart >= tree.bit) {
    const middle = splitAt(changes, from, to, tree.bit);
    const left = updateRange(tree.left, changes, from, middle, tree.bit + 1);
    const right = updateRange(tree.right, changes, middle, to, tree.bit + 1);
    if (left === tree.left && right === tree.right) return tree;
    return join(tree.bit, left, right);
  }
  const middle = splitAt(changes, from, to, apart);
  if (bitOf(tree.sample, apart) === 0)
    return join(apart, updateRange(tree, changes, from, middle, apart + 1), newTree(changes, middle, to));
  return join(apart, newTree(changes, from, middle), updateRange(tree, changes, middle, to, apart + 1));
}

/**
 * The first bit in which any change differs from `key`. The changes are sorted, so only the first and last are
 * compared.
 */
function firstApart(key: string, changes: readonly Change[], from: number, to: number): number {
  const first = firstDifference((changes[from] as Change).key, key);
  return to - from > 1 ? Math.min(first, firstDifference((changes[to - 1] as Change).key, key)) : first;
}

function newTree(changes: readonly Change[], from: number, to: number): Tree | null {
  const kept = changes.slice(from, to).filter(isPut);
  return build(kept, 0, kept.length);
}

/** Builds a tree from a leaf and `changes`. A change to the leaf's own key takes precedence. */
function updateLeaf(leaf: Leaf, changes: Change[]): Tree | null {
  const puts = changes.filter(isPut);
  const own = changes.find(({ key }) => key === leaf.key);
  if (own === undefined) {
    const at = puts.findIndex(({ key }) => key > leaf.key);
    puts.splice(at < 0 ? puts.length : at, 0, leaf);
  } else if (own.value === leaf.value) {
    puts[puts.findIndex(({ key }) => key === leaf.key)] = leaf;
  }
  return build(puts, 0, puts.length);
}

interface Put {
  readonly key: string;
  readonly value: string;
}

function isPut(change: Change): change is Put {
  return change.value !== null;
}

/** Builds a tree from sorted, distinct keys. An item that is already a `Leaf` is reused. */
function build(puts: readonly Put[], from: number, to: number): Tree | null {
  const first = puts[from];
  if (from >= to || first === undefined) return null;
  if (to - from === 1) return first instanceof Leaf ? first : new Leaf(first.key, first.value);
  const bit = firstDifference(first.key, (puts[to - 1] as Put).key);
  const middle = splitAt(puts, from, to, bit);
  return join(bit, build(puts, from, middle), build(puts, middle, to));
}

function join(bit: number, left: Tree | null, right: Tree | null): Tree | null {
  if (left === null) return right;
  return right === null ? left : new Branch(bit, left, right);
}

/** The first bit in which two keys differ; KEY_BITS when they are the same. */
function firstDifference(a: string, b: string): number {
  for (let i = 0; i < KEY_BYTES; i++) {
    const difference = a.charCodeAt(i) ^ b.charCodeAt(i);
    if (difference !== 0) return 8 * i + Math.clz32(difference) - 24;
  }
  return KEY_BITS;
}

/** First position in the sorted range whose key has the bit set; all keys there agree on every earlier bit. */
function splitAt(sorted: readonly { key: string }[], from: number, to: number, bit: number): number {
  let low = from;
  let high = to;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (bitOf((sorted[middle] as { key: string }).key, bit) === 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
