/** Thins the dense measures of a large upload, so that a watch's pulse cannot crowd out other readings. */
import { MINUTE_MS } from '#base';
import type { FlaggedReading } from './device-reading.ts';

/** An upload with more readings is thinned. */
const UNTHINNED_READINGS_MAX = 50_000;
/** A measure with no more readings than this is sparse, and is never dropped in favour of a dense one. */
export const SPARSE_READINGS_MAX = 5_000;

/**
 * Thins the longest measures until the upload is small enough. Each keeps its urgent readings, its newest one,
 * and the lowest and highest of every minute. The extremes still raise an alert if the limits change.
 */
export function thinReadings(
  readings: readonly FlaggedReading[],
  isUrgent: (reading: FlaggedReading) => boolean,
): readonly FlaggedReading[] {
  if (readings.length <= UNTHINNED_READINGS_MAX) return readings;
  const measures = [...Map.groupBy(readings, ({ code }) => code).values()];
  let count = readings.length;
  return measures
    .toSorted((a, b) => b.length - a.length)
    .flatMap((all) => {
      if (count <= UNTHINNED_READINGS_MAX || all.length <= SPARSE_READINGS_MAX) return all;
      const landmarks = landmarksOf(all.toSorted((a, b) => a.timeMs - b.timeMs));
      const kept = all.filter((reading) => landmarks.has(reading) || isUrgent(reading));
      count -= all.length - kept.length;
      return kept;
    });
}

/** The newest reading and each minute's extremes. @param readings oldest first, so that a resend keeps the same ones */
function landmarksOf(readings: readonly FlaggedReading[]): Set<FlaggedReading | undefined> {
  const landmarks = new Set([readings.findLast(({ flags }) => flags.length === 0)]);
  // Flagged readings are grouped apart, so that an artefact never takes the place of a real extreme.
  const minutes = Map.groupBy(
    readings,
    ({ timeMs, flags }) => `${Math.floor(timeMs / MINUTE_MS)} ${flags.join()}`,
  );
  for (const minute of minutes.values())
    for (const part of minute[0]?.values.keys() ?? []) {
      const valueOf = ({ values }: FlaggedReading): number => values[part] ?? 0;
      landmarks.add(minute.reduce((low, one) => (valueOf(one) < valueOf(low) ? one : low)));
      landmarks.add(minute.reduce((high, one) => (valueOf(one) > valueOf(high) ? one : high)));
    }
  return landmarks;
}
