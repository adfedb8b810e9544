import { epochAt, membershipMajority } from '../../membership.ts';
import { readNetworkRestarts, RESTARTS_KEPT_MAX, STATE } from '../../schema/index.ts';
import { includesId, require, type Rule } from '../rule.ts';

/**
 * An approval is valid only in the block that directly follows the one it names. Nodes count approvals in the
 * mempool, and begin the new term once there are enough. This rule then records the restart on the ledger.
 */
const approveRestart: Rule<'network.restart'> = ({ state, context, sender }, { body }) => {
  const { term, height } = body;
  const restarts = readNetworkRestarts(state.get);
  const last = restarts.at(-1);
  const isRecorded = last?.term === term && last.height === height;
  const isCurrent = height === context.height - 1 && (isRecorded || term > (last?.term ?? 0));
  require(isCurrent, 'restart-outdated', { height: context.height - 1, term: last?.term ?? 0 });

  const earlier = STATE.restartApprovals.read(state.get, term);
  const others = earlier?.height === height ? earlier.institutions : [];
  const institutions = includesId(others, sender.home) ? others : [...others, sender.home];
  STATE.restartApprovals.write(state, term, { height, institutions });

  const needed = membershipMajority(epochAt(state.get, context.height).members.length);
  if (!isRecorded && institutions.length >= needed) {
    const restart = { term, height, timeMs: context.timeMs };
    STATE.networkRestarts.write(state, { restarts: [...restarts, restart].slice(-RESTARTS_KEPT_MAX) });
  }
  return { patient: null, audit: null };
};

export const RESTART_RULES = {
  'network.restart': approveRestart,
};
