/** The vital signs that join no series, because their code is unconfirmed or their unit unknown. */
import type { ResultFlag } from '../../codes/result-flag.ts';
import { BLOOD_PRESSURE_PANEL, DIASTOLIC, SYSTOLIC } from '../../codes/vital-sign-codes.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { otherMeasureOf } from '../../meaning/test-identity.ts';
import { screenObservation } from '../../measurement/screen.ts';
import type { Phrase } from '../../wording/phrase.ts';
import { observationTitle, resultOf } from '../resources/observation.ts';
import { placementOf } from './placement.ts';
import { isTaken, measurementOf, type LatestValue, type SeriesRecord } from './series.ts';

/** A value in its source's words. */
export interface UnconfirmedSign {
  /** The LOINC code of the sign that it seems to be. */
  readonly code: string;
  readonly name: Phrase;
  readonly value: Phrase;
  readonly flags: readonly ResultFlag[];
  readonly timeMs: number;
  readonly written: string;
}

/** The newest such value of each sign, if it is newer than the sign's latest. It is shown beside that, and replaces nothing. */
export function unconfirmedSigns(
  records: readonly SeriesRecord[],
  latest: readonly LatestValue[],
  context: RecordContext,
): UnconfirmedSign[] {
  const found = records
    .flatMap((record) => (record.isAmended ? [] : signsIn(record, context)))
    .filter(({ timeMs }) => isTaken(timeMs, context.nowMs))
    .toSorted((a, b) => b.timeMs - a.timeMs);
  const isNewer = ({ code, timeMs }: UnconfirmedSign): boolean => {
    const shownAs = [SYSTOLIC.code, DIASTOLIC.code].includes(code) ? BLOOD_PRESSURE_PANEL.code : code;
    return latest.every((one) => one.code !== shownAs || one.timeMs < timeMs);
  };
  return [...Map.groupBy(found, ({ code }) => code).values()]
    .flatMap((same) => same.slice(0, 1))
    .filter(isNewer);
}

function signsIn(record: SeriesRecord, context: RecordContext): UnconfirmedSign[] {
  const measurement = measurementOf(record, context);
  if (measurement === undefined) return [];
  const { resource, timeMs, written } = measurement;
  const signs = screenObservation(resource, context).measurements.filter(
    (one) =>
      one.specimen !== 'other' &&
      otherMeasureOf(one.part) === undefined &&
      ['results', 'apart'].includes(placementOf(one, resource, timeMs, context)),
  );
  // A text such as "120/80" is screened as two values.
  return [...Map.groupBy(signs, ({ whole, part }) => whole ?? part)].flatMap(([part, values]) => {
    const code = values[0]?.test?.sign?.code;
    if (code === undefined) return [];
    const name = observationTitle(part, context.language);
    const flags = [...new Set(values.flatMap((one) => one.flags))];
    return { code, name, value: resultOf(part, context.language), flags, timeMs, written };
  });
}
