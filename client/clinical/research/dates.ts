/** Reduces or shifts the dates of one participant. */
import { DAY_MS } from '#base';
import { textOf } from '../resource.ts';

/**
 * The date precision of a research export. `years` is all that Safe Harbor allows. `moved` keeps days,
 * shifted by one offset per person. `times` also keeps the time of day and its UTC offset, so every interval
 * stays exact.
 */
export const RESEARCH_DATES = ['years', 'moved', 'times'] as const;
export type ResearchDates = (typeof RESEARCH_DATES)[number];

/** Safe Harbor groups this age and all above it, with the years that imply one (45 CFR 164.514(b)(2)(i)(C)). */
export const GROUPED_AGE = 90;

/** The time part of a FHIR dateTime. */
export const TIME_OF_DAY = /^T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{1,9})?(?:Z|[+-][01]\d:[0-5]\d)$/;
const DATE = /^([12]\d{3})(?:-\d\d(-\d\d)?)?(?=$|[T ])/;
const CLOCK_AND_ZONE = /^(.+?)(Z|[+-]\d\d:\d\d)?$/;

export interface DateRule {
  readonly precision: ResearchDates;
  readonly daysEarlier: number;
  /** Earlier years are written as this one. */
  readonly firstYear: number;
}

/** A date as it may be exported. One without a day cannot be shifted, and becomes its year. */
export function exportedDate(written: unknown, rule: DateRule): string | undefined {
  const text = textOf(written) ?? '';
  const [date = '', year, day] = DATE.exec(text) ?? [];
  if (year === undefined) return undefined;
  if (Number(year) < rule.firstYear) return String(rule.firstYear);
  const movedMs = Date.parse(date) - rule.daysEarlier * DAY_MS;
  if (rule.precision === 'years' || day === undefined || Number.isNaN(movedMs)) return year;
  const time = text.slice(date.length);
  const keepsTime = rule.precision === 'times' && TIME_OF_DAY.test(time);
  return new Date(movedMs).toISOString().slice(0, 10) + (keepsTime ? time : '');
}

/** The moment `laterMs` after a FHIR date, with the same precision and UTC offset. */
export function dateAfter(start: string | undefined, laterMs: number): string | undefined {
  if (start === undefined || laterMs === 0 || start.length < 10) return start;
  const [, clock = '', zone] = CLOCK_AND_ZONE.exec(start) ?? [];
  const moment = new Date(Date.parse(clock.length === 10 ? clock : `${clock}Z`) + laterMs);
  if (Number.isNaN(moment.getTime())) return undefined;
  const text = moment.toISOString();
  return zone === undefined ? text.slice(0, 10) : text.replace(/(?:\.000)?Z$/, zone);
}

/** A FHIR Period, which may not end before it starts. Shifting only one of its ends can cause that. */
export function periodOf(
  start: string | undefined,
  end: string | undefined,
): Record<'start' | 'end', string | undefined> {
  if (end !== undefined && start?.startsWith(end)) return { start: end, end };
  return { start: Date.parse(start ?? '') > Date.parse(end ?? '') ? undefined : start, end };
}
