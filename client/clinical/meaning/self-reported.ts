/** Results that a patient or a guardian copied from paper, and the words that say who wrote such an entry. */
import { authorshipOf, isClinicianKind } from '../identity/authorship.ts';
import { hasOwnStatementCode, OWN_STATEMENT_CODING, speakerOf } from '../identity/own-statement.ts';
import { at, textOf, type JsonObject } from '../resource.ts';
import { joinPhrases, keyedPhrase, type Phrase } from '../wording/phrase.ts';

/**
 * The members that mark a copied result. FHIR's `preliminary` includes "unverified".
 */
export const SELF_REPORTED = {
  status: 'preliminary',
  method: { coding: [OWN_STATEMENT_CODING], text: 'self-reported' },
};
/** Ends the value of a blood group that no doctor or nurse entered. */
export const SELF_REPORTED_SUFFIX = ' (self-reported)';

/** Whether a result has these members, and so is no laboratory's. It may be anybody's version. */
export const isSelfReported = ({ status, method }: JsonObject): boolean =>
  status === SELF_REPORTED.status && hasOwnStatementCode(method);

/** Says how a version's writer came by it, e.g. `changed by a doctor`. */
export function writerPhrase(resource: JsonObject): Phrase {
  const { kind = 'patient', repeats = kind, isImported, previous } = authorshipOf(resource) ?? {};
  const who = keyedPhrase(`author.${repeats}`);
  return keyedPhrase(isImported ? 'imported-by' : previous ? 'changed-by' : 'entered-by', { who });
}

/** The status of a result for which `isSelfReported` holds. */
export function selfReportedStatus(result: JsonObject): Phrase {
  const speaker = speakerOf(result);
  if (speaker === 'patient' || speaker === 'guardian')
    return keyedPhrase('stated-by', { who: keyedPhrase(`author.${speaker}`) });
  return joinPhrases([
    keyedPhrase(speaker === 'file' ? 'stated-in-file' : 'preliminary'),
    writerPhrase(result),
  ]);
}

/** Names the clinician behind a blood group or a final result that still calls itself self-reported. */
export function selfReportWarning(resource: JsonObject): Phrase {
  const isClaimed =
    hasOwnStatementCode(resource['method']) ||
    textOf(at(resource, 'valueCodeableConcept', 'text'))?.endsWith(SELF_REPORTED_SUFFIX) === true;
  return isClaimed && !isSelfReported(resource) && isClinicianKind(speakerOf(resource))
    ? writerPhrase(resource)
    : '';
}
