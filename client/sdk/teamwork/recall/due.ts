/** Decides from a patient's current values whether she is due. */
import { calendarDay, localDateTime } from '#base';
import type { CurrentValues, MeasuredValue } from '#client/clinical';
import type { RecallQuery, RecallReason, RecallRow } from './recall-list.ts';

/** Undefined if she is not due. A doubtful value can put her on the list, but never takes her off it. */
export function dueOf(
  { result: newest, others }: CurrentValues,
  query: RecallQuery,
  nowMs: number,
): Pick<RecallRow, 'reasons' | 'result' | 'other'> | undefined {
  const isOut = (one: MeasuredValue): boolean => limitReasons(one, query).length > 0;
  const reasonsOf = (one: MeasuredValue): RecallReason[] => [
    ...limitReasons(one, query),
    ...(isOld(one, query, nowMs) ? (['old'] as const) : []),
  ];
  const { certain = [], doubtful = [] } = Object.groupBy(
    [...(newest ? [newest] : []), ...others],
    ({ doubt }) => (doubt ? 'doubtful' : 'certain'),
  );
  const result = certain.find(isOut) ?? newest;
  const other = doubtful.find(isOut) ?? doubtful[0];
  const reasons = new Set([
    ...(result ? reasonsOf(result) : []),
    ...(other ? (result ? limitReasons(other, query) : reasonsOf(other)) : []),
  ]);
  if (result === undefined && reasons.size === 0) reasons.add('no-result');
  return reasons.size === 0
    ? undefined
    : { reasons: [...reasons], ...(result && { result }), ...(other && { other }) };
}

function limitReasons({ value, bound }: MeasuredValue, { above, below }: RecallQuery): RecallReason[] {
  if (above === undefined && below === undefined) return [];
  if (value === undefined) return ['not-compared'];
  const least = bound === '<' ? -Infinity : value;
  const most = bound === '>' ? Infinity : value;
  if (least > (above ?? Infinity)) return ['above'];
  if (most < (below ?? -Infinity)) return ['below'];
  return most > (above ?? Infinity) || least < (below ?? -Infinity) ? ['not-compared'] : [];
}

/** A date that gives only a year or a month counts from its beginning. */
function isOld({ date }: MeasuredValue, { olderThanMonths }: RecallQuery, nowMs: number): boolean {
  if (olderThanMonths === undefined || date === '') return false;
  const today = calendarDay(nowMs);
  const month = new Date(today.slice(0, 7));
  month.setUTCMonth(month.getUTCMonth() - olderThanMonths);
  return localDateTime(date).slice(0, 10) < month.toISOString().slice(0, 7) + today.slice(7);
}
