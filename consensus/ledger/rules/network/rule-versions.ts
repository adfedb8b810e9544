import { toHex } from '#crypto';
import { CHANGE_DELAY_HEIGHTS } from '../../membership.ts';
import {
  CONSORTIUM,
  readRuleChange,
  readRulesProposal,
  STATE,
  type RulesProposal,
} from '../../schema/index.ts';
import { isAgreed, isOver, openBallot, votesWith } from './ballot.ts';
import { append, require, type Outcome, type Rule, type Run } from '../rule.ts';

/** A change of rules concerns no patient and leaves no audit line. */
const OUTCOME: Outcome = { patient: null, audit: null };

/**
 * Proposes a newer version of the rules. Each institution can have one open proposal. The ledger cannot tell whether
 * the members' programs know that version, so nodes ask each other before they put the proposal into a block.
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

/**
 * The vote that completes the majority decides. As with membership changes, only one change can be scheduled
 * at a time.
 */
export function voteOnRules(run: Run, proposal: RulesProposal): Outcome {
  const { state, context } = run;
  const { height } = context;
  const voted = { ...proposal, voices: votesWith(run, proposal) };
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

/** The version only increases, because older rules may not be able to read what newer ones wrote. */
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
