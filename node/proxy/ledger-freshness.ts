import type { LedgerState } from '#consensus/ledger';
import { ProxyRefusal } from './proxy-refusal.ts';
import { sleep, type Clock } from '../runtime/clock.ts';

/** How long a proxy waits for confirmation that its view is current. */
const FRESH_WAIT_MS = 3_000;
const FRESH_POLL_MS = 25;

/** This node's newest committed state, and whether other nodes confirm that it is current. */
export interface CommittedView {
  /** `timeMs` and `hash` are those of the newest certified block. */
  head(): { state: LedgerState; height: number; timeMs: number; hash: Uint8Array };
  /** True while recent signed head statements from a quorum confirm this node's view. */
  fresh(): boolean;
  /** True after two certified blocks were seen at one height. The ledger then authorizes nothing. */
  isForked?(): boolean;
  clock: Clock;
}

/**
 * Waits briefly for a quorum to confirm this node's view. While a block is being committed, some validators
 * are one height ahead; if that lasts, this node is behind.
 * @throws ProxyRefusal `ledger-forked`, `stale-view`
 */
export async function waitForFreshView(
  { fresh, isForked, clock }: CommittedView,
  signal: AbortSignal,
): Promise<void> {
  if (isForked?.() === true) throw new ProxyRefusal('ledger-forked');
  const deadline = clock.now() + FRESH_WAIT_MS;
  while (!fresh()) {
    signal.throwIfAborted();
    if (clock.now() >= deadline) throw new ProxyRefusal('stale-view');
    await sleep(clock, FRESH_POLL_MS);
  }
}
