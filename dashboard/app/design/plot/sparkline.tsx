import './sparkline.css';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { COURSE_STEPS, type Course } from '#client/clinical';
import { whenText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';

const HEIGHT = 20;
/** The scale covers at least this share of the highest value, so that noise does not look like a change. */
const RANGE_SHARE_MIN = 0.1;

/** A value's course as a small line without axes, and the length of its period. Time runs to the right, as in a plot. */
export function Sparkline({ course }: { course: Course | undefined }) {
  if (course === undefined) return null;
  const { fromMs, toMs, fromDate, toDate, runs } = course;
  const low = Math.min(...runs.flat().map((step) => step[1]));
  const high = Math.max(...runs.flat().map((step) => step[2]));
  const range = Math.max(high - low, high * RANGE_SHARE_MIN) || 1;
  const y = (value: number): string => (HEIGHT * (0.5 - (value - (low + high) / 2) / range)).toFixed(1);
  const outline = (run: Course['runs'][number]): string => {
    const tops = run.map(([x, , top]) => `${x},${y(top)}`);
    const bottoms = run.map(([x, bottom]) => `${x},${y(bottom)}`);
    return `M${[...tops, ...bottoms.toReversed()].join(' ')}Z`;
  };
  const { lines = [], points = [] } = Object.groupBy(runs, (run) => (run.length > 1 ? 'lines' : 'points'));
  const period = t('record.course', { first: whenText(fromDate ?? fromMs), last: whenText(toDate ?? toMs) });
  return (
    <span class="sparkline" role="img" aria-label={period} title={period}>
      <svg viewBox={`0 0 ${COURSE_STEPS} ${HEIGHT}`} preserveAspectRatio="none">
        <path d={lines.map(outline).join('')} />
        <path class="is-points" d={points.map(outline).join('')} />
      </svg>
      {lengthText(toMs - fromMs)}
    </span>
  );
}

/** A length of time in its largest fitting unit, such as "14 h". */
export function lengthText(lengthMs: number): string {
  const count = (unitMs: number) => ({ count: Math.max(1, Math.round(lengthMs / unitMs)) });
  if (lengthMs < 2 * HOUR_MS) return t('record.course.minutes', count(MINUTE_MS));
  if (lengthMs < 2 * DAY_MS) return t('record.course.hours', count(HOUR_MS));
  return lengthMs < 90 * DAY_MS
    ? t('record.course.days', count(DAY_MS))
    : t('record.course.months', count(30.44 * DAY_MS));
}
