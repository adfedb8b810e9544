/** The courses in the strip of vital signs. Loaded on demand, which keeps them out of the first load. */
import { recentCourse, seriesWithCode, type Series, type SeriesReading } from '#client/clinical';
import type { IsGapless, VitalView } from './vitals.ts';

export const withCourses = (vitals: VitalView[], all: readonly Series[], isGapless: IsGapless): VitalView[] =>
  vitals.map((vital) => {
    const lines = seriesWithCode(all, vital.code).map(({ readings }) => drawable(readings, isGapless));
    const course = recentCourse(lines, vital.timeMs);
    return course?.toMs === vital.timeMs ? { ...vital, course } : vital;
  });

/**
 * A line must not pass over a single reading that was not opened. Sampled data is safe, because a missing record leaves
 * a gap in it.
 */
function drawable(readings: readonly SeriesReading[], isGapless: IsGapless): SeriesReading[] {
  const records = [...new Set(readings.map(({ recordId }) => recordId))].map((recordId) => ({ recordId }));
  const believed = readings.filter(({ flags }) => flags.length === 0);
  return believed.filter(
    ({ timeMs, written }, i) =>
      written === undefined || i === believed.length - 1 || isGapless(timeMs, records),
  );
}
