import { DOMAIN, hash } from '#crypto';
import { hashedOnce } from './hashed-once.ts';

/**
 * The binary Merkle tree over the transactions of a block (shape of RFC 6962, 2.1: the left subtree holds the
 * largest power of two below the count). Leaves and nodes are hashed under different domain tags, so a node can
 * never be shown as a leaf; the empty list has a root of its own that no leaf or node can have.
 */
export const txRootOf = hashedOnce((transactions: readonly Uint8Array[]) =>
  transactions.length === 0
    ? hash(DOMAIN.transactionNode)
    : subtreeRoot(transactions.map((transaction) => hash(DOMAIN.transactionLeaf, transaction))),
);

function subtreeRoot(leaves: readonly Uint8Array[]): Uint8Array {
  const [first] = leaves;
  if (leaves.length === 1 && first !== undefined) return first;
  const split = splitOf(leaves.length);
  return hash(DOMAIN.transactionNode, subtreeRoot(leaves.slice(0, split)), subtreeRoot(leaves.slice(split)));
}

/** Largest power of two strictly below `count` (count >= 2). */
function splitOf(count: number): number {
  let split = 1;
  while (split * 2 < count) split *= 2;
  return split;
}

/**
 * Siblings from the leaf `index` up to the root, 32 bytes each, at most ceil(log2(count)) of them.
 * Throws RangeError when there is no such transaction.
 */
export function transactionPath(transactions: readonly Uint8Array[], index: number): Uint8Array[] {
  const path = transactionPaths(transactions)[index];
  if (path === undefined) throw new RangeError('no transaction at this index');
  return path;
}

/** The path of every transaction; the tree is hashed once. */
export function transactionPaths(transactions: readonly Uint8Array[]): Uint8Array[][] {
  const paths = transactions.map((): Uint8Array[] => []);
  const climb = (from: number, to: number): Uint8Array => {
    const first = transactions[from];
    if (to - from === 1 && first !== undefined) return hash(DOMAIN.transactionLeaf, first);
    const split = from + splitOf(to - from);
    const [left, right] = [climb(from, split), climb(split, to)];
    for (let i = from; i < to; i++) paths[i]?.push(i < split ? right : left);
    return hash(DOMAIN.transactionNode, left, right);
  };
  if (transactions.length > 0) climb(0, transactions.length);
  return paths;
}

/**
 * Computes the root from the transaction at `index` of `count` and its `path` (from the leaf upwards). Returns
 * undefined if the path has the wrong length or the index is out of range. The caller compares the result with a
 * certified header's `txRoot`. The prover chooses `count`, so the proof shows only inclusion, never the number of
 * transactions.
 */
export function rootFromTransactionPath(
  transaction: Uint8Array,
  index: number,
  count: number,
  path: readonly Uint8Array[],
): Uint8Array | undefined {
  if (!Number.isSafeInteger(index) || !Number.isSafeInteger(count) || index < 0 || index >= count)
    return undefined;
  const turns: boolean[] = [];
  let at = index;
  for (let width = count; width > 1;) {
    const split = splitOf(width);
    const goesLeft = at < split;
    turns.push(goesLeft);
    if (!goesLeft) at -= split;
    width = goesLeft ? split : width - split;
  }
  if (turns.length !== path.length) return undefined;
  let root = hash(DOMAIN.transactionLeaf, transaction);
  for (const [level, sibling] of path.entries()) {
    const goesLeft = turns[turns.length - 1 - level] === true;
    root = goesLeft
      ? hash(DOMAIN.transactionNode, root, sibling)
      : hash(DOMAIN.transactionNode, sibling, root);
  }
  return root;
}
