/**
 * Releases up to 0.4.0 dropped open work after a week. Listing all of that again would bury the new items, so the worklist
 * starts a week before the update. The vote for rules version 6 dates the update for every device alike.
 */
import { DAY_MS } from '#base';
import { readAdoptionHeight, RULES, rulesAt, type Genesis } from '#consensus/ledger';
import type { CertifiedBlocks } from '../../network/ledger/certified-blocks.ts';
import { followState, type StateReader } from '../../network/ledger/follow-state.ts';
import type { ProvenValues } from '../../network/ledger/proven-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';

const WEEK_MS = 7 * DAY_MS;

/**
 * The time from which open work is listed. Before the vote it moves with the newest block, so keep the earliest answer. It
 * is 0 if the vote cannot be dated, because a backlog is safer than a gap.
 * @param proven includes the entry `rules`
 */
export async function readWorkStart(
  blocks: Pick<CertifiedBlocks, 'block'>,
  { state, genesis }: { readonly state: StateReader; readonly genesis: Genesis },
  proven: ProvenValues,
  options: CallOptions,
): Promise<number> {
  const { height, header } = proven;
  if (rulesAt(proven.get, height) < RULES.withholding) return Math.max(0, (header?.time ?? 0) - WEEK_MS);
  const fromHeight = await followState(state, (get) => readAdoptionHeight(get, RULES.withholding, genesis), {
    ...options,
    from: proven,
  });
  if (fromHeight === 1) return 0;
  const block = await blocks.block(fromHeight - 1, options).catch(tolerateFailure(options));
  return block === undefined ? 0 : block.header.time - WEEK_MS;
}
