/** Decides which blocks a node keeps after fetching them from another member. */
import type { CID } from '#crypto';
import type { BlockRetention } from './block-retention.ts';
import type { PendingUploads } from './pending-uploads.ts';

/**
 * Returns whether a fetched block may be stored, which it may only if an erasure would find it. A body does not name
 * its record, so it would stay for ever on a node that never stored its header.
 */
export function admitFetchedBlock(
  block: { cid: CID; bytes: Uint8Array },
  retention: BlockRetention,
  uploads: PendingUploads,
): boolean {
  if (retention.expects(block.cid)) return true;
  // The link may be in a ledger block that retention has not reached. If it is not, the block expires.
  return retention.isBehind() && uploads.stage([block]);
}
