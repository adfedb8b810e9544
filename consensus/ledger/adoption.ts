import type { Genesis } from './genesis.ts';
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
 * `rulesAt` knows only the newest change, and after two votes only the genesis has the first version.
 */
export function readAdoptionHeight(get: Get, version: number, genesis: Pick<Genesis, 'version'>): number {
  if (genesis.version >= version) return 1;
  const last = readRuleChange(get);
  if (last.version < version) return Number.POSITIVE_INFINITY;
  if (last.before < version) return last.fromHeight;
  const heights = Array.from({ length: readCount(get, 'proposals', CONSORTIUM) }, (_, position) => {
    const id = readItem(get, 'proposals', CONSORTIUM, position);
    const vote = id && readRulesProposal(get, id);
    return vote && vote.version >= version && vote.version < last.version ? (vote.effectiveHeight ?? []) : [];
  }).flat();
  return Math.min(last.fromHeight, ...heights);
}
