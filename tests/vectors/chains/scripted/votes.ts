import type { Recorder } from './recorder.ts';

/** Blocks between a proposal and its effect: enough for all votes. */
export const VOTE_BLOCKS = 14;

/** Has all members vote for a version of the rules. Returns the first block under it. */
export function voteForRules(chain: Recorder, version: number): number {
  const fromHeight = chain.height + VOTE_BLOCKS;
  chain.agree(chain.must('north-admin-1', 'rules.propose', { version, fromHeight }), ...chain.members);
  return fromHeight;
}
