import { faultBound, quorum } from '#consensus';
import type { Lag } from '../services/service-types.ts';

/** A node of a busy network often trails by a few blocks, which is no reason to doubt its answers. */
const BLOCKS_BEHIND_MAX = 10;

interface LagFacts {
  readonly height: number;
  /** The heights that the other members have reported. */
  readonly otherHeights: readonly number[];
  readonly memberCount: number;
  /** Whether the node is fetching blocks or a snapshot. */
  readonly isSyncing: boolean;
  /** Whether it has not been level with a quorum since it started. */
  readonly mayBeBehind: boolean;
  /** Whether the disk is new, restored or repaired. */
  readonly isDiskIncomplete: boolean;
  /** Whether enough members have been asked for the accounts that they back up. */
  readonly hasAskedForAccounts: boolean;
}

/** What a node may lack. One that is cut off is never `rebuilding`, so that it serves what it has. */
export function lagOf(facts: LagFacts): Lag {
  const { height, otherHeights, memberCount, isSyncing, mayBeBehind, isDiskIncomplete } = facts;
  // Clients also look for wraps that need not exist, so a restored node must not wait for members that are away.
  const canWait = height === 0 || otherHeights.length + 1 >= quorum(memberCount);
  const isFetchingAccounts = isDiskIncomplete && !facts.hasAskedForAccounts && canWait;
  if (mayBeBehind && isDiskIncomplete)
    return { ledger: isSyncing ? 'rebuilding' : 'behind', isFetchingAccounts };
  const farAhead = otherHeights.filter((other) => other > height + BLOCKS_BEHIND_MAX);
  const isBehind = isSyncing && (mayBeBehind || farAhead.length > faultBound(memberCount));
  return { ledger: isBehind ? 'behind' : 'none', isFetchingAccounts };
}
