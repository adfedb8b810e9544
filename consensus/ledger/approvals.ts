import type { Role } from './schema/index.ts';

/**
 * Roles that need two administrators' approval: clinical roles, which could harm many patients, and administrators,
 * because one who could appoint a second could then approve clinicians alone.
 */
const DUAL_CONTROL: ReadonlySet<string> = new Set(['doctor', 'staff', 'administrator']);

/** How many distinct administrators must approve or reinstate someone in this role. */
export function approvalsNeeded(role: Role): 1 | 2 {
  return DUAL_CONTROL.has(role) ? 2 : 1;
}
