import { compareBytes, equalBytes } from '#crypto';
import { asArray, asHash, asInteger, ConsensusError } from '../../wire-shape.ts';
import type { LedgerState, StateChange } from '../ledger-state.ts';
import { bytesToText, Folded, KEY_BYTES, Leaf, leavesOf, textToBytes, type Tree } from './tree.ts';
import { hashBranch, setWords, wordsToBytes, zeroWords, type Words } from './tree-hash.ts';

const LAST_BIT = 8 * KEY_BYTES - 1;

/** Some neighbouring rows of a state: the root of a state that has them alone, and the least key that would belong to them. */
export interface Piece {
  readonly root: Uint8Array;
  readonly from: Uint8Array;
}

/**
 * The top of a state's tree down to subtrees of at most so much weight, which is about their bytes. Whoever knows the root of
 * the state can check the outline, and by that every piece on its own: nothing can be left out, added or changed.
 */
export interface Outline {
  /** The tree from its top, the left half before the right: bits of branches, and pieces as `[root, from]`. */
  readonly nodes: readonly (number | readonly [root: Uint8Array, from: Uint8Array])[];
  /** The rows of each piece, in order of key. */
  readonly rows: readonly (() => StateChange[])[];
}

export function outlineOf({ tree }: LedgerState, weightMax: number): Outline {
  const nodes: Outline['nodes'][number][] = [];
  const rows: (() => StateChange[])[] = [];
  const add = (node: Tree, from: string): void => {
    const opened = node.weight > weightMax && node instanceof Folded ? node.open() : node;
    if (node.weight <= weightMax || opened instanceof Leaf || opened instanceof Folded) {
      nodes.push([wordsToBytes(node), textToBytes(from)]);
      rows.push(() => rowsOf(node));
      return;
    }
    nodes.push(opened.bit);
    add(opened.left, from);
    add(opened.right, leastOf(opened.right, opened.bit));
  };
  if (tree !== null) add(tree, '\0'.repeat(KEY_BYTES));
  return { nodes, rows };
}

/** The pieces of the state with this root, in order of key. @throws ConsensusError `malformed` unless the outline leads to it */
export function piecesOf(nodes: unknown, root: Uint8Array, piecesMax: number): Piece[] {
  const items = asArray(nodes, 1, 2 * piecesMax, 'outline').values();
  const pieces: Piece[] = [];
  const read = (bitMin: number): Words => {
    const { value } = items.next();
    const words = zeroWords();
    if (typeof value === 'number') {
      const bit = asInteger(value, bitMin, LAST_BIT, 'outline bit');
      const left = read(bit + 1);
      hashBranch(words, bit, left, read(bit + 1));
      return words;
    }
    const [hash, from] = asArray(value, 2, 2, 'outline piece');
    const piece = { root: asHash(hash, 'outline hash'), from: asHash(from, 'outline key') };
    const before = pieces.at(-1);
    if (before !== undefined && compareBytes(before.from, piece.from) >= 0)
      throw new ConsensusError('malformed', 'outline order');
    pieces.push(piece);
    setWords(words, piece.root);
    return words;
  };
  const found = wordsToBytes(read(0));
  if (!equalBytes(found, root) || items.next().done !== true)
    throw new ConsensusError('malformed', 'outline');
  return pieces;
}

const rowsOf = (tree: Tree): StateChange[] =>
  Array.from(leavesOf(tree), ({ key, value }): StateChange => [textToBytes(key), textToBytes(value)]);

/** The least key with the prefix of the right half of a branch. */
function leastOf(right: Tree, bit: number): string {
  const bytes = textToBytes(right instanceof Leaf ? right.key : right.sample);
  const last = bit >> 3;
  bytes[last] = (bytes[last] as number) & (0xff << (7 - (bit & 7)));
  return bytesToText(bytes.fill(0, last + 1));
}
