/** The value before the latest one, and the other resources on which a result's meaning depends. */
import { objectsOf, type JsonObject } from '../../resource.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { parentsOf } from '../../meaning/result-parents.ts';
import { resultsOf } from '../../meaning/specimen.ts';
import { BLOOD_PRESSURE_PANEL, DIASTOLIC, SYSTOLIC } from '../../codes/vital-sign-codes.ts';
import type { LabResult, LabResultSeries } from './lab-results.ts';
import { latestValues, type LatestValue, type Series } from './series.ts';
import { isSelfReported } from '../../meaning/self-reported.ts';

/** The series behind a latest value with this code: one sign, or both parts of a blood pressure. */
export const seriesWithCode = (series: readonly Series[], code: string): Series[] =>
  series.filter(({ sign }) =>
    code === BLOOD_PRESSURE_PANEL.code ? sign === SYSTOLIC || sign === DIASTOLIC : sign.code === code,
  );

/** The last believed value of a vital sign that was measured before `newest`. */
export function previousValue(series: readonly Series[], newest: LatestValue): LatestValue | undefined {
  const earlier = seriesWithCode(series, newest.code).map((one) => ({
    ...one,
    readings: one.readings.filter(({ timeMs }) => timeMs < newest.timeMs),
  }));
  return latestValues(earlier, newest.timeMs)[0];
}

/** The last result of a test that is known to be older than `result`. A laboratory's is compared only with a laboratory's. */
export const previousResult = ({ results }: LabResultSeries, result: LabResult): LabResult | undefined =>
  results.findLast(
    ({ toMs, resource }) =>
      toMs < result.fromMs && (isSelfReported(result.resource) || !isSelfReported(resource)),
  );

/** The panels, report, specimens and isolates without which a result could be taken for another test. */
export function identifyingResources(resource: JsonObject, context: RecordContext): JsonObject[] {
  const family = [resource, ...resultsOf(resource, context), ...parentsOf(resource, context)];
  const targets = family.flatMap((one) =>
    ['specimen', 'derivedFrom', 'focus']
      .flatMap((member) => objectsOf(one[member]))
      .flatMap((reference) => context.resolve(reference, one) ?? []),
  );
  return [...family, ...targets];
}
