import { equalBytes } from '#crypto';
import { readCount, readRecoverySharing } from '../schema/index.ts';
import { makeDeposit, putDeposit } from './deposit.ts';
import { refuse, require, type Outcome, type Rule, type Run } from './rule.ts';

/** A sealed part of one's own recovery secret for every institution; nobody can make this deposit for another. */
const shareForRecovery: Rule<'recovery.share'> = (run, { body }) => {
  require(equalBytes(body.patient, run.sender.id), 'not-permitted');
  // Her root opens her boxes of a team's keys for good, so t institutions would hold both locks.
  require(readCount(run.state.get, 'teams-of', run.sender.id) === 0, 'has-recovery-deposit');
  makeDeposit(run, 'recovery', body);
  return outcome(run);
};

/** Taken back: nodes delete their parts, and a recovery gives new keys and no old ones. */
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
