/**
 * Finds what is urgent in a FHIR resource. Nodes cannot read values, so the writer of a record does this, and says what it found
 * in the record's search keywords. A reader needs neither the limits nor the age to show it.
 */
import { fhirDateStartMs } from '../display/datatypes/date.ts';
import { decimalOf } from '../display/datatypes/decimal.ts';
import { ageOf } from '../display/datatypes/person.ts';
import { displayResource } from '../display/display-resource.ts';
import { flagsOfPart } from '../display/measurements/flags.ts';
import { isTargetValue } from '../display/measurements/series.ts';
import { clinicalDateOf } from '../clinical-month.ts';
import {
  at,
  objectsOf,
  resourceTypeOf,
  textOf,
  unitOf,
  type JsonObject,
  type Resource,
} from '../resource.ts';
import { decodeSamples } from './sampled-data.ts';
import {
  inMeasureUnit,
  URGENT_MEASURES,
  urgentMeasureIn,
  urgentMeasureOf,
  urgentRangeFor,
  urgentSide,
  type PatientLimits,
  type UrgentSide,
} from './urgent-limits.ts';

/** A value that was measured longer ago than this is history, as in most imports, and raises no alert. */
export const ALERT_AGE_MS_MAX = 7 * 24 * 3_600_000;

/** The keyword of every record that raised an alert. */
export const ALERT_KEYWORD = 'alert:urgent';
const FINDING_KEYWORD = /^alert:(\d+-\d)-(low|high)$/;

/** A measure that is beyond one of its limits, or a laboratory's own critical flag. */
export type UrgentFinding = { readonly code: string; readonly side: UrgentSide } | 'flagged';

/** One value of a measure that has limits, in that measure's unit. */
export interface LimitedValue {
  readonly code: string;
  readonly value: number;
  readonly comparator?: string | undefined;
  readonly timeMs: number;
}

/** What a writer has to know of the patient. */
export interface WriterLimits {
  readonly limits: PatientLimits;
  /** A FHIR date. Without it an adult's limits apply. */
  readonly birthDate?: string | undefined;
}

export function sideOfValue(one: LimitedValue, { limits, birthDate }: WriterLimits): UrgentSide | undefined {
  const years = ageOf(birthDate, one.timeMs)?.years;
  return urgentSide(one.value, urgentRangeFor(one.code, { years, limits }), one.comparator);
}

/** The default limits of every measure for somebody of this date of birth. */
export function defaultLimits(birthDate: string | undefined, nowMs: number): PatientLimits {
  const years = ageOf(birthDate, nowMs)?.years;
  return Object.fromEntries(
    URGENT_MEASURES.map(({ code }) => [code, urgentRangeFor(code, { years }) ?? { low: null, high: null }]),
  );
}

/** Whether the default limits of any age make a value urgent. If none do, nobody needs to look up the age. */
export const isUrgentAtSomeAge = ({ code, value, comparator }: LimitedValue): boolean =>
  (urgentMeasureOf(code)?.bands ?? []).some(
    ([, low, high]) => urgentSide(value, { low, high }, comparator) !== undefined,
  );

/** An Observation, or the Observations inside a report. */
const observationsIn = (resource: JsonObject): JsonObject[] =>
  [resource, ...objectsOf(resource['contained'])].filter((one) => resourceTypeOf(one) === 'Observation');

const partsOf = (observation: JsonObject): JsonObject[] => [
  observation,
  ...objectsOf(observation['component']),
];

const isFlagged = (observation: JsonObject): boolean =>
  partsOf(observation).some(
    ({ interpretation }) =>
      interpretation !== undefined && flagsOfPart({ interpretation }, {}).includes('critical'),
  );

const timeOf = (resource: JsonObject): number | undefined => fhirDateStartMs(clinicalDateOf(resource));

function valuesOf(observation: JsonObject, timeMs: number): LimitedValue[] {
  return partsOf(observation).flatMap((part) => {
    const measure = urgentMeasureIn(part['code']);
    if (measure === undefined || isTargetValue(part)) return [];
    const { valueQuantity: quantity, valueSampledData: sampled } = part;
    const unit = unitOf(quantity ?? at(sampled, 'origin'));
    const number = decimalOf(at(quantity, 'value'));
    const written =
      number === undefined
        ? decodeSamples(timeMs, sampled)
        : [{ timeMs, value: number, bound: textOf(at(quantity, 'comparator')) }];
    return written.flatMap((one) => {
      const value = inMeasureUnit(measure, one.value, unit);
      return value === undefined
        ? []
        : [{ code: measure.code, value, comparator: one.bound, timeMs: one.timeMs }];
    });
  });
}

/** A recent Observation that may be urgent, before the patient's limits are known. */
export interface AlertCandidate {
  readonly observation: JsonObject;
  readonly values: readonly LimitedValue[];
  readonly isFlagged: boolean;
}

