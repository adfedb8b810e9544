/**
 * Screens the values of an Observation. Each value is urgent, not urgent or not checked, so that a value that
 * could not be interpreted never looks safe.
 */
import { ageInYears } from '../datatypes/person.ts';
import { flagsByRanges, sourceFlags, unknownFlags, usualRanges } from '../display/measurements/flags.ts';
import { doubtedMeasurements, isPlausible } from '../display/measurements/plausibility.ts';
import type { PatientDemographics } from '../display/measurements/reference-range.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import type { ResultFlag, UncheckedReason } from '../display/types.ts';
import { textOf, type JsonObject } from '../resource.ts';
import {
  hasLimitsAtSomeAge,
  isRoutineTest,
  urgentRangeFor,
  urgentSide,
  type UrgentRange,
  type UrgentSide,
} from '../vitals/urgent-limits.ts';
import {
  interpretObservation,
  type InterpretedObservation,
  type MeasuredNumber,
  type Measurement,
} from './interpret.ts';
import { convertValue } from './known-tests.ts';

export type Screening =
  | { readonly kind: 'urgent' | 'not-urgent' }
  | { readonly kind: 'not-checked'; readonly reason: UncheckedReason };

export interface ScreenedMeasurement extends Measurement {
  /** The screening outcome. Undefined if the Observation has only a reason for an absent result. */
  readonly screening: Screening | undefined;
  /** The limits that apply to the patient. */
  readonly limits: UrgentRange | undefined;
  /** The numbers that are beyond the limits. */
  readonly urgent: readonly (MeasuredNumber & { readonly side: UrgentSide })[];
  /**
   * Set if the value was skipped because its specimen was assumed not to be blood, but it would be urgent in
   * blood.
   */
  readonly isUrgentIfBlood?: boolean;
  /** The flags shown with the value. A flag is never a diagnosis. */
  readonly flags: readonly ResultFlag[];
}

export interface ScreenedObservation extends InterpretedObservation {
  readonly measurements: readonly ScreenedMeasurement[];
  /** The patient's sex, and age at the time of measurement. */
  readonly patient: PatientDemographics;
  /**
   * `implausible`: not accepted as real. `extreme-value`: beyond what a sensor reports, but shown with a
   * warning.
   */
  readonly doubt: 'implausible' | 'extreme-value' | undefined;
}

export function screenObservation(observation: JsonObject, context: RecordContext): ScreenedObservation {
  const interpreted = interpretObservation(observation, context);
  const patient: PatientDemographics = {
    sex: textOf(context.patient?.['gender']),
    years: ageInYears(context.birthDate, interpreted.timeMs ?? context.nowMs),
    limits: context.limits,
    local: interpreted.local?.limits,
  };
  const { extreme, implausible } = doubtedMeasurements(interpreted.measurements, observation);
  const measurements = interpreted.measurements.map((one) =>
    implausible.includes(one)
      ? { ...one, screening: notChecked('implausible'), limits: undefined, urgent: [], flags: [] }
      : screen(one, observation, patient),
  );
  // An implausible component must not hide an urgent one: a blood pressure of 62/18 indicates shock.
  const isBelieved = implausible.length === 0 || measurements.some(isUrgent);
  const doubt = isBelieved ? (extreme.length > 0 ? 'extreme-value' : undefined) : 'implausible';
  return { ...interpreted, measurements, patient, doubt };
}

export const isUrgent = ({ screening }: ScreenedMeasurement): boolean => screening?.kind === 'urgent';

export const uncheckedReason = ({ screening }: ScreenedMeasurement): UncheckedReason | undefined =>
  screening?.kind === 'not-checked' ? screening.reason : undefined;

/**
 * Whether a doctor should review an unchecked value, because it stands out or may be beyond a known limit.
 */
export function needsReview(one: ScreenedMeasurement): boolean {
  const reason = uncheckedReason(one);
  if (reason === undefined || reason === 'implausible') return false;
  // "Neutrophils" as a percentage is a different test, not an unreadable cell count.
  const isOtherTest = !one.isCoded && reason === 'unit' && one.reported?.unit === '%';
  const isUnread = one.limits !== undefined && !isOtherTest && ['value', 'unit', 'bound'].includes(reason);
  return (
    isUnread || one.isUrgentIfBlood === true || one.flags.length > 0 || unknownFlags(one.standard).length > 0
  );
}

