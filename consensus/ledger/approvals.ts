import type { Role } from './schema/index.ts';

/**
 * Roles that need two administrators' approval. Clinical roles could harm many patients. Administrators are
 * included because otherwise one could appoint a second and then approve clinicians alone.
 */
const DUAL_CONTROL: ReadonlySet<string> = new Set(['doctor', 'staff', 'administrator']);

/** How many distinct administrators must approve or reinstate someone in this role. */
export function approvalsNeeded(role: Role): 1 | 2 {
  return DUAL_CONTROL.has(role) ? 2 : 1;
}
