import { equalBytes } from '#crypto';
import { PROPOSAL_AHEAD_HEIGHTS_MAX, PROPOSAL_LIFETIME_MS } from '../bounds.ts';
import { epochAt } from '../membership.ts';
import type { Ballot, MemberUpdate, Voice } from '../schema/index.ts';
import { tallyOf } from '../tally.ts';
import { require, type Run } from './rule.ts';

/** What the members are asked, with the proposer's voice as the first. @throws Refused `height-wrong` */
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

/** True when another proposal may take the place of this one. */
export function isOver(ballot: Ballot | MemberUpdate | undefined, timeMs: number): boolean {
  return ballot === undefined || ballot.status !== 'open' || ballot.openUntilMs <= timeMs;
}

/** The voices with the sender's. @throws Refused `proposal-over` | `already-decided-by-sender` */
export function voicesWith({ sender, context }: Run, ballot: Ballot | MemberUpdate): Voice[] {
  const isOpen = ballot.status === 'open' && context.timeMs < ballot.openUntilMs;
  require(isOpen, 'proposal-over', { status: ballot.status });
  const already = ballot.voices.some(({ administrator }) => equalBytes(administrator, sender.id));
  require(!already, 'already-decided-by-sender');
  return [...ballot.voices, { institution: sender.home, administrator: sender.id }];
}

/** True when two administrators each of more than two thirds of the members have agreed. */
export function isAgreed(run: Run, voices: Voice[]): boolean {
  const { members } = epochAt(run.state.get, run.context.height);
  return tallyOf(run.state.get, members, { voices }).missing === 0;
}
