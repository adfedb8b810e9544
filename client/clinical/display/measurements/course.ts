/** The course of a vital sign: its readings reduced to a line that fits beside a number. */
import { DAY_MS, isCalendarDate, type CalendarDate } from '#base';

/** The number of equal steps into which a course divides its period. @internal */
export const COURSE_STEPS = 48;
/** Fewer readings make no course. */
const READINGS_MIN = 3;
/** The periods that are tried in turn, and the number of readings that makes one long enough. */
const PERIOD_DAYS = [1, 7, 31, 366];
const READINGS_WANTED = 12;
/** A gap is longer than this many usual intervals. */
const GAP_INTERVALS = 4;

interface Point {
  readonly timeMs: number;
  readonly written?: string;
  readonly value: number;
}

/** @internal */
export interface Course {
  /** The times of the first and the last reading. */
  readonly fromMs: number;
  readonly toMs: number;
  /** Their dates, if they have no time of day. */
  readonly fromDate?: CalendarDate | undefined;
  readonly toDate?: CalendarDate | undefined;
  /** The stretches without a gap. Each step keeps its extremes, so that no peak is averaged away. */
  readonly runs: readonly (readonly (readonly [step: number, low: number, high: number])[])[];
}

/**
 * Times further apart than this have a gap between them. It rests on the median interval, estimated from a sample.
 * @internal
 */
export function gapThresholdMs(timesMs: ArrayLike<number>): number {
  if (timesMs.length < READINGS_MIN) return Infinity;
  const stride = Math.max(1, Math.floor(timesMs.length / 501));
  const intervals: number[] = [];
  for (let i = 1; i < timesMs.length; i += stride) intervals.push((timesMs[i] ?? 0) - (timesMs[i - 1] ?? 0));
  const sorted = intervals.filter((interval) => interval > 0).toSorted((a, b) => a - b);
  return GAP_INTERVALS * (sorted[Math.floor((sorted.length - 1) / 2)] ?? Infinity);
}

/**
 * @param lines the readings of one sign, or of both halves of a blood pressure, oldest first
 * @internal
 */
export function courseOf(lines: readonly (readonly Point[])[]): Course | undefined {
  const fromMs = Math.min(...lines.map((line) => line[0]?.timeMs ?? Infinity));
  const toMs = Math.max(...lines.map((line) => line.at(-1)?.timeMs ?? -Infinity));
  if (fromMs >= toMs || lines.every((line) => line.length < READINGS_MIN)) return undefined;
  const stepMs = (toMs - fromMs) / COURSE_STEPS;
  const [fromDate, toDate] = [fromMs, toMs].map((endMs) =>
    lines.map((line) => line.find(({ timeMs }) => timeMs === endMs)?.written).find(isCalendarDate),
  );
  return { fromMs, toMs, fromDate, toDate, runs: lines.flatMap((line) => runsOf(line, fromMs, stepMs)) };
}

/**
 * The course that leads up to `toMs`: a day of a wearable's readings, or months of a scale's.
 * @internal
 */
export function recentCourse(lines: readonly (readonly Point[])[], toMs: number): Course | undefined {
  let recent = lines;
  for (const days of PERIOD_DAYS) {
    recent = lines.map((line) =>
      line.filter(({ timeMs }) => timeMs >= toMs - days * DAY_MS && timeMs <= toMs),
    );
    if (recent.some((line) => line.length >= READINGS_WANTED)) break;
  }
  return courseOf(recent);
}

function runsOf(line: readonly Point[], fromMs: number, stepMs: number): Course['runs'] {
  const gapMs = Math.max(stepMs, gapThresholdMs(line.map(({ timeMs }) => timeMs)));
  const runs: [step: number, low: number, high: number][][] = [];
  for (const [i, { timeMs, value: exact }] of line.entries()) {
    if (timeMs - (line[i - 1]?.timeMs ?? -Infinity) > gapMs || i === 0) runs.push([]);
    const run = runs.at(-1) ?? [];
    const last = run.at(-1);
    const step = Math.round((timeMs - fromMs) / stepMs);
    const value = Number(exact.toPrecision(4));
    if (last?.[0] === step) run[run.length - 1] = [step, Math.min(last[1], value), Math.max(last[2], value)];
    else run.push([step, value, value]);
  }
  return runs;
}
