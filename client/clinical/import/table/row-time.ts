/** Reads the time of each row from the cells of a time group. */
import { DAY_MS, MINUTE_MS } from '#base';
import { normalizeHeading, parseMeridiem, type Meridiem } from './column-heading.ts';
import { isAggregateHeading } from './column-names.ts';
import { parseZoneCell } from './doubts.ts';
import type { TableLayout } from './layout.ts';
import {
  EARLIEST_ZONE,
  isInFuture,
  parseTimeCell,
  toFhirDateTime,
  type Clock,
  type FhirTime,
  type TimeCell,
  type TimeCellError,
} from './parse-time.ts';
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { isDayPart } from './qualifiers.ts';
import type { TableRow } from './table-row.ts';
import type { TimeGroup } from './time-columns.ts';
import { parseTimeZone } from '../../datatypes/time-zone.ts';

export type RowTime = FhirTime | { readonly fault: TimeCellError | 'future' };

/** A later date is taken for a fault of the file, and not for a wrong clock. */
const END_OF_CENTURY_MS = Date.UTC(2100, 0);
const BAD_TIME = { fault: 'bad-time' } as const;

/** The day of the rows above, for diaries that name each day once. */
interface CurrentDay {
  readonly day: TimeCell;
  /** Whether the day is in a row of its own above its readings, or in the title or file name. */
  readonly isHeading: boolean;
  readonly row?: TableRow;
  /** The last time of day seen on this day, in minutes. */
  minutes?: number | undefined;
}

export class RowTimeReader {
  readonly group: TimeGroup;
  readonly #layout: TableLayout;
  /** The last row's time, with what its table says about it. */
  last: TimeCell | undefined;
  #current: CurrentDay | undefined;
  /** The columns that gave the current day. */
  #source: TimeGroup;

  constructor(group: TimeGroup, layout: TableLayout) {
    this.group = group;
    this.#source = group;
    this.#layout = layout;
    if (layout.day && !group.date) this.#current = { day: layout.day, isHeading: true };
  }

