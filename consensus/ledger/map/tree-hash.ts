import { concatBytes, DOMAIN, sha256, utf8 } from '#crypto';
import { bytesOfWords } from '#crypto/words';

/**
 * Hashes of the authenticated map. Both are plain SHA-256 in the tagged form of BIP 340, T(tag) = SHA-256(tag):
 *
 *   leaf   = SHA-256( T(stateLeaf) | T(stateLeaf) | key | SHA-256(value) )
 *   branch = SHA-256( T(stateNode) | T(stateNode) | left | right | bit )        bit: one byte
 */

/** A hash as eight 32-bit words. Tree nodes store these inline, which avoids a separate array for each hash. */
export interface Words {
  h0: number;
  h1: number;
  h2: number;
  h3: number;
  h4: number;
  h5: number;
  h6: number;
  h7: number;
}

const PREFIX_BYTES = 64;

/** A message that begins with T(tag) | T(tag). Each is reused, because an update of the map hashes thousands of nodes. */
function taggedMessage(tag: string, contentBytes: number): Uint8Array {
  const prefix = sha256(utf8(tag));
  return concatBytes(prefix, prefix, new Uint8Array(contentBytes));
}

const leaf = taggedMessage(DOMAIN.stateLeaf, 64);
const branch = taggedMessage(DOMAIN.stateNode, 65);
const branchContent = new DataView(branch.buffer, branch.byteOffset + PREFIX_BYTES);

/** Writes the hash of a branch over `bit` (0..255) with these children into `target`. */
export function hashBranch(target: Words, bit: number, left: Words, right: Words): void {
  writeWords(branchContent, 0, left);
  writeWords(branchContent, 32, right);
  branchContent.setUint8(64, bit);
  setWords(target, sha256(branch));
}

/** Writes the hash of a leaf into `target`; `key` and `valueHash` are 32 bytes. */
export function hashLeaf(target: Words, key: Uint8Array, valueHash: Uint8Array): void {
  leaf.set(key, PREFIX_BYTES);
  leaf.set(valueHash, PREFIX_BYTES + 32);
  setWords(target, sha256(leaf));
}

function writeWords(view: DataView, at: number, words: Words): void {
  view.setInt32(at, words.h0);
  view.setInt32(at + 4, words.h1);
  view.setInt32(at + 8, words.h2);
  view.setInt32(at + 12, words.h3);
  view.setInt32(at + 16, words.h4);
  view.setInt32(at + 20, words.h5);
  view.setInt32(at + 24, words.h6);
  view.setInt32(at + 28, words.h7);
}

function wordAt(bytes: Uint8Array, offset: number): number {
  return (
    ((bytes[offset] as number) << 24) |
    ((bytes[offset + 1] as number) << 16) |
    ((bytes[offset + 2] as number) << 8) |
    (bytes[offset + 3] as number)
  );
}

/** Reads the 32-byte hash at an offset into words. */
export function setWords(target: Words, bytes: Uint8Array, at = 0): void {
  target.h0 = wordAt(bytes, at);
  target.h1 = wordAt(bytes, at + 4);
  target.h2 = wordAt(bytes, at + 8);
  target.h3 = wordAt(bytes, at + 12);
  target.h4 = wordAt(bytes, at + 16);
  target.h5 = wordAt(bytes, at + 20);
  target.h6 = wordAt(bytes, at + 24);
  target.h7 = wordAt(bytes, at + 28);
}

export function copyWords(target: Words, from: Words): void {
  target.h0 = from.h0;
  target.h1 = from.h1;
  target.h2 = from.h2;
  target.h3 = from.h3;
  target.h4 = from.h4;
  target.h5 = from.h5;
  target.h6 = from.h6;
  target.h7 = from.h7;
}

/** The 32 bytes of a hash. */
export function wordsToBytes({ h0, h1, h2, h3, h4, h5, h6, h7 }: Words): Uint8Array {
  return bytesOfWords(Int32Array.of(h0, h1, h2, h3, h4, h5, h6, h7));
}

/** Returns a new all-zero hash. */
export function zeroWords(): Words {
  return { h0: 0, h1: 0, h2: 0, h3: 0, h4: 0, h5: 0, h6: 0, h7: 0 };
}
