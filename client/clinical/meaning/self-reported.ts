/** A laboratory result that the patient or a guardian copied from paper. */
import { codingsOf, type JsonObject } from '../resource.ts';

const CODING = { system: 'urn:phr-mesh:writer', code: 'self-reported' };

/**
 * The members that mark such a result. FHIR's `preliminary` includes "unverified". Release 0.6.0 shows the method's
 * text, and keeps the last final result beside a preliminary one.
 */
export const SELF_REPORTED = { status: 'preliminary', method: { coding: [CODING], text: 'self-reported' } };

export const isSelfReported = ({ status, method }: JsonObject): boolean =>
  status === SELF_REPORTED.status &&
  codingsOf(method).some(({ system, code }) => system === CODING.system && code === CODING.code);
