/**
 * Key boxes and supplements begin with an owner mark: the id of the patient or team that they belong to
 * (SCHEME 11). Nodes use it to decide which blocks to delete when that owner is erased. They cannot rely on
 * links for this, because anybody can link any block, whereas nobody can change a block's bytes.
 */
import { concatBytes, equalBytes, utf8 } from '../bytes.ts';

const PREFIX = utf8('phr-keys');
export const OWNER_MARK_BYTES = PREFIX.length + 32;

/** The 40-byte mark for a 32-byte id. */
export const ownerMark = (owner: Uint8Array): Uint8Array => concatBytes(PREFIX, owner);

/** The id of 32 bytes in a block's mark (SCHEME 11); undefined for a block without one. Never throws. */
export function markedOwner(block: Uint8Array): Uint8Array | undefined {
  const isMarked = block.length >= OWNER_MARK_BYTES && equalBytes(block.subarray(0, PREFIX.length), PREFIX);
  return isMarked ? Uint8Array.from(block.subarray(PREFIX.length, OWNER_MARK_BYTES)) : undefined;
}