  /**
   * Reads a row's time. It must be called for every row in order, including rows without values.
   * @param day dates this row and the following ones, if they have no date column
   */
  read(row: TableRow, hasValue: boolean, day?: TimeCell): RowTime {
    if (day && !this.group.date) this.#current = { day, isHeading: true };
    this.#source = this.#sourceOf(row) ?? this.#source;
    const written = this.group.heading ?? this.#written(row, hasValue);
    if (written === undefined) return BAD_TIME;
    if (written.isOpen && this.#layout.needsOrder) return { fault: 'date-order-missing' };
    const time = this.#layout.format?.days ? dayOf(written) : this.#zoned(written, row);
    this.last = time;
    const { zone, nowMs } = this.#layout;
    const order = this.#source === this.group ? this.#layout.order : this.#layout.fallbackOrder;
    const rules = { zone: zone ?? EARLIEST_ZONE, order: order ?? this.#source.date?.order };
    const moment = toFhirDateTime(time, rules, nowMs);
    if ('fault' in moment) {
      const isLate = moment.fault === 'bad-time' && 'iso' in toFhirDateTime(time, rules, END_OF_CENTURY_MS);
      return isLate ? { fault: 'future' } : moment;
    }
    if (isInFuture(moment.iso, zone, nowMs)) return { fault: 'future' };
    return time.clock && (time.zone ?? zone) === undefined ? { fault: 'zone-missing' } : moment;
  }

  /** Marks the time cells as consumed. */
  take(row: TableRow): void {
    const { date, clock, meridiem } = this.#sourceOf(row) ?? this.group;
    row.take(date);
    row.take(clock);
    if (meridiem && /^(?:am|pm)$/.test(parseMeridiem(row.peek(meridiem)) ?? '')) row.take(meridiem);
    if (zoneIn(row, this.#layout.at) !== undefined) row.take(this.#layout.at.zone);
  }

  /** The columns that date a row; undefined if it has no date. */
  #sourceOf(row: TableRow): TimeGroup | undefined {
    const { date, fallback } = this.group;
    if (!isBlankCell(row.peek(date))) return this.group;
    return isBlankCell(row.peek(fallback?.date))
      ? undefined
      : { ...this.group, clock: undefined, ...fallback };
  }

  #written(row: TableRow, hasValue: boolean): TimeCell | undefined {
    const { date, clock, meridiem } = this.#source;
    // "17h" may be a duration, but not among times of day.
    const cells = [row.peek(date), row.peek(clock).replace(/^(\d\d?) ?(?:h|uhr)$/i, '$1:00')];
    const [first, second] = cells.map((cell) => (isBlankCell(cell) ? {} : parseTimeCell(cell)));
    if (first === undefined || (row.cells.every(isBlankCell) && this.#current?.isHeading !== true))
      this.#current = undefined;
    if (first === undefined) return undefined;
    if (first.epochMs !== undefined) return first;
    const { clock: ownClock, zone: _, ...day } = first;
    if (first.date !== undefined) this.#current = { day, row, isHeading: !hasValue && !ownClock };
    else if (this.#showsOtherDay(row)) this.#current = undefined;
    if (second === undefined) return undefined;
    const { clock: said, zone } = clock === undefined ? first : second;
    const ownHalf = meridiem && parseMeridiem(row.peek(meridiem));
    const half = ownHalf ?? (clock ?? date)?.meridiem;
    const exact = said && half ? inHalf(said, half) : said;
    const minutes = exact && exact.hour * 60 + exact.minute;
    const current = this.#current;
    if (current === undefined || (said && !exact)) return undefined;
    if (first.date === undefined && !(hasValue && this.#continues(current, minutes, row))) return undefined;
    current.minutes = minutes ?? current.minutes;
    // Under "Time (AM)", 12:10 may be a late morning's or just after midnight.
    if (!ownHalf && half === 'am' && said?.hour === 12 && !this.#layout.isNoonMidnight) return undefined;
    return { ...current.day, ...(exact && { clock: exact }), ...(zone === undefined ? {} : { zone }) };
  }

  /** Whether another date of a row, such as its result's, differs from that of the row which gave the current day. */
  #showsOtherDay(row: TableRow): boolean {
    const { day, row: above, isHeading } = this.#current ?? {};
    return (above ? this.#layout.otherDates : []).some((column) => {
      const [own, earlier] = [row, above].map((one) => parseTimeCell(one?.peek(column) ?? '')?.date?.join());
      return own && own !== day?.date?.join() && (earlier ? own !== earlier : !isHeading);
    });
  }

  /** Whether a row without a date belongs to the day above. An earlier time of day may mean the next day. */
  #continues(current: CurrentDay, minutes: number | undefined, row: TableRow): boolean {
    if (this.group.date === undefined) return true;
    const { at, columns } = this.#layout;
    // "Total bilirubin" and "mL/min" do not make a row a summary.
    const words = row.cells.map(normalizeHeading).filter((cell, i) => {
      if (i === at.name?.index) return !cell.includes(' ');
      return !['unit', 'range', 'value'].some((role) => role === columns[i]?.role);
    });
    if (minutes === undefined)
      return (
        words.some(isDayPart) ||
        (this.#layout.namesDaysOnce &&
          !words.some((cell) => isAggregateHeading(cell) || /^(?:total|sum)/.test(cell)))
      );
    if (current.isHeading || this.#layout.isNewestFirst || minutes >= (current.minutes ?? 0)) return true;
    // The day may have ended, so it cannot date the later rows either.
    this.#current = undefined;
    return false;
  }

  /**
   * Uses the cell's time zone, then the heading's or device's, then the row's. A UTC time is shown in its
   * row's zone.
   */
  #zoned(time: TimeCell, row: TableRow): TimeCell {
    if (time.zone !== undefined || time.clock === undefined) return time;
    const { at, format, order, nowMs } = this.#layout;
    const fixed = this.#source.clock?.zone ?? this.#source.date?.zone ?? parseTimeZone(format?.zone ?? '');
    const place = zoneIn(row, at);
    const zone = fixed ?? place;
    if (zone === undefined) return time;
    if (fixed === undefined || typeof place !== 'number') return { ...time, zone };
    const moment = toFhirDateTime(time, { order, zone }, nowMs);
    if (!('iso' in moment)) return time;
    const local = new Date(Date.parse(moment.iso) + place * MINUTE_MS).toISOString().slice(0, -1);
    return { ...parseTimeCell(local), zone: place };
  }
}

/** A row's zone. Earlier releases ignored one in quotation marks, so it counts only once the user has named its column. */
const zoneIn = (row: TableRow, { zone }: TableLayout['at']) =>
  zone && (zone.answer || !row.peek(zone).includes('“')) ? parseZoneCell(row.peek(zone)) : undefined;

/** Applies AM, PM or evening to a time. Returns undefined if the time contradicts it. */
function inHalf(clock: Clock, half: Meridiem): Clock | undefined {
  const { hour } = clock;
  // 00:30 and 1:30 "in the evening" are after midnight.
  if (half === 'evening') return hour >= 4 && hour < 12 ? { ...clock, hour: hour + 12 } : clock;
  if (half === 'am') return hour > 12 ? undefined : { ...clock, hour: hour % 12 };
  return hour === 0 ? undefined : { ...clock, hour: (hour % 12) + 12 };
}

/** The day that begins at this midnight, in whichever time zone that was. */
function dayOf(time: TimeCell): TimeCell {
  const { clock: _, zone: __, epochMs, ...day } = time;
  if (epochMs === undefined) return day;
  return parseTimeCell(new Date(Math.round(epochMs / DAY_MS) * DAY_MS).toISOString().slice(0, 10)) ?? {};
}
