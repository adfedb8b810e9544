/** Finds the results behind the alert keywords of a stored record, so that a reader can show them. */
import { isCalendarDate } from '#base';
import { fhirDateStartMs } from '../datatypes/date.ts';
import { isPlausible } from '../measurement/plausibility.ts';
import { createRecordContext, isEnteredInError, type RecordContext } from '../meaning/record-context.ts';
import { originOf, withOrigin } from '../identity/origin.ts';
import { effectiveOf, measuredDateOf } from '../measurement/interpret.ts';
import {
  isUrgent,
  screenObservation,
  uncheckedReason,
  type ScreenedMeasurement,
} from '../measurement/screen.ts';
import { at, objectsOf, resourceTypeOf, type JsonObject, type Resource } from '../resource.ts';
import { decodeSamples, type TimedSample } from '../vitals/sampled-data.ts';
import { senderKey } from '../meaning/feed-result.ts';
import { loincCodesOf } from '../codes/standard-codes.ts';
import {
  ALERT_AGE_MS_MAX,
  asJudged,
  isAboutPatient,
  isFlagged,
  isNews,
  observationsIn,
  type MeasureFinding,
} from './urgent-findings.ts';

const partsOf = (observation: JsonObject): JsonObject[] => [
  observation,
  ...objectsOf(observation['component']),
];

const FINDING_KEYWORD = /^alert:(\d+-\d)-(low|high)$/;

/** One urgent result of a record. */
export interface UrgentResult {
  /** Identifies the row of results with the same measures and sides. Each flagged result has a row of its own. */
  readonly run: string;
  readonly findings: readonly MeasureFinding[];
  /** The urgent resource. For sampled data, an Observation of the most extreme sample. */
  readonly resource: Resource;
  /** A higher number is more severe. It is comparable only between results with the same `run`. */
  readonly severity: number;
  /** Undefined when the resource has no date. */
  readonly timeMs: number | undefined;
}

/**
 * Returns the urgent results of a record, based on the keywords that its writer stored. There is always at
 * least one.
 */
export function urgentResults(
  stored: Resource,
  keywords: readonly string[],
  writtenMs = Date.now(),
): UrgentResult[] {
  const findings = keywords.flatMap((keyword) => {
    const [, code, side] = FINDING_KEYWORD.exec(keyword) ?? [];
    return code === undefined ? [] : [{ code, side: side === 'high' ? ('high' as const) : ('low' as const) }];
  });
  const context = createRecordContext([stored], { nowMs: writtenMs });
  const [resource = stored] = context.resources;
  // A value is shown without its report, and `timeMs` cannot say that the report has only a date.
  const dated = (one: JsonObject): JsonObject => {
    const written = effectiveOf(one) === undefined ? measuredDateOf(one, context) : undefined;
    return isCalendarDate(written) ? { ...one, effectiveDateTime: written } : one;
  };
  const whole = (one: JsonObject, flagged: readonly MeasureFinding[] = []): UrgentResult => ({
    run: JSON.stringify(one),
    findings: flagged,
    resource: withMeaning(dated(one), resource),
    severity: 0,
    timeMs: fhirDateStartMs(measuredDateOf(one, context)),
  });
  const observations = observationsIn(resource).filter((one) => one === resource || !isEnteredInError(one));
  const all = observations.map((observation) => {
    const { measurements: screened, timeMs: startMs } = screenObservation(observation, context);
    const measurements = screened.map(asJudged);
    const values = measurements.flatMap(({ test, numbers, guess, part }) =>
      numbers
        .filter(({ value }) => isPlausible(value, test?.sign, observation))
        .map(({ value, offsetMs }) => ({
          code: test?.code,
          value,
          offsetMs,
          isSample: part['valueSampledData'] !== undefined,
          local: guess ? senderKey(part) : '',
        })),
    );
    return {
      observation,
      startMs,
      measurements,
      values,
      hasUrgent: measurements.some(isUrgent),
      isCritical: measurements.some(isFlagged),
      flagged: measurements.filter(isUrgent).flatMap(findingsOf),
    };
  });
  const causes = findings.map((finding) => ({ finding, possible: possibleCauses(finding, all, context) }));
  const results = all.flatMap(
    ({ observation, startMs, values, hasUrgent, isCritical, flagged }): UrgentResult[] => {
      if (isCritical && observation['valueSampledData'] === undefined) return [whole(observation, flagged)];
      const extremes = causes.flatMap(({ finding, possible }): UrgentResult[] => {
        const [{ code }, sign] = [finding, finding.side === 'high' ? 1 : -1];
        const own = values.filter((one) => one.code === code);
        if (own.length === 0 || !possible.some((one) => one.observation === observation)) return [];
        const { value, offsetMs, isSample, local } = own.reduce((a, b) =>
          sign * b.value >= sign * a.value ? b : a,
        );
        // Attach a finding only to the report's worst value, so that a high and a low value are not merged into
        // one series.
        const worse = possible
          .flatMap((one) => one.values)
          .filter((one) => one.code === code && sign * one.value > sign * value);
        // A guessed value must not hide an urgent one of another series.
        if (worse.some((one) => one.local === local || !hasUrgent)) return [];
        const timeMs = (startMs ?? 0) + offsetMs;
        const shown = withMeaning(
          isSample ? sampleAt(observation, startMs ?? 0, timeMs, finding) : dated(observation),
          resource,
        );
        return [
          {
            run: `${code}/${sign}${local}`,
            findings: [finding],
            resource: shown,
            severity: sign * value,
            timeMs: startMs && timeMs,
          },
        ];
      });
      // The systolic and diastolic values of one blood pressure form a single result.
      return [...Map.groupBy(extremes, ({ timeMs }) => timeMs).values()].flatMap((same) =>
        same.slice(0, 1).map((first) => ({
          ...first,
          run: same.map(({ run }) => run).join(),
          findings: same.flatMap((one) => one.findings),
        })),
      );
    },
  );
  if (results.length === 0) return [whole(resource)];
  // The writer may have known a code that this reader does not.
  const unplaced = findings.filter(
    ({ code }) => !all.some(({ values }) => values.some((one) => one.code === code)),
  );
  return all.length > 1 && unplaced.length > 0 ? [...results, whole(resource, unplaced)] : results;
}