const notChecked = (reason: UncheckedReason): Screening => ({ kind: 'not-checked', reason });

function screen(
  one: Measurement,
  observation: JsonObject,
  patient: PatientDemographics,
): ScreenedMeasurement {
  const { part, standard, test, specimen } = one;
  const limits = test && specimen === 'blood' ? urgentRangeFor(test.code, patient) : undefined;
  const said = sourceFlags(standard);
  const flags = said ?? flagsByRanges(one, patient);
  const past = one.numbers.flatMap((number) => {
    const side = urgentSide(number.value, limits, number.bound);
    return side && isPlausible(number.value, test?.sign, observation) ? { ...number, side } : [];
  });
  const side = past[0]?.side;
  const hasOwnLimits = Object.hasOwn(patient.limits ?? {}, test?.code ?? '');
  const isAllowed =
    side !== undefined && !hasOwnLimits && !flags.includes(side) && rangesAllow(one, patient, side, limits);
  // If the laboratory calls an out-of-limit value normal, or flags it in the opposite direction, it has
  // probably measured a different test.
  const isContradicted =
    side !== undefined &&
    test?.analyte !== undefined &&
    (isAllowed || (!one.isCoded && flags.includes(side === 'low' ? 'high' : 'low')));
  const urgent = isContradicted ? [] : past;
  // A vital sign that its source calls normal, such as a saturation of 89 % in COPD, raises an alert but is
  // not flagged.
  const isUnmarked = flags.length === 0 && !hasOwnLimits && (isAllowed || said !== undefined);
  const marks = isUnmarked ? [] : urgent.flatMap((number) => ['critical', number.side] as const);
  const found = { ...one, limits, urgent, flags: [...new Set([...marks, ...flags])] };
  if (urgent.length > 0 || flags.includes('critical')) return { ...found, screening: { kind: 'urgent' } };
  const isAbsent = !Object.keys(part).some((name) => name.startsWith('value')) && one.numbers.length === 0;
  if (isAbsent && flags.length === 0) return { ...found, screening: undefined };
  const reason = isContradicted ? 'range' : reasonOf(one, limits);
  if (reason === undefined) return { ...found, screening: { kind: 'not-urgent' } };
  return { ...found, screening: notChecked(reason), isUrgentIfBlood: isUrgentIfBlood(one, patient) };
}

function isUrgentIfBlood(
  { testIfBlood: test, reported }: Measurement,
  patient: PatientDemographics,
): boolean {
  if (test?.unit === undefined || reported === undefined) return false;
  const value = convertValue(reported.value, reported.unit, test.unit, test);
  return value !== undefined && urgentSide(value, urgentRangeFor(test.code, patient)) !== undefined;
}

function reasonOf(one: Measurement, limits: UrgentRange | undefined): UncheckedReason | undefined {
  const { test, problem, numbers, standard } = one;
  const isRoutine = limits === undefined && problem !== 'specimen' && isRoutineTest(test?.code ?? '');
  if (!isRoutine) {
    if (problem !== undefined) return problem;
    if (limits === undefined) return hasLimitsAtSomeAge(test?.code ?? '') ? 'age' : 'limits';
    // A bound such as "above 4" cannot be compared with a limit of 5.
    if (numbers.some(({ bound }) => bound && limits[bound === '<' ? 'low' : 'high'] !== null)) return 'bound';
  }
  return unknownFlags(standard).length > 0 ? 'flag' : undefined;
}

/** Whether all of the source's reference ranges treat the value as normal on this side. */
function rangesAllow(
  { standard, reported, test }: Measurement,
  patient: PatientDemographics,
  side: UrgentSide,
  limits: UrgentRange | undefined,
): boolean {
  if (reported === undefined || test === undefined) return false;
  const { value, unit } = reported;
  // "Below 25 cells/µL" allows every smaller count, but a potassium range of "below 5.1" does not make 2.0
  // normal.
  const isAllLow = (high: number): boolean =>
    urgentSide(convertValue(high, unit, test.unit ?? unit, test) ?? Number.NaN, limits) === 'low';
  const ranges = usualRanges(standard, patient);
  return (
    ranges.length > 0 &&
    ranges.every(([low, high = Number.NaN]) =>
      side === 'high' ? value <= high : low === undefined ? isAllLow(high) : value >= low,
    )
  );
}
