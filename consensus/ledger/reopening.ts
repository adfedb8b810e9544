import { readCare, readRecoveredHeight, readRestartHeight, type Get } from './schema/index.ts';
import { standing, type Moment } from './standing.ts';

/**
 * Whether the patient or a guardian can take the doctor's place in reopening a closed record, once `RULES.reopening` applies.
 * Keys that a recovered account gave itself do not count, because two administrators can make those.
 */
export const mayReopenOwn = (get: Get, patient: Uint8Array, person: Uint8Array, moment: Moment): boolean =>
  readCare(get, patient).closure !== null &&
  (readRecoveredHeight(get, patient) === 0 || readRestartHeight(get, patient) === 0) &&
  standing(get, patient, person, moment).acts.has('choose-care');