interface ReportedResult {
  readonly observation: JsonObject;
  readonly startMs: number | undefined;
  readonly measurements: readonly ScreenedMeasurement[];
}

/**
 * The results of a report that may have raised a finding. A withdrawn, contradicted or much older value must not hide an
 * urgent one. If none is urgent by the default limits, any recent one of hers may be the cause.
 */
function possibleCauses<T extends ReportedResult>(
  { code, side }: MeasureFinding,
  all: readonly T[],
  context: RecordContext,
): readonly T[] {
  if (all.length < 2) return all;
  const valuesOf = ({ measurements }: T): ScreenedMeasurement[] =>
    measurements.filter((one) => one.test?.code === code && uncheckedReason(one) !== 'range');
  // The writer screened the report no earlier than its newest result, but perhaps long before it was stored.
  const nowMs = Math.min(context.nowMs, Math.max(...all.map(({ startMs = 0 }) => startMs)));
  const recent = all.filter(
    ({ observation, measurements, startMs = nowMs }) =>
      measurements.some(
        ({ test, numbers }) =>
          test?.code === code &&
          isNews(startMs + (numbers.at(-1)?.offsetMs ?? 0), observation, { ...context, nowMs }),
      ) && isAboutPatient(observation, context),
  );
  const valid = recent.filter((one) => valuesOf(one).length > 0);
  const beyond = valid.filter((one) =>
    valuesOf(one).some(({ urgent }) => urgent.some((number) => number.side === side)),
  );
  if (beyond.length === 0) return recent.length > 0 ? recent : all;
  const sinceMs = Math.max(...beyond.map(({ startMs = -Infinity }) => startMs)) - ALERT_AGE_MS_MAX;
  return valid.filter(({ startMs = Infinity }) => startMs >= sinceMs);
}

const withMeaning = (one: JsonObject, record: JsonObject): Resource =>
  withOrigin({ ...one, resourceType: resourceTypeOf(one) }, originOf(record).local && originOf(record));

const findingsOf = ({ test, specimen, flags }: ScreenedMeasurement): MeasureFinding[] =>
  (['low', 'high'] as const).flatMap((side) =>
    test && specimen !== 'other' && flags.includes(side) ? { code: test.code, side } : [],
  );

/** The reading that an Observation holds for one time, as an Observation of its own. */
export const readingAt = (observation: JsonObject, timeMs: number, finding: MeasureFinding): Resource =>
  withMeaning(
    sampleAt(observation, fhirDateStartMs(effectiveOf(observation)) ?? 0, timeMs, finding),
    observation,
  );

/**
 * The Observation with each series of samples reduced to its sample at one time. An app stores an interval's minimum and
 * maximum under the same time, so the finding chooses between them.
 */
function sampleAt(
  observation: JsonObject,
  startMs: number,
  timeMs: number,
  { code, side }: MeasureFinding,
): Resource {
  const sampled = partsOf(observation).filter((part) => part['valueSampledData'] !== undefined);
  if (sampled.length === 0) return { ...observation, resourceType: 'Observation' };
  const samplesOf = (part: JsonObject | undefined): TimedSample[] =>
    decodeSamples(startMs, part?.['valueSampledData']).filter((one) => one.timeMs === timeMs);
  const judged = sampled.find((part) => loincCodesOf(part['code']).includes(code)) ?? sampled[0];
  const values = samplesOf(judged).map(({ value }) => (side === 'high' ? value : -value));
  const index = values.indexOf(values.reduce((a, b) => Math.max(a, b), -Infinity));
  const reduce = (part: JsonObject): JsonObject => {
    const sample = samplesOf(part).at(index);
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
