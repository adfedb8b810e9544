import { decodeBlock } from '#consensus';

/**
 * The newest block that is not dated after `nowMs`, or 0 if there is none. Block time never decreases, so this is a binary
 * search. Undefined if the node lacks a block that it needs.
 */
export function lastHeightBefore(
  chain: { readonly height: number; blockAt(height: number): { block: Uint8Array } | undefined },
  nowMs: number,
): number | undefined {
  let [low, high] = [0, chain.height];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    const found = chain.blockAt(middle);
    if (found === undefined) return undefined;
    if (decodeBlock(found.block).header.time <= nowMs) low = middle;
    else high = middle - 1;
  }
  return low;
}