/** What has no date counts as measured now, and a result that was reported late counts from its report. */
export function alertCandidates(resource: JsonObject, nowMs: number): AlertCandidate[] {
  const isRecent = (timeMs = 0): boolean => timeMs >= nowMs - ALERT_AGE_MS_MAX;
  return observationsIn(resource).flatMap((observation) => {
    const timeMs = timeOf(observation) ?? timeOf(resource) ?? nowMs;
    const issuedMs = fhirDateStartMs(textOf(observation['issued'] ?? resource['issued']));
    // A system that exports years of results may stamp each with the day of the export.
    const isJustReported = isRecent(issuedMs) && timeMs >= nowMs - 8 * ALERT_AGE_MS_MAX;
    const values = valuesOf(observation, timeMs).filter((one) => isJustReported || isRecent(one.timeMs));
    const flagged = (isJustReported || isRecent(timeMs)) && isFlagged(observation);
    return flagged || values.length > 0 ? [{ observation, values, isFlagged: flagged }] : [];
  });
}

/** Nothing is urgent in what was withdrawn or is about somebody else, and no limit applies to an impossible value. */
export function urgentFindings(
  candidates: readonly AlertCandidate[],
  patient: WriterLimits,
): UrgentFinding[] {
  return candidates.flatMap(({ observation, values, isFlagged: flagged }): UrgentFinding[] => {
    const found = new Map<string, UrgentFinding>();
    for (const one of values) {
      const side = sideOfValue(one, patient);
      if (side !== undefined) found.set(`${one.code}/${side}`, { code: one.code, side });
    }
    if (found.size === 0 && !flagged) return [];
    const { standing, about, isBelieved } = displayResource(observation);
    if (standing === 'void' || standing === 'not-done' || about !== null) return [];
    if (isBelieved && found.size > 0) return [...found.values()];
    return flagged ? ['flagged'] : [];
  });
}

/** The keywords that say what a writer found; none when it found nothing. */
export const alertKeywords = (findings: readonly UrgentFinding[]): string[] =>
  findings.length === 0
    ? []
    : [
        ALERT_KEYWORD,
        ...new Set(findings.flatMap((one) => (one === 'flagged' ? [] : `alert:${one.code}-${one.side}`))),
      ];

/** One urgent result of a record. */
export interface UrgentResult {
  /** The same for all results of one run: the measures and their sides. A flagged result is a run of its own. */
  readonly run: string;
  /** Of a series of samples, an Observation of the most extreme one. */
  readonly resource: Resource;
  /** Greater is worse, within one run. */
  readonly severity: number;
  /** Undefined when the resource has no date. */
  readonly timeMs: number | undefined;
}

/** The urgent results of a record, by the keywords that its writer gave it. There is always at least one. */
export function urgentResults(resource: Resource, keywords: readonly string[]): UrgentResult[] {
  const findings = keywords.flatMap((keyword) => {
    const [, code, side] = FINDING_KEYWORD.exec(keyword) ?? [];
    return code === undefined ? [] : [{ code, sign: side === 'high' ? 1 : -1 }];
  });
  const whole = (one: JsonObject): UrgentResult => ({
    run: JSON.stringify(one),
    resource: { ...one, resourceType: resourceTypeOf(one) },
    severity: 0,
    timeMs: timeOf(one) ?? timeOf(resource),
  });
  const allValues = observationsIn(resource).flatMap((observation) => valuesOf(observation, 0));
  const results = observationsIn(resource).flatMap((observation): UrgentResult[] => {
    const startMs = timeOf(observation) ?? timeOf(resource);
    const values = valuesOf(observation, startMs ?? 0);
    const extremes = findings.flatMap(({ code, sign }): UrgentResult[] => {
      const own = values.filter((one) => one.code === code);
      if (own.length === 0) return [];
      const { value, timeMs } = own.reduce((a, b) => (sign * b.value >= sign * a.value ? b : a));
      // A finding belongs to the report's worst value, or a high and a low value would form one run.
      if (allValues.some((one) => one.code === code && sign * one.value > sign * value)) return [];
      const shown = sampleAt(observation, startMs ?? 0, timeMs);
      return [{ run: `${code}/${sign}`, resource: shown, severity: sign * value, timeMs: startMs && timeMs }];
    });
    if (isFlagged(observation) && observation['valueSampledData'] === undefined) return [whole(observation)];
    // Both sides of one blood pressure are one result.
    return [...Map.groupBy(extremes, ({ timeMs }) => timeMs).values()].flatMap(([first, ...others]) =>
      first === undefined ? [] : [{ ...first, run: [first, ...others].map(({ run }) => run).join() }],
    );
  });
  return results.length > 0 ? results : [whole(resource)];
}

/** The Observation with each series of samples reduced to its sample at one time. */
function sampleAt(observation: JsonObject, startMs: number, timeMs: number): Resource {
  if (partsOf(observation).every((part) => part['valueSampledData'] === undefined))
    return { ...observation, resourceType: 'Observation' };
  const reduce = (part: JsonObject): JsonObject => {
    const sample = decodeSamples(startMs, part['valueSampledData']).findLast((one) => one.timeMs === timeMs);
    const [origin] = objectsOf(at(part, 'valueSampledData', 'origin'));
    const comparator = sample?.bound && { comparator: sample.bound };
    return {
      code: part['code'],
      ...(sample && { valueQuantity: { ...origin, value: sample.value, ...comparator } }),
    };
  };
  const component = objectsOf(observation['component']).map(reduce);
  return {
    resourceType: 'Observation',
    status: 'final',
    ...reduce(observation),
    effectiveDateTime: new Date(timeMs).toISOString(),
    ...(component.length > 0 && { component }),
  };
}
