/**
 * Chooses the stored results that an earlier release should have shown to a clinician. Today every arrival is listed, but
 * months of normal results would bury the few that were missed, so those that their source calls normal stay out.
 */
import { categoryOf } from '../category.ts';
import { isEnteredInError, type RecordContext } from '../meaning/record-context.ts';
import { isShownNormal, screenObservation, standsOut } from '../measurement/screen.ts';
import { objectsOf, resourceTypeOf, type JsonObject } from '../resource.ts';
import { isArrival, isNoteOrFinding } from './arrival.ts';
import { observationsIn, screenRecord } from './urgent-findings.ts';

/**
 * Whether a result or a report needs a clinician's review.
 * @param context its report and specimens, at the time when it was stored, so that an imported history stays history
 */
export function needsLateReview(resource: JsonObject, context: RecordContext): boolean {
  const { findings, isLate = false } = screenRecord(resource, context);
  if (findings.length > 0 || isLate) return true;
  if (!isArrival(resource, context) || isNoteOrFinding(resource, context)) return false;
  return (
    resource['status'] !== 'registered' &&
    ((resourceTypeOf(resource) === 'DiagnosticReport' && hasOwnText(resource)) ||
      observationsIn(resource).some((one) => !isEnteredInError(one) && !isPlainlyNormal(one, context)))
  );
}

/** Beside a laboratory's results, a file is only their printout. */
function hasOwnText(report: JsonObject): boolean {
  const hasResults = objectsOf(report['result']).some((one) => 'reference' in one);
  const isPrintout = hasResults && categoryOf(report) === 'laboratory';
  const hasFile = 'presentedForm' in report || 'media' in report;
  return 'conclusion' in report || 'conclusionCode' in report || !hasResults || (hasFile && !isPrintout);
}

function isPlainlyNormal(observation: JsonObject, context: RecordContext): boolean {
  const { measurements, patient } = screenObservation(observation, context);
  return (
    !('note' in observation) &&
    (measurements.length > 0 || 'hasMember' in observation) &&
    measurements.every((one) => !standsOut(one) && isShownNormal(one, patient))
  );
}
