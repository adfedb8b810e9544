import { equalBytes } from '#crypto';
import { readPerson, standing, type Get, type GrantRequest, type Moment } from '#consensus/ledger';

/**
 * Whether a request for access waits for this person. One to a doctor waits for all the patient's own doctors and
 * their cover, and one to the patient for whoever answers for her.
 */
export function isRequestFor(
  get: Get,
  { patient, from, to }: Pick<GrantRequest, 'patient' | 'from' | 'to'>,
  person: Uint8Array,
  moment: Moment,
): boolean {
  if (equalBytes(to, person)) return true;
  const { acts } = standing(get, patient, person, moment);
  if (equalBytes(to, patient)) return acts.has('answer');
  const roles = [to, person].map((id) => readPerson(get, id)?.role);
  return !roles.includes('patient') && !equalBytes(from, person) && acts.has('message') && acts.has('share');
}
