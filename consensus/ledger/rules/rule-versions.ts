import { toHex } from '#crypto';
import { CHANGE_DELAY_HEIGHTS } from '../membership.ts';
import { CONSORTIUM, readRuleChange, readRulesProposal, STATE, type RulesProposal } from '../schema/index.ts';
import { isAgreed, isOver, openBallot, voicesWith } from './ballot.ts';
import { append, require, type Outcome, type Rule, type Run } from './rule.ts';

/** Nobody's health is concerned: no patient, no audit line. */
const OUTCOME: Outcome = { patient: null, audit: null };

/**
 * The members are asked for a newer version of the rules, one open proposal an institution. That their programs know it
 * no ledger can see: nodes ask each other, and take the proposal into a block when they do.
 */
const proposeRules: Rule<'rules.propose'> = (run, { body }) => {
  const { state, context, sender } = run;
  requireNewer(run, body.version);
  const newest = STATE.proposalAbout.read(state.get, CONSORTIUM, sender.home);
  const before = newest && readRulesProposal(state.get, newest);
  require(isOver(before, context.timeMs), 'proposal-open', { proposal: before ? toHex(before.id) : null });
  const proposal = { ...openBallot(run, body.fromHeight), version: body.version };
  putProposal(run, proposal);
  STATE.proposalAbout.write(state, CONSORTIUM, sender.home, proposal.id);
  append(state, 'proposals', CONSORTIUM, proposal.id);
  return OUTCOME;
};

/** One change at a time, as with members; the voice that completes the majority decides. */
export function voteOnRules(run: Run, proposal: RulesProposal): Outcome {
  const { state, context } = run;
  const { height } = context;
  const voted = { ...proposal, voices: voicesWith(run, proposal) };
  if (!isAgreed(run, voted.voices)) {
    putProposal(run, voted);
    return OUTCOME;
  }
  const last = readRuleChange(state.get);
  require(last.fromHeight <= height, 'change-scheduled', { fromHeight: last.fromHeight });
  requireNewer(run, proposal.version);
  const fromHeight = Math.max(proposal.fromHeight, height + CHANGE_DELAY_HEIGHTS);
  const change = { version: proposal.version, fromHeight, before: last.version };
  STATE.rules.write(state, change);
  putProposal(run, { ...voted, status: 'decided', decidedHeight: height, effectiveHeight: fromHeight });
  return OUTCOME;
}

/** Rules never go back: what a newer version wrote an older one may not be able to read. */
function requireNewer({ state }: Run, version: number): void {
  const { version: settled } = readRuleChange(state.get);
  require(version > settled, 'rules-settled', { version: settled });
}

function putProposal({ state }: Run, proposal: RulesProposal): void {
  STATE.rulesProposal.write(state, proposal.id, proposal);
}

export const VERSION_RULES = {
  'rules.propose': proposeRules,
};
