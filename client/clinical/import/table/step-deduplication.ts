import { RecordsError } from '../../records-error.ts';
import { at, codingsOf, numberOf, textOf } from '../../resource.ts';
import { STEPS } from '../../codes/vital-sign-codes.ts';
import type { ImportItem, ParsedItem } from '../import-item.ts';

/** The slot index for a daily total, which follows the 24 hourly slots. */
const WHOLE_DAY = 24;
/** The step survey skips the rest of a file after this many items without steps. */
const ITEMS_WITHOUT_STEPS_MAX = 500;

const TABLE_FILE = /\.(?:[ct]sv|txt|xlsx?|json)(?:\.gz)?$/i;

/**
 * Chooses whose steps to count among files, or among a table's sources. A phone's export has the same steps
 * both as daily totals and as intervals, and a phone and a watch count the same walks. Only overlapping
 * counts are compared: the larger count wins in each hour, and a day's total is compared with the sum of its
 * hours. On a tie the first wins.
 */
export class StepSourceByDay {
  readonly #days = new Map<string, Map<string, Float64Array>>();
  readonly #surveyed = new Set<string>();
  /** The files whose times are all midnights, which programs append to the dates of daily totals. */
  readonly #daily = new Set<string>();

  /**
   * Counts the steps of these files, before the first of them is imported.
   * @param read reads a file without `stepDays`; a file that cannot be read has no steps
   */
  async survey<File extends { readonly name: string }>(
    files: readonly File[],
    read: (file: File) => Promise<AsyncIterable<ParsedItem | ImportItem>>,
  ): Promise<this> {
    for (const file of files) {
      if (!TABLE_FILE.test(file.name) || this.#surveyed.has(file.name)) continue;
      this.#surveyed.add(file.name);
      try {
        await this.#count(file.name, await read(file));
      } catch (error) {
        if (!(error instanceof RecordsError)) throw error;
      }
    }
    return this;
  }

  async #count(file: string, items: AsyncIterable<ParsedItem | ImportItem>): Promise<void> {
    let allowance = ITEMS_WITHOUT_STEPS_MAX;
    const midnights = new Map<string, number>();
    let hasHours = false;
    for await (const item of items) {
      allowance -= 1;
      if (allowance < 0) return;
      if (item.kind !== 'record' || codingsOf(item.resource['code'])[0]?.code !== STEPS.code) continue;
      allowance = Infinity;
      const time = textOf(item.resource['effectiveDateTime']);
      const steps = numberOf(at(item.resource, 'valueQuantity', 'value')) ?? 0;
      if (time === undefined) continue;
      if (time.includes('T00:00:00')) midnights.set(time, (midnights.get(time) ?? 0) + steps);
      else {
        hasHours ||= time.includes('T');
        this.add(file, time, steps);
      }
    }
    if (!hasHours && midnights.size > 1) this.#daily.add(file);
    for (const [time, steps] of midnights) this.add(file, time, steps);
  }

  /** Digits in a file's name are ignored for interval data, which may be split into one file per day. */
  #placeOf(file: string, time: string): readonly [table: string, slot: number] {
    if (this.#daily.has(file) || !time.includes('T')) return [file, WHOLE_DAY];
    return [TABLE_FILE.test(file) ? file.replaceAll(/\d+/g, '') : file, Number(time.slice(11, 13))];
  }

  add(file: string, time: string, steps: number): void {
    const day = time.slice(0, 10);
    const [table, slot] = this.#placeOf(file, time);
    const tables = this.#days.get(day) ?? new Map<string, Float64Array>();
    const counts = tables.get(table) ?? new Float64Array(WHOLE_DAY + 1).fill(-1);
    counts[slot] = Math.max(0, counts[slot] ?? 0) + steps;
    this.#days.set(day, tables.set(table, counts));
  }

  /**
   * @param file the name of the file or source
   * @param time in FHIR format
   */
  isCountedBy(file: string, time: string): boolean {
    const tables = this.#days.get(time.slice(0, 10));
    if (tables === undefined) return true;
    const winner = (slot: number): readonly [string | undefined, number] => {
      let best: readonly [string | undefined, number] = [undefined, -1];
      for (const [table, { [slot]: steps = -1 }] of tables) if (steps > best[1]) best = [table, steps];
      return best;
    };
    const [own, slot] = this.#placeOf(file, time);
    const [[table = own], [dayTable, total]] = [winner(slot), winner(WHOLE_DAY)];
    if (table !== own) return false;
    if (dayTable === undefined || tables.size === 1) return true;
    const byHours = Array.from({ length: WHOLE_DAY }, (_, hour) => Math.max(0, winner(hour)[1]));
    return (slot === WHOLE_DAY) === total >= byHours.reduce((sum, steps) => sum + steps);
  }
}
