/** Decides where a measurement is shown: in the strip of vital signs, or else among the results. */
import { categoryOf, isLabResult } from '../../category.ts';
import { isBloodPressurePanel } from '../../laboratory/known-tests.ts';
import { isRoutineTest } from '../../laboratory/urgent-limits.ts';
import { isDeviceReading, isFromFeed } from '../../meaning/feed-result.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { loincOf, otherMeasureOf } from '../../meaning/test-identity.ts';
import { interpretObservation, type Measurement } from '../../measurement/interpret.ts';
import { isLabValue } from '../../measurement/unjudged.ts';
import { isObject, objectsOf, resourceTypeOf, type JsonObject } from '../../resource.ts';
import { oxygenTherapyIn } from '../../vitals/bedside-findings.ts';
import { unknownFocus } from '../other-subject.ts';

/**
 * - `strip`: a point of a vital sign's series.
 * - `both`: the same, if a laboratory measured it. It also has a row among the results.
 * - `results`: a row among the results.
 * - `apart`: a row of its own, which replaces no other value.
 * - `entry`: only with its entry, as a score or a cuff size is.
 */
type Placement = 'strip' | 'both' | 'results' | 'apart' | 'entry';

/** @param timeMs the Observation's time, if it has one */
export function placementOf(
  one: Measurement,
  observation: JsonObject,
  timeMs: number | undefined,
  context: RecordContext,
): Placement {
  const isPoint = timeMs !== undefined && joinsSeries(one);
  if ('valueSampledData' in one.part) return isPoint ? 'strip' : 'entry';
  const category = categoryOf(observation);
  const isResult = isSignValue(one) || isTestValue(one, observation, context);
  if (isResult && unknownFocus(observation, context) !== undefined) return 'apart';
  if (isPoint)
    return category === 'laboratory' || (!isOwnSign(one) && isLabResult(observation)) ? 'both' : 'strip';
  if (category === 'laboratory') return 'results';
  if (!isResult || isBareSize(one)) return 'entry';
  return isOwnSign(one) ? 'apart' : 'results';
}

/** Whether a resource has a row among the results. Latest values, the table by date and `phr` all ask this. */
export function isListedResult(resource: unknown, context: RecordContext): boolean {
  if (!isObject(resource)) return false;
  if (isLabResult(resource)) return true;
  if (resourceTypeOf(resource) === 'DiagnosticReport')
    return objectsOf(resource['contained']).some((one) => isListedResult(one, context));
  if (resourceTypeOf(resource) !== 'Observation' || 'valueSampledData' in resource) return false;
  const { measurements, targets, timeMs } = interpretObservation(resource, context);
  return (
    targets.some((one) => isSignValue(one) || isLabValue(one, resource, context)) ||
    measurements.some((one) => !['strip', 'entry'].includes(placementOf(one, resource, timeMs, context)))
  );
}

/** Whether a dated value gives a point of a vital sign's series. */
const joinsSeries = ({ test, guess, specimen, part, numbers }: Measurement): boolean =>
  test?.sign !== undefined &&
  guess === undefined &&
  specimen === 'blood' &&
  numbers.some(({ value }) => Number.isFinite(value)) &&
  otherMeasureOf(part) === undefined;

const isOwnSign = ({ test, guess, specimen, isCoded }: Measurement): boolean =>
  test?.sign !== undefined &&
  guess === undefined &&
  specimen === 'blood' &&
  (isCoded || test.analyte === undefined);

const isSignValue = ({ test, part, numbers }: Measurement): boolean =>
  (test?.sign !== undefined || (isBloodPressurePanel(test?.code ?? '') && !('component' in part))) &&
  (numbers.length > 0 || Object.keys(part).some((name) => name.startsWith('value')));

/** A laboratory's value under any category, or what a sender calls a vital sign although the strip has no place for it. */
function isTestValue(one: Measurement, observation: JsonObject, context: RecordContext): boolean {
  if (isLabResult(observation) || isLabValue(one, observation, context)) return true;
  if (categoryOf(observation) !== 'vital-signs') return false;
  if (isFromFeed(observation) && loincOf(observation) === undefined) return true;
  const isNumber = one.part === observation && one.reported !== undefined;
  return isNumber && !isDeviceReading(observation) && oxygenTherapyIn(observation) === undefined;
}

/** A weight or a height without a unit stays out of the latest values, because doses are calculated from them. */
const isBareSize = ({ test, reported, problem }: Measurement): boolean =>
  test?.sign !== undefined && problem === 'unit' && reported?.unit === '' && isRoutineTest(test.code);
