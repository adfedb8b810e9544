import { STATE } from '../schema/index.ts';
import type { Rule } from './rule.ts';

/**
 * By an administrator, for the home institution, as often as the node gets another release: everybody can compare what the
 * node serves with what it said, and a node that serves some people something else contradicts its own institution.
 */
const declareDashboard: Rule<'dashboard.declare'> = ({ state, sender, context }, { body }) => {
  const entry = { release: body.release, by: sender.id, height: context.height };
  STATE.dashboard.write(state, sender.home, entry);
  return { patient: null, audit: null };
};

export const DASHBOARD_RULES = {
  'dashboard.declare': declareDashboard,
};
