import { equalBytes } from '#crypto';
import { readCount, readRecoverySharing } from '../../schema/index.ts';
import { makeDeposit, putDeposit } from '../keys/deposit.ts';
import { refuse, require, type Outcome, type Rule, type Run } from '../rule.ts';

/**
 * Deposits a sealed share of the sender's recovery secret with every institution. Nobody can deposit for somebody else.
 */
const shareForRecovery: Rule<'recovery.share'> = (run, { body }) => {
  require(equalBytes(body.patient, run.sender.id), 'not-permitted');
  // A team member's root key permanently opens their team key boxes, so a deposit would give t institutions
  // both locks.
  require(readCount(run.state.get, 'teams-of', run.sender.id) === 0, 'has-recovery-deposit');
  makeDeposit(run, 'recovery', body);
  return outcome(run);
};

/** Withdraws the deposit. Nodes delete their shares, so a recovery then installs new keys but restores no old ones. */
const unshareForRecovery: Rule<'recovery.unshare'> = (run) => {
  const { state, sender, context } = run;
  const sharing = readRecoverySharing(state.get, sender.id);
  if (sharing === undefined || sharing.endedHeight !== null) refuse('sharing-off');
  putDeposit(run, 'recovery', { ...sharing, endedHeight: context.height });
  return outcome(run);
};

function outcome({ sender }: Run): Outcome {
  const isPatient = sender.role === 'patient';
  return { patient: isPatient ? sender.id : null, audit: isPatient ? {} : null };
}

export const RECOVERY_DEPOSIT_RULES = {
  'recovery.share': shareForRecovery,
  'recovery.unshare': unshareForRecovery,
};
