/** Tracks the date of a laboratory report, which stands once above its results. */
import { earlierTitleDate } from '../earlier-conversions/title-date.ts';
import { isEntryTime } from './column-names.ts';
import { DATE_ORDERS, parseTimeCell, toFhirDateTime, type TimeCell } from './parse-time.ts';
import type { SourceRow } from './table-row.ts';
import { dateInTitles, filledCells, isCollection, labelsIn, unlabelledDate } from './title-lines.ts';

/** Where the heading of a report stands: first in its file, below another report, or below a table with its own dates. */
export type ReportPlace = 'first' | 'in-report' | 'after-table';

/** The days that a written date can mean. */
const possibleDays = (time: TimeCell | undefined): string[] =>
  DATE_ORDERS.flatMap((order) => {
    const day =
      time?.date && toFhirDateTime({ date: time.date, isOpen: time.isOpen === true }, { order }, Date.now());
    return day && 'iso' in day ? day.iso : [];
  });

export class TitledDay {
  /** The label of the first report's date. Each further report in the file repeats it. */
  #label: string | undefined;
  /** The date of collection since the last heading or result. */
  #collected: TimeCell | undefined;
  #current: TimeCell | undefined;
  /** The cells above the first heading, which each page may repeat. */
  #firstTitles: readonly string[] = [];
  #hasResults = false;

  /** The date of the current report, if it is not that of its section. */
  get current(): TimeCell | undefined {
    return this.#current;
  }

  /**
   * Notes the titles above a report's heading.
   * @param named the date in the file's name
   * @returns the date of the section that this heading opens; undefined if it opens none
   */
  noteHeading(
    titles: readonly SourceRow[],
    place: ReportPlace,
    named: TimeCell | undefined,
  ): TimeCell | undefined {
    const titled = dateInTitles(titles);
    if (place === 'first') this.#firstTitles = titles.flatMap(filledCells);
    this.#label ??= titled?.label;
    // A section keeps the day that earlier releases gave it, by which their rows are recognised.
    const reported =
      earlierTitleDate(titles.map(filledCells)) ??
      (place === 'first' ? named : undefined) ??
      (place === 'in-report' ? undefined : titled?.day);
    if (titled && (place === 'first' || !isEntryTime(titled.label))) {
      const actual = this.#collected ?? titled.day;
      this.#current = String(actual.date) === String(reported?.date) ? undefined : actual;
    }
    this.#collected = undefined;
    return reported;
  }

  /** Notes a line below a report's heading. @returns whether it begins a further report */
  noteLaterTitle(row: SourceRow): boolean {
    if (this.#label === undefined) return false;
    const dated = dateInTitles([row]);
    const isNewReport = dated
      ? dated.label === this.#label || isCollection(dated.label)
      : labelsIn(row).some(({ label, text }) => label === this.#label && parseTimeCell(text) === undefined);
    if (!isNewReport) return false;
    // The rows of a report without a readable date are rejected.
    this.#current = dated?.day ?? {};
    this.#hasResults = false;
    if (dated && isCollection(dated.label)) this.#collected = dated.day;
    return true;
  }

  /**
   * Whether the title above a repeated heading may date a further report, although it may also be a date of printing.
   * @param reported the date of the section
   */
  mayBeContradictedBy(title: string, reported: TimeCell | undefined): boolean {
    const day = this.#hasResults && !this.#firstTitles.includes(title) ? unlabelledDate(title) : undefined;
    if (day === undefined) return false;
    const own = this.#current ?? reported;
    // Two ambiguous dates of one file have the same order of day and month.
    if (day.isOpen && own?.isOpen) return String(day.date) !== String(own.date);
    return !possibleDays(day).some((one) => possibleDays(own).includes(one));
  }

  noteResult(): void {
    this.#hasResults = true;
    this.#collected = undefined;
  }

  /** Notes a heading whose rows or columns have their own dates. */
  noteDatedHeading(): void {
    this.#current = undefined;
  }
}
