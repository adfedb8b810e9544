/**
 * Outlines divide a state into pieces that can be verified one at a time. A piece is a subtree. Its hash proves either its
 * rows or its outline, which names smaller pieces, so nothing can be left out, added or changed.
 */
import { compareBytes, equalBytes } from '#crypto';
import { asArray, asHash, asInteger, ConsensusError } from '../../wire-shape.ts';
import type { LedgerState, StateChange } from '../ledger-state.ts';
import { bitOf, bytesToText, Folded, KEY_BYTES, Leaf, leavesOf, textToBytes, type Tree } from './tree.ts';
import { hashBranch, setWords, wordsToBytes, zeroWords, type Words } from './tree-hash.ts';

const LAST_BIT = 8 * KEY_BYTES - 1;

/** A subtree's hash and its range of keys. `to` is exclusive, and undefined for the last piece of a state. */
export interface Piece {
  readonly root: Uint8Array;
  readonly from: Uint8Array;
  readonly to?: Uint8Array | undefined;
}

/** The top of a subtree in pre-order: the bit of each branch, and `[root, from]` for each piece. */
export type Outline = readonly (number | readonly [root: Uint8Array, from: Uint8Array])[];

export interface PieceContent {
  /** The piece's approximate size in bytes. */
  readonly weight: number;
  /** The piece's rows, sorted by key. */
  rows(): StateChange[];
  /**
   * Returns the piece's outline. It splits the piece until each part weighs at most `weightMax` or is
   * `depthMax` branches deep, so it lists at most 2^depthMax pieces.
   */
  outline(weightMax: number, depthMax: number): Outline;
}

/** The piece that covers the whole state with this root. */
export const wholePiece = (root: Uint8Array): Piece => ({ root, from: new Uint8Array(KEY_BYTES) });

/** Finds a piece on the path of its `from` key. Undefined if the state has no such subtree. */
export function findPiece({ tree }: LedgerState, { root, from }: Piece): PieceContent | undefined {
  if (tree === null) return undefined;
  const key = bytesToText(from);
  let node = tree;
  while (!equalBytes(wordsToBytes(node), root)) {
    const opened = node instanceof Folded ? node.open() : node;
    if (opened instanceof Leaf) return undefined;
    node = bitOf(key, opened.bit) === 0 ? opened.left : opened.right;
  }
  return {
    weight: node.weight,
    rows: () => rowsOf(node),
    outline: (weightMax, depthMax) => outlineOf(node, key, weightMax, depthMax),
  };
}

/**
 * Verifies the outline of a piece and returns its pieces in key order. Their ranges cover the parent's range
 * exactly. The caller must check that each piece's rows lie within its range.
 * @throws ConsensusError `malformed` unless the outline hashes to the parent's root
 */
export function piecesOf(outline: unknown, parent: Piece, piecesMax: number): Piece[] {
  const items = asArray(outline, 1, 2 * piecesMax, 'outline').values();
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
    const [hash, key] = asArray(value, 2, 2, 'outline piece');
    const [root, from] = [asHash(hash, 'outline hash'), asHash(key, 'outline key')];
    const before = pieces.at(-1);
    const isNext = before ? compareBytes(before.from, from) < 0 : equalBytes(parent.from, from);
    if (!isNext || !isInPiece(from, parent)) throw new ConsensusError('malformed', 'outline order');
    pieces.push({ root, from });
    setWords(words, root);
    return words;
  };
  const found = wordsToBytes(read(0));
  if (!equalBytes(found, parent.root) || items.next().done !== true)
    throw new ConsensusError('malformed', 'outline');
  return pieces.map(({ root, from }, i) => ({ root, from, to: pieces[i + 1]?.from ?? parent.to }));
}

export const isInPiece = (key: Uint8Array, { from, to }: Piece): boolean =>
  compareBytes(key, from) >= 0 && (to === undefined || compareBytes(key, to) < 0);

function outlineOf(tree: Tree, least: string, weightMax: number, depthMax: number): Outline {
  const outline: Outline[number][] = [];
  const add = (node: Tree, from: string, depth: number): void => {
    const isPiece = node.weight <= weightMax || depth === depthMax;
    const opened = !isPiece && node instanceof Folded ? node.open() : node;
    if (isPiece || opened instanceof Leaf || opened instanceof Folded) {
      outline.push([wordsToBytes(node), textToBytes(from)]);
      return;
    }
    outline.push(opened.bit);
    add(opened.left, from, depth + 1);
    add(opened.right, leastOf(opened.right, opened.bit), depth + 1);
  };
  add(tree, least, 0);
  return outline;
}

const rowsOf = (tree: Tree): StateChange[] =>
  Array.from(leavesOf(tree), ({ key, value }): StateChange => [textToBytes(key), textToBytes(value)]);

/** The smallest key that has the prefix of a branch's right child. */
function leastOf(right: Tree, bit: number): string {
  const bytes = textToBytes(right instanceof Leaf ? right.key : right.sample);
  const last = bit >> 3;
  bytes[last] = (bytes[last] as number) & (0xff << (7 - (bit & 7)));
  return bytesToText(bytes.fill(0, last + 1));
}
