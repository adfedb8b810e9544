import { REFERENCE_BYTES } from './page.ts';
import { PageWriter, type Ends, type Reference } from './page-writer.ts';
import { Leaf } from './tree.ts';
import type { Words } from './tree-hash.ts';

type Piece = Leaf | Reference | Ends;

const isEnds = (piece: Piece): piece is Ends => 'from' in piece;

/** Collects a page's content from left to right, before its size is known. */
export class PageContent {
  readonly #pieces: Piece[] = [];
  /** The branch between each piece and the next. */
  readonly #joints: Words[] = [];

  add(piece: Piece): void {
    this.#pieces.push(piece);
  }

  /** Adds the hash of the branch that separates the last piece from the next one. */
  join(branch: Words): void {
    this.#joints.push(branch);
  }

  bytes(): Uint8Array {
    let [ends, payload, hasPages] = [0, 0, false];
    for (const piece of this.#pieces) {
      ends += isEnds(piece) ? piece.to - piece.from : 1;
      payload += payloadBytes(piece);
      hasPages ||= isEnds(piece) ? piece.page.hasPages : !(piece instanceof Leaf);
    }
    const writer = new PageWriter(ends, payload, hasPages);
    for (const [i, piece] of this.#pieces.entries()) {
      const joint = this.#joints[i - 1];
      if (joint !== undefined) writer.branch(joint);
      if (isEnds(piece)) writer.ends(piece);
      else if (piece instanceof Leaf) writer.leaf(piece);
      else writer.reference(piece);
    }
    return writer.bytes;
  }
}

function payloadBytes(piece: Piece): number {
  if (piece instanceof Leaf) return piece.value.length;
  if (!isEnds(piece)) return REFERENCE_BYTES;
  return piece.page.payloadAt(piece.to) - piece.page.payloadAt(piece.from);
}
