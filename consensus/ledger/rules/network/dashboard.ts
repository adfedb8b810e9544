import { STATE } from '../../schema/index.ts';
import type { Rule } from '../rule.ts';

/**
 * An administrator declares the dashboard release that the institution's node serves, after each update.
 * Anybody can compare the two, so a node that serves different code to some users contradicts its own
 * institution.
 */
const declareDashboard: Rule<'dashboard.declare'> = ({ state, sender, context }, { body }) => {
  const entry = { release: body.release, by: sender.id, height: context.height };
  STATE.dashboard.write(state, sender.home, entry);
  return { patient: null, audit: null };
};

export const DASHBOARD_RULES = {
  'dashboard.declare': declareDashboard,
};
