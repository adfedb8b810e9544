import type { BlockRetention } from './block-retention.ts';
import type { PendingUploads } from './pending-uploads.ts';

/**
 * Helia's pins. A block is pinned from the moment it is stored until retention releases it or its upload
 * expires. That includes a block without any row: its rows may have been lost in a power cut, or not yet
 * rebuilt from the chain.
 */
export function isBlockPinned(
  digest: Uint8Array,
  retention: BlockRetention,
  uploads: PendingUploads,
): boolean {
  return !retention.isReleased(digest) && !uploads.isAbandoned(digest);
}
