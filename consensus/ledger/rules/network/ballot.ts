import { equalBytes } from '#crypto';
import { PROPOSAL_AHEAD_HEIGHTS_MAX, PROPOSAL_LIFETIME_MS } from '../../bounds.ts';
import { epochAt } from '../../membership.ts';
import type { Ballot, MemberUpdate, Voice } from '../../schema/index.ts';
import { tallyOf } from '../../tally.ts';
import { require, type Run } from '../rule.ts';

/** Opens a ballot, with the proposer's vote as the first. @throws Refused `height-wrong` */
export function openBallot({ context, sender, hash: id }: Run, fromHeight: number): Ballot {
  const { height, timeMs } = context;
  const latest = height + PROPOSAL_AHEAD_HEIGHTS_MAX;
  require(fromHeight > height && fromHeight <= latest, 'height-wrong', { after: height, latest });
  return {
    id,
    fromHeight,
    proposedBy: sender.id,
    height,
    openUntilMs: timeMs + PROPOSAL_LIFETIME_MS,
    voices: [{ institution: sender.home, administrator: sender.id }],
    status: 'open',
    decidedHeight: null,
    effectiveHeight: null,
  };
}

/** Whether a ballot is absent, closed or expired, so that another proposal may replace it. */
export function isOver(ballot: Ballot | MemberUpdate | undefined, timeMs: number): boolean {
  return ballot === undefined || ballot.status !== 'open' || ballot.openUntilMs <= timeMs;
}

/** Returns the ballot's votes with the sender's added. @throws Refused `proposal-over` | `already-decided-by-sender` */
export function votesWith({ sender, context }: Run, ballot: Ballot | MemberUpdate): Voice[] {
  const isOpen = ballot.status === 'open' && context.timeMs < ballot.openUntilMs;
  require(isOpen, 'proposal-over', { status: ballot.status });
  const already = ballot.voices.some(({ administrator }) => equalBytes(administrator, sender.id));
  require(!already, 'already-decided-by-sender');
  return [...ballot.voices, { institution: sender.home, administrator: sender.id }];
}

/** Whether more than two thirds of the members have agreed, each through two administrators. */
export function isAgreed(run: Run, voices: Voice[]): boolean {
  const { members } = epochAt(run.state.get, run.context.height);
  return tallyOf(run.state.get, members, { voices }).missing === 0;
}
