import {
  CONSORTIUM,
  readCount,
  readItem,
  readRuleChange,
  readRulesProposal,
  type Get,
} from './schema/index.ts';

/**
 * The height from which `version` or a newer one applies, or infinity if no vote has decided that. Use it to date the past:
 * `rulesAt` knows only the newest change. The state does not keep the genesis version beyond two votes, so the result may
 * then be the first vote's height instead of 1.
 */
export function readAdoptionHeight(get: Get, version: number): number {
  const last = readRuleChange(get);
  if (last.version < version) return Number.POSITIVE_INFINITY;
  if (last.before < version || last.fromHeight === 1) return last.fromHeight;
  const heights = Array.from({ length: readCount(get, 'proposals', CONSORTIUM) }, (_, position) => {
    const id = readItem(get, 'proposals', CONSORTIUM, position);
    const vote = id && readRulesProposal(get, id);
    return vote && vote.version >= version && vote.version < last.version ? (vote.effectiveHeight ?? []) : [];
  }).flat();
  return heights.length > 0 ? Math.min(...heights) : 1;
}
