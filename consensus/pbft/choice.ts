import { roundInTerm } from '../block.ts';
import { isPrepared, type Rules } from './rules.ts';
import { sameVote, type BlockHash, type Proposal, type SignedVote } from './message.ts';
import type { Height } from './height.ts';

/** The next action that the proposer of a round may take. */
export type Choice<B> =
  | { readonly kind: 'wait' }
  | { readonly kind: 'fresh'; readonly roundChanges: readonly SignedVote[] }
  | { readonly kind: 'need'; readonly hash: BlockHash }
  | {
      readonly kind: 'prepared';
      readonly block: Proposal<B>;
      readonly roundChanges: readonly SignedVote[];
      readonly prepares: readonly SignedVote[];
    };

/**
 * Decides what the current round's proposer may or must propose. Above round 0 it needs a quorum of round changes for
 * exactly (h, r). If any of them prepared a block, the one from the highest round is proposed again. A missing body is
 * fetched, never replaced by another block. Round changes whose block nobody sent are left out if a quorum remains
 * without them.
 */
export function choiceOf<B>(rules: Rules, n: number, at: Height<B>): Choice<B> {
  if (roundInTerm(at.round) === 0) return at.work ? { kind: 'fresh', roundChanges: [] } : { kind: 'wait' };
  const changes = at.ballots
    .at('round-change', at.round)
    .filter((message) => message.kind === 'round-change');
  const quorum = rules.quorum(n);
  if (changes.length < quorum) return { kind: 'wait' };
  const held = changes.filter(({ vote }) => vote.hash === null || at.bodyOf(vote.hash) !== undefined);
  const roundChanges = (held.length >= quorum ? held : changes).map(({ vote }) => vote);
  const binding = rules.binding(roundChanges);
  if (binding === undefined || binding.hash === null) {
    return at.work || rules.proposesEmpty ? { kind: 'fresh', roundChanges } : { kind: 'wait' };
  }
  const block = at.bodyOf(binding.hash);
  if (block === undefined) return { kind: 'need', hash: binding.hash };
  const prepares = changes.find((change) => sameVote(change.vote, binding))?.prepares ?? [];
  if (!isPrepared(rules, binding, prepares, n)) return { kind: 'wait' };
  return { kind: 'prepared', block, roundChanges, prepares };
}
