/**
 * A block dated in the future stops the network, and the remedy is to restore to the block before it. Such a
 * block is indistinguishable from the first block after an outage, since the backup machine's clock may have
 * jumped too. After any long gap between two blocks, a continuous backup therefore keeps the data for that
 * restore until the chain has run for a few more days.
 */
import { DAY_MS, MINUTE_MS } from '#base';
import { decodeBlock } from '#consensus';
import type { LedgerReader } from '#storage';
import type { ContinuousManifest, TimeJump } from './manifest.ts';

/**
 * The gap between blocks above which a time jump is suspected. An idle network produces a block every minute,
 * and waiting out a shorter jump is faster than a restore.
 */
const GAP_MS_MAX = 10 * MINUTE_MS;
const KEPT_MS = 3 * DAY_MS;

/**
 * Holds the backup's ledger from before the node installed a snapshot. A snapshot cannot be rolled back to an
 * earlier block.
 */
export const EARLIER_LEDGER_DIRECTORY = 'ledger-before-jump';

/**
 * Returns the time jump whose data must still be kept after the backup has reached the node's newest block.
 */
export function trackTimeJump(
  ledger: LedgerReader,
  last: ContinuousManifest | undefined,
): TimeJump | undefined {
  let jump = last?.jump;
  let beforeMs = Infinity;
  for (let height = last?.height ?? 1; height <= ledger.height; height += 1) {
    const found = ledger.blockAt(height);
    if (found === undefined) continue;
    const { time } = decodeBlock(found.block).header;
    if (time - beforeMs > GAP_MS_MAX) jump = { height: height - 1, ...jump, keptUntilMs: time + KEPT_MS };
    else if (jump && time >= jump.keptUntilMs) jump = undefined;
    beforeMs = time;
  }
  return jump;
}
